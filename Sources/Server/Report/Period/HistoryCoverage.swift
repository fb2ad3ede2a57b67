import Model

/// The parts of a period on which the history has something to say.
struct HistoryCoverage {
    /// The leading controller stores that it watches twice a minute, and at once with every incident.
    private static let storingDelay: Duration = .seconds(60)

    let period: TimeSpan
    /// When the history began, or the oldest time that it keeps; this can be before the period.
    let historyStart: Timestamp
    /// The times after the start of the history in which no controller watched.
    let gaps: [TimeSpan]

    var knownSince: Timestamp { min(max(period.start, historyStart), period.end) }

    init(_ excerpt: JournalExcerpt, during period: TimeSpan) {
        // The first entry of a cluster can be a finding that is older than the history.
        let own: Timestamp? = excerpt.journals.first { $0.subject == .controller }?.firstTime
        let firstTimes: [Timestamp] =
            (own.map { [$0] } ?? excerpt.journals.compactMap(\.firstTime)) + excerpt.watched.prefix(1).map(\.start)
        let start: Timestamp = max(firstTimes.min() ?? period.end, period.end - JournalExcerpt.retention).wholeSeconds
        var watched: [TimeSpan] = excerpt.watched
        if let last = watched.last, period.end - last.end <= Self.storingDelay {
            watched.append(TimeSpan(last.end, period.end))
        }
        self.period = period
        historyStart = start
        gaps = watched.gaps(in: TimeSpan(max(period.start, start), period.end)).filter { $0.duration >= .seconds(1) }
    }

    /// The times of the period in which a cluster existed, or may have existed.
    func life(of journal: ClusterJournal) -> [TimeSpan] {
        let own: [RecordedChange] = journal.changes.filter {
            ($0.action == .created || $0.action == .deleted) && $0.kind == EtcdCluster.kind.name
        }
        var absences: [TimeSpan] = []
        if let first = journal.firstTime {
            // The history hears of an older cluster when the history itself begins.
            let isCreated: Bool = own.first.map { $0.action == .created && $0.time - first < .seconds(2) } ?? false
            if isCreated || first - historyStart > Self.storingDelay { absences.append(TimeSpan(period.start, first)) }
        }
        for (deletion, creation) in zip(own, own.dropFirst())
        where deletion.action == .deleted && creation.action == .created {
            absences.append(TimeSpan(deletion.time.wholeSeconds, creation.time.wholeSeconds))
        }
        if let removal = journal.removalTime { absences.append(TimeSpan(removal, period.end)) }
        return absences.gaps(in: period)
    }

    /// The times of a life for which the history has no entries, in order.
    func unwatched(_ life: [TimeSpan], of journal: ClusterJournal) -> [TimeSpan] {
        let start: Timestamp = max(knownSince, journal.firstTime ?? period.end, journal.completeSince ?? period.start)
        let all: [TimeSpan] = ([TimeSpan(period.start, start)] + gaps).joined
        return life.flatMap { span in all.compactMap { $0.clipped(to: span) } }
    }
}

extension [TimeSpan] {
    var total: Duration { reduce(.zero) { $0 + $1.duration } }
}
