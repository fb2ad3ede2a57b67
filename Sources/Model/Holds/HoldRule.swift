/// Decides whether Lodestone may make a call that holds up the clients of a member.
///
/// etcd answers some calls under a lock that its writes need, and no timeout ends them. The rule therefore judges the
/// longest time that a call can take, before it is sent. Backups, and members that no client uses, do not ask.
///
/// The limit does not apply to learners, to a restored cluster before it serves, or to the destination of a migration.
/// The reported times are as old as the last comparison, and include the network; those of watches and leases are
/// estimates.
public struct HoldRule: Sendable, Equatable {
    /// The limit unless `spec.holdLimit` or `--hold-limit` names another one.
    public static let standardLimit: Duration = .milliseconds(100)
    /// The longest hold that is not costly; a cluster in trouble gets no longer one.
    public static let negligible: Duration = .milliseconds(10)
    /// The time over which the costly calls of a fleet are spread after the start of a controller.
    public static let startSpread: Duration = .seconds(600)

    /// The longest time for which one call may hold a member.
    public var limit: Duration
    /// Why the cluster must be spared, such as "m1 does not serve"; nil if it is healthy.
    public var trouble: String?

    public init(limit: Duration = standardLimit, trouble: String? = nil) {
        (self.limit, self.trouble) = (limit, trouble)
    }

    /// The rule for a cluster by its record: its limit, and whether a voting member is slow or does not serve.
    public init(of cluster: EtcdCluster) {
        let down: MemberStatus? = cluster.status.members.first { $0.isVoter && $0.phase != .running }
        self.init(
            limit: cluster.spec.holdLimit ?? Self.standardLimit,
            trouble: down.map { "\($0.name) does not serve" } ?? cluster.status.conditions[.slow]?.message)
    }

    /// Why a call must not be made; nil if it may.
    public func objection(to call: CostlyCall) -> String? {
        if let trouble, call.readsDatabase || call.longestHold > Self.negligible { return trouble }
        guard call.longestHold > limit else { return nil }
        let hold: Duration = .milliseconds(Int64((call.longestHold / .milliseconds(1)).rounded(.up)))
        return "\(call.name) could hold a member for \(hold.goText), and the limit is \(limit.goText)"
    }

    public func allows(_ call: CostlyCall) -> Bool { objection(to: call) == nil }

    /// The rule that allows only negligible holds.
    public var withoutCostlyCalls: HoldRule { HoldRule(limit: min(limit, Self.negligible), trouble: trouble) }

    /// The most keys between the start and the end of a range.
    public var mostKeysInRange: Int64 { Int64(budget / CostlyCall.range(keys: 1).longestHold) }

    /// When a cluster gets its first costly call that only the start of the controller has made due.
    ///
    /// The time follows from the name, so the clusters of a fleet get different ones.
    public static func turn(of name: String, afterStart start: Timestamp, within spread: Duration) -> Timestamp {
        let hash: UInt64 = StableHash(name.utf8).value
        return start + min(spread, startSpread) * Int(hash % 997) / 997
    }

    private var budget: Duration { trouble == nil ? limit : min(limit, Self.negligible) }
}
