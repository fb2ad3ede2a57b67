import Model

/// The times at which a schedule asks for backups or trial restores after the last one that was made.
struct DueRuns: Sendable {
    struct Schedule: Sendable, Equatable {
        let interval: Duration?
        let cron: String?
        var jitter: Duration = .zero
    }

    let schedule: Schedule
    /// The end of the last run; the creation of the cluster if there was none.
    let last: Timestamp
    private let line: CronLine?
    /// The first due time that is not counted yet; nil if there is none.
    private var next: Timestamp?
    /// How late a run may end before it is missed.
    private var grace: Duration = .zero

    /// Begins to count the runs that are missed after `counted`.
    init(_ schedule: Schedule, last: Timestamp, counted: Timestamp) {
        self.schedule = schedule
        self.last = last
        line = schedule.cron.flatMap { try? CronLine($0) }
        guard let first = following(last), let second = following(first) else { return }
        grace = min(max((second - first) / 2, .seconds(30)), .seconds(3600)) + schedule.jitter
        next = first
        skip(until: counted)
    }

    /// Passes over the runs that were missed until a time.
    private mutating func skip(until counted: Timestamp) {
        guard let first = next, first + grace <= counted else { return }
        if let interval = schedule.interval {
            next = first + interval * (Int((counted - grace - first) / interval) + 1)
        } else {
            next = following(counted - grace)
        }
    }

    /// The runs that were missed since the last call; those within an hour are counted at the first one's due time.
    mutating func takeMissed(at now: Timestamp) -> [(time: Timestamp, count: Int)] {
        var missed: [(time: Timestamp, count: Int)] = []
        // A clock can jump by years.
        skip(until: now - JournalExcerpt.retention)
        while let first = next, first + grace <= now {
            let limit: Timestamp = min(now - grace, first + .seconds(3599))
            var count: Int = 0
            if let interval = schedule.interval {
                count = Int((limit - first) / interval) + 1
                next = first + interval * count
            }
            while let due = next, due <= limit { (count, next) = (count + 1, following(due)) }
            missed.append((first, count))
        }
        return missed
    }

    private func following(_ time: Timestamp) -> Timestamp? {
        guard let interval = schedule.interval else { return line?.next(after: time) }
        return interval > .zero ? time + interval : nil
    }
}
