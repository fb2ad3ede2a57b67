import Etcd
import Model

/// Carries recorded changes from the disk of one controller to that of another, piece by piece.
///
/// A piece has the cluster ID of the source (8 bytes), the revision before its first one (8), and whole frames.
public enum SpoolTransfer {
    private static let headByteCount: Int = 16

    /// The changes after a revision, or from the first stored one on; empty if there are none.
    ///
    /// The piece ends with the first frame that passes `limit` bytes.
    public static func piece(
        of spool: RevisionSpool, after revision: Int64, limit: Int = 4 << 20
    ) throws(ReplicationError) -> [UInt8] {
        let base = max(revision, spool.base)
        guard spool.clusterID != 0, base < spool.last else { return [] }
        var bytes: [UInt8] = []
        withUnsafeBytes(of: spool.clusterID.rawValue.littleEndian) { bytes.append(contentsOf: $0) }
        withUnsafeBytes(of: base.littleEndian) { bytes.append(contentsOf: $0) }
        let reader = try spool.reader(after: base)
        while bytes.count <= max(limit, headByteCount), let frame = try reader.readFrame() { bytes += frame }
        return bytes
    }

    /// Adds a piece to a spool that no other task uses.
    ///
    /// Changes that end before the piece are deleted: a controller drops only what the destination has.
    ///
    /// - Returns: false if the piece has nothing new, or is of another source.
    /// - Throws: `ReplicationError` with `spool` if the piece is damaged or the disk fails.
    public static func add(_ piece: [UInt8], to spool: RevisionSpool) throws(ReplicationError) -> Bool {
        guard piece.count > headByteCount else { return false }
        let (clusterID, base) = piece.withUnsafeBytes { bytes in
            (
                ClusterID(UInt64(littleEndian: bytes.loadUnaligned(as: UInt64.self))),
                Int64(littleEndian: bytes.loadUnaligned(fromByteOffset: 8, as: Int64.self))
            )
        }
        let frames = Array(piece.dropFirst(headByteCount))
        guard let last = lastRevision(of: frames, after: base) else {
            throw SpoolSegment.damaged(spool.directory, "the changes from another controller are damaged")
        }
        guard spool.clusterID == 0 || spool.clusterID == clusterID && base >= spool.last else { return false }
        if spool.clusterID == 0 || base > spool.last {
            try spool.clear()
            try spool.begin(clusterID: clusterID, base: base)
        }
        try spool.append(frames, first: base + 1, last: last)
        return true
    }

    /// The last revision of frames; nil unless they are intact and follow `base` without a gap.
    private static func lastRevision(of frames: [UInt8], after base: Int64) -> Int64? {
        frames.withUnsafeBytes { bytes in
            var (offset, last) = (0, base)
            while offset < bytes.count {
                guard let header = try? SpoolFrame.header(of: UnsafeRawBufferPointer(rebasing: bytes[offset...])),
                    last < .max, header.revision == last + 1
                else { return nil }
                (offset, last) = (offset + header.byteCount, header.revision)
            }
            return last
        }
    }
}
