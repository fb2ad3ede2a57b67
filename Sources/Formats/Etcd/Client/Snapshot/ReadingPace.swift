import Model

/// Decides how fast a scheduled snapshot is read, by how long the member takes to sync its write-ahead log.
///
/// The member reuses no free pages while the snapshot is open, so the delay has two bounds.
struct ReadingPace {
    /// The syncs of a member since its start.
    struct Syncs {
        var count: Double
        var seconds: Double
    }

    /// The slowest rate, in bytes a second.
    static let slowest: Double = 10 * 1_048_576
    /// The most time that all pauses of one snapshot take together.
    static let longestDelay: Duration = .seconds(300)
    private static let fastest: Double = slowest * 1024

    /// In bytes a second.
    private(set) var rate: Double = slowest * 2
    private var delay: Duration = .zero
    private var last: Syncs
    /// The mean time of a sync above which writes suffer.
    private let limit: Double

    init(before syncs: Syncs) { (last, limit) = (syncs, syncs.seconds / max(1, syncs.count) * 1.5 + 0.0002) }

    mutating func note(_ syncs: Syncs) {
        let count: Double = syncs.count - last.count
        let factor: Double = count <= 0 ? 4 : (syncs.seconds - last.seconds) / count > limit ? 0.5 : 1.1
        (rate, last) = (min(Self.fastest, max(Self.slowest, rate * factor)), syncs)
    }

    /// The pause after some bytes whose reading took a time.
    mutating func pause(after bytes: Int, in time: Duration) -> Duration {
        let pause: Duration = max(.zero, min(.seconds(Double(bytes) / rate) - time, Self.longestDelay - delay))
        delay += pause
        return pause
    }
}
