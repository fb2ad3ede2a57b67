import Synchronization

/// The leases that one task watches for renewals of clients, so that other tasks must not renew them.
///
/// A claim ends before its lease would, in case that task hangs.
public final class LeaseClaims: Sendable {
    private let ends: Mutex<[Int64: ContinuousClock.Instant]> = Mutex([:])

    public init() {}

    public func replace(with claims: [Int64: ContinuousClock.Instant]) { ends.withLock { $0 = claims } }

    public func unclaimed(_ ids: [Int64]) -> [Int64] {
        let now: ContinuousClock.Instant = .now
        return ends.withLock { ends in ids.filter { ends[$0] ?? now <= now } }
    }
}
