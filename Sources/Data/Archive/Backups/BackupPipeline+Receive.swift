import Crypto
import Threads

extension BackupPipeline {
    /// The file that receives the plain bytes: the staging file if the backup is stored plain, otherwise a scratch
    /// file.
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

    /// How many bytes are handed over together.
    ///
    /// Large batches keep the two threads from waiting for each other.
    private static let batchSize = 1 << 20
    /// How many batches may wait.
    ///
    /// The buffer covers pauses that the scheduler of a busy machine causes in one thread.
    static let batches = 24

    /// Receives the pieces: hashes them, writes them to the file, and hands them over for compression and encryption.
    ///
    /// The digest lacks the last quarter of the file. It is completed while the figures are read, which takes at least
    /// as long and leaves a processor idle; the transfer needs that processor.
    func receive<Pieces: AsyncSequence & Sendable>(
        _ pieces: Pieces, into landing: Landing, _ channel: BoundedChannel<[Pieces.Element]>, _ id: BackupID,
        _ progress: @escaping @Sendable (BackupProgress) -> Void
    ) async throws -> SnapshotDigest where Pieces.Element: SnapshotPiece {
        let meter = ProgressMeter()
        let patience = patience
        let isTransformed = !form.isPlain
        return try await meter.watch(patience) {
            var digest = SnapshotDigest()
            var expected = 0
            var batch: [Pieces.Element] = []
            var batched = 0
            func giveOver() async throws {
                guard !batch.isEmpty else { return }
                meter.hold()
                try await channel.send(batch)
                meter.advance()
                (batch, batched) = ([], 0)
            }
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
                if isTransformed { batch.append(piece) }
                guard batched >= Self.batchSize else { continue }
                let received: Int = landing.byteCount
                progress(BackupProgress(phase: .receiving, received: received, expected: max(expected, received)))
                try await giveOver()
                batched = 0
            }
            try await giveOver()
            return digest
        } stalled: {
            ArchiveError(
                .stalled, id.description,
                "the member sent no data for \(patience) after \(landing.byteCount) bytes, but kept the stream open")
        }
    }

    /// Compresses and encrypts the received pieces on a separate thread and flushes them to disk.
    ///
    /// - Returns: the SHA-256 of the stored bytes; nil if they are stored plain, because `receive` hashes and writes
    ///   those.
    func store<Piece: SnapshotPiece>(
        _ channel: BoundedChannel<[Piece]>, as object: ObjectKey, _ staged: StagingFile
    ) async throws -> [UInt8]? {
        let form = form
        return try await BlockingTask.run {
            do {
                let writer = form.isPlain ? nil : FormWriter(form, identity: object.description, into: staged)
                while let batch = try await channel.next() {
                    for piece in batch { try piece.withBytes { try writer?.write($0) } }
                }
                let digest = try writer?.finish()
                try staged.synchronize()
                return digest
            } catch {
                channel.fail(error)
                throw error
            }
        }
    }
}
