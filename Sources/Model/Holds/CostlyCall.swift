/// A call that can hold up the clients of a member, with the size that its time depends on.
public enum CostlyCall: Sendable, Equatable {
    /// HashKV, unless the member has kept the hash. It stops the whole member while it walks the database.
    case hash(bytesInUse: Int64)
    /// A Range or a count. It stops writes while it walks the index to the end of the range, also beyond its limit.
    case range(keys: Int64)
    /// A watch from the past. Every 100 ms, it stops writes while it reads all missing revisions (etcd#22264).
    case watch(revisionsBehind: Int64, like: RevisionWeight = RevisionWeight())
    /// The list of leases. It stops grants, and writes with a lease, while it copies them.
    case leases(count: Int64)
    /// A snapshot. It takes no lock that writes need, but it reads the whole database from the disk.
    case snapshot

    /// The most keys that a database of this size can have, if their number is unknown.
    public static func mostKeys(inBytes bytes: Int64) -> Int64 { max(0, bytes) / 64 }

    /// The longest time for which the call holds the member.
    ///
    /// A hash counts with its file out of the page cache: 2.3 GiB took 34 s then, and otherwise about one second.
    public var longestHold: Duration {
        switch self {
        case .hash(let bytes): .nanoseconds(14) * Int(max(0, bytes))
        case .range(let keys): .nanoseconds(400) * Int(max(0, keys))
        case .watch(let revisions, let sample): sample.hold * Int(min(max(0, revisions), 1 << 40))
        case .leases(let count): .nanoseconds(100) * Int(max(0, count))
        case .snapshot: .zero
        }
    }

    var readsDatabase: Bool {
        switch self {
        case .hash, .snapshot: true
        case .range, .watch, .leases: false
        }
    }

    var name: String {
        switch self {
        case .hash(let bytes): "a hash of \(ByteCount(max(0, bytes)).rounded)"
        case .range(let keys): "a range of up to \(keys.counted("key"))"
        case .watch(let revisions, _): "a watch that is \(revisions.counted("revision")) behind"
        case .leases(let count): "a list of \(count.counted("lease"))"
        case .snapshot: "a snapshot"
        }
    }
}
