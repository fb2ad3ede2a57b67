/// Moves long waits to common moments, because passes that start together wake the threads less often.
enum TimerGrid {
    private static let fine: Duration = .milliseconds(100)
    private static let coarse: [Duration] = [.seconds(1), .milliseconds(500), .milliseconds(200)]
    /// With fewer timers, the wake-ups cost too little to matter.
    private static let crowd: Int = 200
    /// How many passes may start together on average; more would wait for each other.
    private static let batch: Double = 64

    /// The wait that replaces `delay` at the time `now` of a queue with so many timers.
    ///
    /// A coarse grid changes it by at most 2.5 %, in both directions, so no work becomes rarer.
    static func rounded(_ delay: Duration, at now: Duration, among timers: Int) -> Duration {
        guard delay >= .seconds(5) else { return delay }
        let grain: Duration? =
            timers < crowd ? nil : coarse.first { $0 * 20 <= delay && $0 / delay * Double(timers) <= batch }
        let earliest: Duration = delay - (grain ?? .zero) / 2
        let step: Int128 = (grain ?? fine).attoseconds
        return earliest + Duration(attoseconds: (step - (now + earliest).attoseconds % step) % step)
    }
}
