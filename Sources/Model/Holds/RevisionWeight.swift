/// The size of some revisions of a cluster, which stands for that of its other ones.
public struct RevisionWeight: Sendable, Equatable {
    private var revisions: Int64 = 0
    private var changes: Int = 0
    private var bytes: Int = 0

    /// Creates an empty sample, by which each revision changes one small key.
    public init() {}

    /// The sample with further revisions, the keys that they have changed, and the bytes of those keys and values.
    public func adding(revisions: Int64, changes: Int, bytes: Int) -> RevisionWeight {
        var sum: RevisionWeight = self
        // Each revision changes at least one key.
        sum.revisions += min(max(1, revisions), Int64(changes))
        sum.changes += changes
        sum.bytes += bytes
        return sum
    }

    /// How long a member takes no writes while it reads one such revision for a watch.
    ///
    /// At 2 GHz, 300,000 small changes took up to 0.8 s, and 2,000 changes of 50 kB up to 0.15 s.
    var hold: Duration {
        let all: Duration = .microseconds(3) * changes + .nanoseconds(2) * bytes
        return max(.microseconds(5), all / max(1, revisions))
    }
}
