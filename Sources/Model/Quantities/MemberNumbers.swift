/// The bounds of the numbers that a member reports.
///
/// The readers of answers apply them, so all later code can add and subtract such numbers without an overflow.
public enum MemberNumbers {
    /// The largest revision, raft index or term; the sum of two still fits into an `Int64`.
    public static let largestRevision: Int64 = 1 << 62 - 1
    /// The largest size in bytes or number of keys: 1 PiB.
    public static let largestAmount: Int64 = 1 << 50
    /// The longest time of a lease in seconds; a member that does not lead reports it for each lease.
    public static let longestLease: Int64 = .max / 1_000_000_000

    /// A quota in bytes; -1 if it is switched off, as in etcd.
    ///
    /// People also write the largest integer for "no quota", so a quota that no database can reach counts as none.
    public static func quota(_ bytes: Int64) -> Int64 { (0...largestAmount).contains(bytes) ? bytes : -1 }
}
