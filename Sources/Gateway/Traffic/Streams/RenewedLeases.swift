/// The leases that clients have renewed through an instance, so that a migration finds the clients that bypass it.
///
/// Nothing is kept unless the controller has asked in the last two minutes. Times are nanoseconds of a monotonic clock.
package struct RenewedLeases {
    private static let memory: Int64 = 120_000_000_000
    /// Further leases count as renewed without a gateway.
    private static let most: Int = 100_000

    private var renewals: [Int64: Int64] = [:]
    private var end: Int64 = .min

    package init() {}

    package mutating func note(_ lease: Int64, at now: Int64) {
        if now < end, renewals.count < Self.most { renewals[lease] = now }
    }

    /// The leases that were renewed lately; the first call starts the record.
    package mutating func ask(at now: Int64) -> [Int64] {
        end = now + Self.memory
        renewals = renewals.filter { now - $0.value < Self.memory }
        return renewals.keys.sorted()
    }
}
