import Transport

/// Unpacks a snapshot to a scratch file, form by form, until it is a plain database.
struct SnapshotUnpacking {
    /// The path of the file, as messages name it.
    let path: String
    let keys: BackupKeyring?
    let scratch: String

    /// The plain file; nil if the original file is plain.
    private(set) var result: ScratchFile?
    /// The name of the encryption key; nil if the file is not encrypted.
    private(set) var keyID: String?
    private(set) var isCompressed = false

    /// The maximum number of forms in one another, such as a gzip file in a zip archive.
    private static let depth = 4

    /// Creates the task; `copy` has the bytes of a file that cannot be opened by its path.
    init(path: String, keys: BackupKeyring?, scratch: String, copy: ScratchFile? = nil) {
        result = copy
        self.path = path
        self.keys = keys
        self.scratch = scratch
    }

    /// Unpacks the file; `manifest` is that of the file, if it has one.
    ///
    /// - Throws: `ArchiveError`, with the code `unsupportedForm` for a form that cannot be read.
    mutating func run(_ manifest: BackupManifest?) async throws {
        for _ in 0..<Self.depth {
            let place = result?.path ?? path
            // If the file cannot be read, opening the database reports a better error.
            guard let head = try? FileReader(path: place, subject: path).bytes(at: 0, FileForm.headLength) else {
                return
            }
            switch FileForm(head: head, name: fileName) {
            case .database: return
            case .sealed, .zstd:
                let isOriginal = !isUnpacked
                try await open(place, FormReader.Expectation(head: head, isOriginal ? manifest : nil), manifest)
            case .deflated:
                let copy = try ScratchFile(in: scratch)
                try await inflate(place, into: copy)
                (result, isCompressed) = (copy, true)
            case .zip:
                let copy = try ScratchFile(in: scratch)
                try naming { try ZipArchive(path: place, subject: path).unpack(sink(copy)) }
                (result, isCompressed) = (copy, true)
            case .unsupported(let form, let remedy):
                let what = isUnpacked ? "it contains \(form)" : "this is \(form)"
                throw ArchiveError(.unsupportedForm, path, what, remedy: remedy)
            }
        }
        throw ArchiveError(
            .unsupportedForm, path, "it is compressed more than \(Self.depth - 1) times",
            remedy: "unpack it, and use the plain snapshot")
    }

    private var isUnpacked: Bool { isCompressed || keyID != nil }

    private var fileName: String { path.split(separator: "/").last.map(String.init) ?? path }

    private mutating func open(
        _ place: String, _ expected: FormReader.Expectation, _ manifest: BackupManifest?
    ) async throws {
        let copy = try ScratchFile(in: scratch)
        let limit = manifest.map { Int($0.file.size) } ?? .max
        let path = path
        let form = try FormReader(expected, keys: keys, subject: path) { bytes in
            guard copy.byteCount + bytes.count <= limit else {
                throw ArchiveError(.contradiction, path, "the data is longer than the \(limit) bytes in its manifest")
            }
            try copy.append(bytes)
        }
        for try await piece in try FileReader.stream(of: place, subject: path) {
            try piece.withUnsafeBytes { try form.write($0) }
            try Task.checkCancellation()
        }
        try form.finish()
        keyID = keyID ?? form.keyID
        isCompressed = isCompressed || form.isCompressed
        result = copy
    }

    private func inflate(_ place: String, into copy: ScratchFile) async throws {
        let inflater = Inflater(output: sink(copy))
        for try await piece in try FileReader.stream(of: place, subject: path) {
            try naming { try piece.withUnsafeBytes { try inflater.write($0) } }
            try Task.checkCancellation()
        }
        try naming { try inflater.finish() }
    }

    /// Writes to the scratch file, and rejects an unsupported form as soon as its first bytes are known.
    private func sink(_ copy: ScratchFile) -> (UnsafeRawBufferPointer) throws -> Void {
        let (path, name) = (path, fileName)
        return { bytes in
            if copy.byteCount == 0, bytes.count >= FileForm.headLength,
                case .unsupported(let form, let remedy) = FileForm(
                    head: Array(bytes.prefix(FileForm.headLength)), name: name)
            {
                throw ArchiveError(.unsupportedForm, path, "it contains \(form)", remedy: remedy)
            }
            try copy.append(bytes)
        }
    }

    /// Names the file in errors of the decompressor.
    private func naming(_ body: () throws -> Void) throws {
        do {
            try body()
        } catch let error as Inflater.Failure {
            throw ArchiveError(.contradiction, path, error.description)
        }
    }
}
