import Crypto
import Model

/// Compresses, encrypts and hashes a plain stream on its way to a file.
///
/// One task at a time may use it.
final class FormWriter {
    /// For data of Kubernetes nearly as small as level 1, and twice as fast for data that cannot be compressed.
    private static let level: Int32 = -2
    /// The size in bytes up to which an object gets its form in memory, without the large buffers of a stream.
    static let smallSize: Int = 256 << 10
    private static let frames: ZstdFrameMaker = ZstdFrameMaker(level: level)

    private let output: Output
    private let sealer: StreamSealer?
    private let compressor: ZstdCompressor?

    /// The stored bytes: writes them to the file and hashes them.
    private final class Output {
        let append: (UnsafeRawBufferPointer) throws -> Void
        var digest = SHA256()

        init(_ append: @escaping (UnsafeRawBufferPointer) throws -> Void) {
            self.append = append
        }

        func write(_ bytes: UnsafeRawBufferPointer) throws {
            try append(bytes)
            digest.update(bytes)
        }
    }

    /// Creates a writer.
    ///
    /// An encrypted object contains its identity, the key of the object, as plain text.
    convenience init(_ form: StoredForm, identity: String, announcesManifest: Bool = false, into file: StagingFile) {
        self.init(form, identity: identity, announcesManifest: announcesManifest) { try file.append($0) }
    }

    /// Creates a writer that gives the stored bytes to a function.
    init(
        _ form: StoredForm, identity: String, announcesManifest: Bool = false,
        append: @escaping (UnsafeRawBufferPointer) throws -> Void
    ) {
        let output = Output(append)
        self.output = output
        let sealer = form.key.map {
            StreamSealer(key: $0, identity: identity, announcesManifest: announcesManifest, output: output.write)
        }
        self.sealer = sealer
        switch form.compression {
        case .none: compressor = nil
        case .zstd:
            compressor = ZstdCompressor(level: Self.level) { bytes in
                try sealer.map { try $0.write(bytes) } ?? output.write(bytes)
            }
        }
    }

    private static func stored(_ plain: [UInt8], as key: ObjectKey, form: StoredForm) throws -> [UInt8] {
        let content: [UInt8] =
            switch form.compression {
            case .none: plain
            case .zstd: frames.frame(of: plain)
            }
        guard let secret = form.key else { return content }
        var sealed: [UInt8] = []
        let sealer: StreamSealer = StreamSealer(key: secret, identity: key.description, segmentSize: content.count + 1)
        {
            sealed.append(contentsOf: $0)
        }
        try content.withUnsafeBytes { try sealer.write($0) }
        try sealer.finish()
        return sealed
    }

    /// Stores a small object in one step.
    ///
    /// - Throws: `ArchiveError`, with the code `exists` if an object has this key.
    /// - Returns: The stored size in bytes.
    @discardableResult
    static func store(_ bytes: [UInt8], as key: ObjectKey, in storage: any BackupStorage, form: StoredForm) async throws
        -> Int
    {
        // A bucket needs fewer requests for an object in memory.
        if bytes.count <= smallSize || storage.isBucket {
            var content: [UInt8] = []
            if bytes.count <= smallSize {
                content = try stored(bytes, as: key, form: form)
            } else {
                let writer: FormWriter = FormWriter(form, identity: key.description) { content.append(contentsOf: $0) }
                try bytes.withUnsafeBytes { try writer.write($0) }
                _ = try writer.finish()
            }
            try await storage.store(content, as: key)
            return content.count
        }
        let file = try await storage.stage(key)
        defer { file.discard() }
        let writer = FormWriter(form, identity: key.description, into: file)
        try bytes.withUnsafeBytes { try writer.write($0) }
        _ = try writer.finish()
        return try await storage.publish(file, as: key).byteCount
    }

    /// Processes more plain bytes.
    ///
    /// - Throws: `ArchiveError` if the file cannot be written.
    func write(_ bytes: UnsafeRawBufferPointer) throws {
        if let compressor {
            try compressor.write(bytes)
        } else if let sealer {
            try sealer.write(bytes)
        } else {
            try output.write(bytes)
        }
    }

    /// Ends the stream and returns the SHA-256 of the stored bytes.
    ///
    /// - Throws: `ArchiveError` if the file cannot be written.
    func finish() throws -> [UInt8] {
        try compressor?.finish()
        try sealer?.finish()
        return output.digest.finalize()
    }
}
