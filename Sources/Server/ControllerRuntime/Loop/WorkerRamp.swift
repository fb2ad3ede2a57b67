/// Gives a queue its workers back slowly after it has given way.
///
/// All that has waited would otherwise begin at once, and overload the controller before any queue shows it.
struct WorkerRamp {
    /// The workers at first, and the further ones of each second.
    private static let step: Int = 4

    private var freeSince: ContinuousClock.Instant?

    /// How many of the usual workers may run now; never none, so that no work waits for ever.
    mutating func workers(of usual: Int, givesWay: Bool, at now: ContinuousClock.Instant) -> Int {
        freeSince = givesWay ? nil : freeSince ?? now
        return freeSince.map { min(usual, Self.step * (1 + Int((now - $0).components.seconds))) } ?? 1
    }
}
