/// Finds how many workers a queue can use without delaying more important work.
///
/// Like the window of TCP, the number grows while all workers are busy, and halves under congestion. With all workers at
/// once, the controller is overloaded before any queue shows it. With a new start after each brief delay, a queue never
/// catches up.
struct WorkerRamp {
    /// The workers of a queue in which nothing has waited for long.
    private static let initial: Double = 4

    private let most: Double
    private var window: Double = initial
    private var givesWay: Bool = false
    private var last: ContinuousClock.Instant?

    init(most: Int) { self.most = Double(most) }

    /// How many passes may run now; never none, so that no work waits for ever.
    var workers: Int { givesWay ? 1 : Int(min(most, window)) }

    /// Whether the queue has given way for so long that even one worker is too much.
    var rests: Bool { window < 1 }

    mutating func note(givesWay: Bool, hasWaiting: Bool, at now: ContinuousClock.Instant) {
        let elapsed: Double = (last?.duration(to: now) ?? .zero) / .seconds(1)
        // Nothing is known of a long time without a pass.
        let seconds: Double = min(1, elapsed)
        if givesWay {
            window /= 1 + seconds / 2
        } else if hasWaiting {
            window = min(most, max(Self.initial, window + seconds * max(2, window / 4)))
        } else {
            window = max(Self.initial, window / (1 + elapsed / 60))
        }
        (self.givesWay, last) = (givesWay, now)
    }
}
