/// Decides whether other work should give way to the jobs that wait on a board.
///
/// Jobs that wait behind a large transfer, or for a storage that hangs or fails, gain nothing from that. Other work
/// could then give way for hours.
struct JobRush {
    /// A line in which no job has succeeded for this time does not wait for the CPU.
    private static let pause: Duration = .seconds(3)

    var lastSuccess: ContinuousClock.Instant?
    private var count: Int = 0
    private var since: ContinuousClock.Instant?

    mutating func note(waiting: Int, at now: ContinuousClock.Instant) {
        (count, since) = (waiting, waiting > 0 ? since ?? now : nil)
    }

    func line(_ work: String, at now: ContinuousClock.Instant) -> Backlog.Line {
        guard let since, let lastSuccess, now - lastSuccess < Self.pause else {
            return Backlog.Line(work, count: 0, age: .zero)
        }
        return Backlog.Line(work, count: count, age: now - since)
    }
}
