/// Decides whether the jobs that wait on a board wait for the CPU.
///
/// Jobs that wait behind a large transfer, or for a storage that hangs or fails, gain nothing if other work gives way.
/// It could then give way for hours.
struct JobRush {
    /// A line in which no job has succeeded for this time does not wait for the CPU.
    ///
    /// A small backup takes several seconds on a full machine, because each of its calls waits.
    private static let pause: Duration = .seconds(10)
    /// Jobs with the same schedule wait for each other, so a shorter wait is no overload.
    private static let usualWait: Duration = .seconds(300)

    private var lastSuccess: ContinuousClock.Instant?
    private var count: Int = 0
    private var since: ContinuousClock.Instant?
    /// How many jobs have succeeded since then.
    private var successes: Int = 0

    mutating func note(waiting: Int, at now: ContinuousClock.Instant) {
        if since == nil { successes = 0 }
        (count, since) = (waiting, waiting > 0 ? since ?? now : nil)
    }

    mutating func noteSuccess(at now: ContinuousClock.Instant) { (lastSuccess, successes) = (now, successes + 1) }

    /// The jobs to which other work gives way now.
    func line(_ work: String, at now: ContinuousClock.Instant) -> Backlog.Line {
        guard let since, let lastSuccess, now - lastSuccess < Self.pause else {
            return Backlog.Line(work, count: 0, age: .zero)
        }
        return Backlog.Line(work, count: count, age: now - since)
    }

    /// The jobs that show an overload; the mean time between successes counts, so that one long job changes nothing.
    func lateLine(_ work: String, at now: ContinuousClock.Instant) -> Backlog.Line? {
        guard let age = since?.duration(to: now), age >= Self.usualWait, age < Self.pause * successes else {
            return nil
        }
        return Backlog.Line(work, count: count, age: age)
    }
}
