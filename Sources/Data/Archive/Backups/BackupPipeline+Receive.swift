import Crypto
import Threads

extension BackupPipeline {
    /// After how many bytes the storing thread is woken.
    private static let batchSize: Int = 512 << 10
    /// How many batches may wait for it: one portion of `PacedWriting`.
    static let waitingBatches: Int = 16

    /// Receives the pieces: hashes them, adds them to the outline, and passes them on to `store`.
    ///
    /// - Throws: Also the error of `store`.
    func receive<Pieces: AsyncSequence & Sendable>(
        _ pieces: Pieces, into outline: OutlineFile, _ batches: BoundedChannel<[Pieces.Element]>, _ id: BackupID,
        _ progress: @escaping @Sendable (BackupProgress) -> Void
    ) async throws -> SnapshotDigest where Pieces.Element: SnapshotPiece {
        let meter: ProgressMeter = ProgressMeter()
        return try await meter.watch(patience) { () -> SnapshotDigest in
            var digest: SnapshotDigest = SnapshotDigest()
            var (batch, sent, expected): ([Pieces.Element], Int, Int) = ([], 0, 0)
            for try await piece in pieces where piece.byteCount > 0 {
                if expected == 0 { expected = Self.size(ofSnapshotThatBegins: piece) }
                try piece.withBytes { bytes in
                    digest.update(bytes)
                    try outline.append(bytes, of: expected)
                }
                meter.advance(by: piece.byteCount)
                batch.append(piece)
                guard digest.byteCount - sent >= Self.batchSize else { continue }
                try await meter.pause { try await batches.send(batch) }
                (batch, sent) = ([], digest.byteCount)
                progress(BackupProgress(phase: .receiving, received: sent, expected: max(expected, sent)))
            }
            try await meter.pause { try await batches.send(batch) }
            batches.finish()
            return digest
        } stalled: {
            ArchiveError(
                .stalled, id.description,
                "the member sent no data for \(patience) after \(meter.byteCount) bytes, but kept the stream open")
        }
    }

    /// Compresses and encrypts the pieces on a separate thread, and flushes the result to disk.
    ///
    /// With a queue, a third thread writes the file.
    ///
    /// - Returns: the SHA-256 of the stored bytes; nil if they are the plain ones.
    func store<Piece: SnapshotPiece>(
        _ batches: BoundedChannel<[Piece]>, as object: ObjectKey, _ staged: StagingFile, through queue: StagingQueue?
    ) async throws -> [UInt8]? {
        guard let queue else {
            return try await Self.work(on: batches) {
                let digest: [UInt8]? = try await convert(batches, as: object) {
                    // Only the size of a plain backup is known before it is written.
                    if form.isPlain { try staged.reserve($0) }
                } append: {
                    try staged.append($0)
                }
                try staged.synchronize()
                return digest
            }
        }
        async let written: Void = Self.work(on: batches) {
            try await queue.drain(into: staged)
            try staged.synchronize()
        }
        let digest: [UInt8]? = try await Self.work(on: batches) {
            try await convert(batches, as: object) {
                queue.expect($0, isExact: form.isPlain)
            } append: {
                try queue.append($0)
            }
        }
        queue.finish()
        try await written
        return digest
    }

    private func convert<Piece: SnapshotPiece>(
        _ batches: BoundedChannel<[Piece]>, as object: ObjectKey, expect: (Int) throws -> Void,
        append: @escaping (UnsafeRawBufferPointer) throws -> Void
    ) async throws -> [UInt8]? {
        let writer: FormWriter? =
            form.isPlain ? nil : FormWriter(form, identity: object.description, announcesManifest: true, append: append)
        var isFirst: Bool = true
        while let batch = try await batches.next() {
            for piece in batch {
                if isFirst { try expect(Self.size(ofSnapshotThatBegins: piece)) }
                isFirst = false
                try piece.withBytes { if let writer { try writer.write($0) } else { try append($0) } }
            }
        }
        return try writer?.finish()
    }

    /// Runs a part of the storing on its own thread; its failure ends the transfer.
    private static func work<Batch, Result: Sendable>(
        on batches: BoundedChannel<Batch>, _ body: @concurrent @Sendable @escaping () async throws -> Result
    ) async throws -> Result {
        do {
            return try await BlockingTask.run(body)
        } catch {
            batches.fail(error)
            throw error
        }
    }

    private static func size(ofSnapshotThatBegins piece: some SnapshotPiece) -> Int {
        piece.byteCount + Int(clamping: piece.remainingBytes) + SHA256.byteCount
    }
}
