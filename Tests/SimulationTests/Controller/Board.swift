import Model

/// The jobs of all records of one kind, like a `JobBoard`; the end of a job wakes its record.
final class Board<Progress: Sendable, Output: Sendable>: AnyBoard {
    private let life: Life
    private let wake: (String) -> Void
    private var entries: [(record: String, jobs: Jobs<Progress, Output>)] = []

    init(in life: Life, waking wake: @escaping (String) -> Void) { (self.life, self.wake) = (life, wake) }

    subscript(record: String) -> Jobs<Progress, Output> {
        for entry in entries where entry.record == record { return entry.jobs }
        let jobs = Jobs<Progress, Output>(in: life)
        entries.append((record, jobs))
        return jobs
    }

    subscript(record: some Resource) -> Jobs<Progress, Output> { self[record.metadata.name] }

    /// Drops the jobs of a record that is gone.
    func forget(_ record: String) {
        self[record].cancelAll()
        entries.removeAll { $0.record == record }
    }

    var nextEnd: Timestamp? {
        var next: Timestamp?
        for entry in entries { next = earlier(next, entry.jobs.nextEnd) }
        return next
    }

    func run() -> Bool {
        var hasEnded = false
        for entry in entries where entry.jobs.run() {
            wake(entry.record)
            hasEnded = true
        }
        return hasEnded
    }

    func kill() {
        for entry in entries { entry.jobs.kill() }
    }
}

/// What the controller needs from a board with any kind of jobs.
protocol AnyBoard: AnyObject {
    var nextEnd: Timestamp? { get }

    /// Does the work of the jobs whose time is over, and returns whether there was one.
    func run() -> Bool
    func kill()
}
