/// The number of a member's keys.
public struct KeyCount: Sendable, Equatable {
    /// The age above which a count is shown as old.
    package static let lifetime: Duration = .seconds(60)

    public var keys: Int64
    /// The revision at which the number is exact; nil if etcd's gauge gave it.
    public var revision: Int64?
    /// When the number was last known to hold.
    public var time: Timestamp

    public init(_ keys: Int64, at revision: Int64?, time: Timestamp) {
        (self.keys, self.revision, self.time) = (keys, revision, time)
    }

    package func isStale(at now: Timestamp) -> Bool { now - time > Self.lifetime }

    /// Whether most counts at its revision have another number, or none is the most frequent; nil without such counts.
    ///
    /// `all` has the counts of all members, also this one.
    package func differs(among all: [KeyCount]) -> Bool? {
        let comparable: Int = revision == nil ? 0 : all.count { $0.revision == revision }
        guard comparable > 1 else { return nil }
        return all.count { $0.revision == revision && $0.keys == keys } * 2 <= comparable
    }
}
