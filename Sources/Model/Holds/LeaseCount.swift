/// The length of a member's last list of leases, by which `HoldRule` judges the next list.
///
/// No other call of etcd shows the number of leases. So a count is forgotten after an hour, and one list renews it.
public struct LeaseCount: Sendable {
    private static let lifetime: Duration = .seconds(3600)

    private let count: Int
    private let time: ContinuousClock.Instant

    public init(_ count: Int = 0, at time: ContinuousClock.Instant = .now) {
        self.count = count
        self.time = time
    }

    public func nextList(at now: ContinuousClock.Instant = .now) -> CostlyCall {
        .leases(count: now - time < Self.lifetime ? Int64(count) : 0)
    }
}
