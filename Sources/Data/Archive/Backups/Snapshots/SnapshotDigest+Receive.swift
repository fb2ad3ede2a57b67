import Etcd

extension SnapshotDigest {
    /// Passes on the bytes of a snapshot while they arrive, and then checks its SHA-256.
    ///
    /// - Parameters:
    ///   - pieces: The pieces that the member sends.
    ///   - subject: The snapshot, as messages name it.
    ///   - patience: How long the member may send nothing.
    ///   - take: Gets bytes, the number of bytes up to their end, and the expected size of the database.
    /// - Throws: `ArchiveError`; the errors of `pieces` and `take`.
    static func receive<Pieces: AsyncSequence & Sendable>(
        _ pieces: Pieces, from subject: String, patience: Duration,
        _ take: @escaping @Sendable (UnsafeRawBufferPointer, Int, Int) throws -> Void
    ) async throws where Pieces.Element: SnapshotPiece {
        let meter = ProgressMeter()
        let digest = try await meter.watch(patience) {
            var digest = SnapshotDigest()
            for try await piece in pieces where piece.byteCount > 0 {
                let received = digest.byteCount + piece.byteCount
                let expected = received + Int(clamping: piece.remainingBytes)
                try piece.withBytes { bytes in
                    try take(bytes, received, expected)
                    digest.update(bytes)
                }
                meter.advance(by: piece.byteCount)
            }
            return digest
        } stalled: {
            ArchiveError(.stalled, subject, "the member sent no data for \(patience), but kept the stream open")
        }
        try digest.prove(subject)
    }
}
