import Crypto
import Threads

extension BackupPipeline {
    /// The file that receives the plain bytes: a scratch file, or a staging file that is as near.
    enum Landing {
        case staged(StagingFile)
        case scratch(ScratchFile)

        var path: String {
            switch self {
            case .staged(let file): file.path
            case .scratch(let file): file.path
            }
        }

        var byteCount: Int {
            switch self {
            case .staged(let file): file.byteCount
            case .scratch(let file): file.byteCount
            }
        }

        func reserve(_ byteCount: Int) throws(ArchiveError) {
            switch self {
            case .staged(let file): try file.reserve(byteCount)
            case .scratch(let file): try file.reserve(byteCount)
            }
        }

        func append(_ bytes: UnsafeRawBufferPointer) throws(ArchiveError) {
            switch self {
            case .staged(let file): try file.append(bytes)
            case .scratch(let file): try file.append(bytes)
            }
        }
    }

    /// After how many bytes the storing thread is woken.
    private static let batchSize: Int = 1 << 20

    /// Chooses the file for the plain bytes; a staging file on another file system may be slow, or hang.
    func landing(for staged: StagingFile) throws(ArchiveError) -> Landing {
        let file: ScratchFile = try ScratchFile(in: scratch)
        return form.isPlain && file.sharesFileSystem(with: staged.path) ? .staged(staged) : .scratch(file)
    }

    /// Receives the pieces: hashes them, writes them to the file, and announces its size to `sizes`.
    ///
    /// The digest lacks the last quarter of the file. It is completed while the figures are read, which takes at least
    /// as long and leaves a processor idle; the transfer needs that processor.
    ///
    /// - Returns: nil if `store` has ended early.
    func receive<Pieces: AsyncSequence & Sendable>(
        _ pieces: Pieces, into landing: Landing, _ sizes: AsyncStream<BackupProgress>.Continuation, _ id: BackupID,
        _ progress: @escaping @Sendable (BackupProgress) -> Void
    ) async throws -> SnapshotDigest? where Pieces.Element: SnapshotPiece {
        let meter = ProgressMeter()
        let patience = patience
        return try await meter.watch(patience) { () -> SnapshotDigest? in
            var digest = SnapshotDigest()
            var expected = 0
            var batched = 0
            for try await piece in pieces where piece.byteCount > 0 {
                if expected == 0 {
                    expected = piece.byteCount + Int(clamping: piece.remainingBytes) + SHA256.byteCount
                    try landing.reserve(expected)
                }
                try piece.withBytes { bytes in
                    try landing.append(bytes)
                    if digest.byteCount < expected / 4 * 3 { digest.update(bytes) }
                }
                meter.advance()
                batched += piece.byteCount
                guard batched >= Self.batchSize else { continue }
                let received: Int = landing.byteCount
                let size = BackupProgress(phase: .receiving, received: received, expected: max(expected, received))
                progress(size)
                if case .terminated = sizes.yield(size) { return nil }
                batched = 0
            }
            sizes.yield(BackupProgress(phase: .receiving, received: landing.byteCount, expected: expected))
            return digest
        } stalled: {
            ArchiveError(
                .stalled, id.description,
                "the member sent no data for \(patience) after \(landing.byteCount) bytes, but kept the stream open")
        }
    }

    /// Follows the received file on a separate thread: compresses and encrypts it, and flushes the result to disk.
    ///
    /// - Returns: the SHA-256 of the stored bytes; nil if `receive` hashes and writes them.
    func store(
        _ landing: Landing, upTo sizes: AsyncStream<BackupProgress>,
        _ receiver: AsyncStream<BackupProgress>.Continuation,
        as object: ObjectKey, _ staged: StagingFile
    ) async throws -> [UInt8]? {
        let form: StoredForm = form
        return try await BlockingTask.run {
            defer { receiver.finish() }
            let file: FileReader = try FileReader(path: landing.path, subject: object.description)
            let writer: FormWriter? =
                if case .scratch = landing { FormWriter(form, identity: object.description, into: staged) } else { nil }
            var position: Int = 0
            for await progress in sizes {
                // Only the size of a plain backup is known before it is written.
                if position == 0, writer != nil, form.isPlain { try staged.reserve(progress.expected) }
                let size: Int = progress.received
                while let writer, position < size {
                    try Task.checkCancellation()
                    let count: Int = min(FileReader.pieceSize, size - position)
                    let piece: [UInt8] = try file.bytes(at: position, count)
                    guard piece.count == count else {
                        throw ArchiveError(.incomplete, object.description, "its scratch file has lost bytes")
                    }
                    try piece.withUnsafeBytes { try writer.write($0) }
                    position += count
                }
            }
            try Task.checkCancellation()
            let digest: [UInt8]? = try writer?.finish()
            try staged.synchronize()
            return digest
        }
    }
}
