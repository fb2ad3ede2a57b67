import Crypto

/// Computes two digests while a snapshot arrives: that of the database, which the last 32 bytes contain, and that of
/// all bytes.
struct SnapshotDigest {
    private var content = SHA256()
    /// The last received bytes, up to 32.
    ///
    /// They are the trailer if no more bytes follow.
    private var tail: [UInt8] = []
    /// The number of received bytes.
    private(set) var byteCount = 0

    mutating func update(_ bytes: UnsafeRawBufferPointer) {
        byteCount += bytes.count
        let settled = tail.count + bytes.count - SHA256.byteCount
        guard settled > 0 else {
            tail += bytes
            return
        }
        let fromTail = min(settled, tail.count)
        tail.withUnsafeBytes { content.update(UnsafeRawBufferPointer(rebasing: $0[..<fromTail])) }
        tail.removeFirst(fromTail)
        let fromBytes = settled - fromTail
        content.update(UnsafeRawBufferPointer(rebasing: bytes[..<fromBytes]))
        tail += bytes[fromBytes...]
    }

    /// Adds the bytes of a file that follow the received ones, up to a position.
    ///
    /// - Throws: `ArchiveError`, `CancellationError`.
    mutating func update(from file: FileReader, upTo end: Int) throws {
        while byteCount < end {
            try Task.checkCancellation()
            let piece: [UInt8] = try file.bytes(at: byteCount, min(FileReader.pieceSize, end - byteCount))
            // The digest then shows that bytes are missing.
            guard !piece.isEmpty else { return }
            piece.withUnsafeBytes { update($0) }
        }
    }

    /// The SHA-256 that the member sent after the database.
    var trailer: [UInt8] { tail }

    /// Checks that the bytes are a complete snapshot: whole pages, followed by their digest.
    func prove(_ subject: String) throws(ArchiveError) {
        // The pages of etcd are multiples of 512 bytes. `etcdctl snapshot restore` detects a trailer by the same rule.
        guard byteCount % 512 == SHA256.byteCount else {
            throw ArchiveError(
                .incomplete, subject, "\(byteCount) bytes arrived, which is not a complete snapshot with its checksum")
        }
        let digest = content.finalize()
        guard digest == tail else {
            throw ArchiveError(
                .damaged, subject,
                "the member sent the SHA-256 \(Hex.encode(tail)), but the received bytes have "
                    + Hex.encode(digest))
        }
    }

    /// The SHA-256 of all bytes, including the trailer.
    var whole: [UInt8] {
        var whole = content
        whole.update(tail)
        return whole.finalize()
    }
}
