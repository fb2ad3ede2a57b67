/// Detects the end and a stall of a snapshot from its pieces.
struct SnapshotProgress: Sendable {
    /// The meaning of a piece.
    enum Step: Sendable, Hashable {
        /// The piece contains bytes.
        case some
        /// The piece is empty, which is normal.
        case nothing
        /// Too many empty pieces followed each other. No more bytes will arrive.
        case stuck
    }

    /// The number of consecutive empty pieces that counts as a stall.
    ///
    /// etcd (all releases up to 3.7) ignores errors of its disk here and sends empty pieces forever.
    static let patience = 64

    private var emptyPieces = 0
    private var remaining: UInt64?

    /// Whether the member reported that no bytes follow.
    var isComplete: Bool { remaining == 0 }

    /// Records a piece.
    mutating func take(_ byteCount: Int, remaining: UInt64) -> Step {
        self.remaining = remaining
        emptyPieces = byteCount == 0 ? emptyPieces + 1 : 0
        if emptyPieces == 0 { return .some }
        return emptyPieces < Self.patience ? .nothing : .stuck
    }
}
