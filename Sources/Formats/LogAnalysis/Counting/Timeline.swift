import Model

/// Collects events, joins repeated ones, and keeps the newest.
struct Timeline {
    /// What the lines of one event have in common.
    private struct Subject: Hashable {
        var kind: LogEvent.Kind
        var source: Int?
        var leader: MemberID?
        var term: Int64?
        var cause: String?
    }

    private struct Entry {
        var subject: Subject
        var line: EventLine
        var source: Int
        var first: Int64?
        var last: Int64?
        var count: Int64 = 1
    }

    static let capacity: Int = 10_000
    /// After a longer pause, the same message is a new event.
    private static let pause: Int64 = 60 * LogTime.second

    private var entries: [Entry] = []
    private var newest: [Subject: Int] = [:]
    private var dropped: Int = 0
    private var counts: [LogEvent.Kind: Int64] = [:]
    /// The member whose log each source is; nil for a source with the lines of several members.
    private var members: [Int: MemberID?] = [:]
    /// The sources whose last crash the runtime of Go can still repeat.
    private var crashing: Set<Int> = []

    mutating func add(_ line: EventLine, at time: Int64?, source: Int) {
        if line.kind == .memberStarted || line.crash != nil {
            let isKnown = crashing.remove(source) != nil && line.crash?.isOfRuntime == true
            if line.crash?.isRepeated == true { crashing.insert(source) }
            if isKnown { return }
        }
        if let member = line.member {
            members.updateValue(members[source, default: member] == member ? member : nil, forKey: source)
        }
        // Every member logs the result of an election, and again when it starts.
        let isElection = line.kind == .leaderElected
        let subject = Subject(
            kind: line.kind, source: isElection ? nil : source, leader: line.leader, term: isElection ? line.term : nil,
            cause: line.crash?.cause)
        if let index = newest[subject], isElection {
            guard let time, time < entries[index].first ?? .max else { return }
            (entries[index].first, entries[index].last, entries[index].source) = (time, time, source)
            return
        }
        counts[line.kind, default: 0] += 1
        if let index = newest[subject], Self.continues(entries[index], at: time) {
            entries[index].count += 1
            entries[index].last = [entries[index].last, time].compactMap(\.self).max()
            entries[index].line.duration = [entries[index].line.duration, line.duration].compactMap(\.self).max()
            return
        }
        newest[subject] = entries.count
        entries.append(Entry(subject: subject, line: line, source: source, first: time, last: time))
        guard entries.count == 2 * Self.capacity else { return }
        (entries, dropped) = (sorted.suffix(Self.capacity), dropped + Self.capacity)
        newest = Dictionary(entries.enumerated().map { ($1.subject, $0) }) { _, later in later }
    }

    private static func continues(_ entry: Entry, at time: Int64?) -> Bool {
        guard let time, let first = entry.first, let last = entry.last else { return time == entry.first }
        return time >= first - LogTime.second && time <= last + pause
    }

    private var sorted: [Entry] {
        // raft's text has whole seconds, within which the result of an election is last.
        func place(_ entry: Entry) -> (Int64, Int) { (entry.first ?? .min, entry.line.kind == .leaderElected ? 1 : 0) }
        return entries.sorted { place($0) < place($1) }
    }

    /// Writes the newest events into a report, the oldest of them first.
    func fill(_ report: inout LogReport, count: Int, source name: (Int) -> String?) {
        let shown = sorted.suffix(min(count, Self.capacity))
        (report.omittedEvents, report.eventCounts) = (dropped + entries.count - shown.count, counts)
        report.events = shown.map { entry in
            let logs = entry.line.leader.map { leader in members.filter { $0.value == leader }.keys } ?? [:].keys
            return LogEvent(
                kind: entry.line.kind, time: entry.first.map { Timestamp(nanosecondsSinceEpoch: $0) },
                until: entry.last.map { Timestamp(nanosecondsSinceEpoch: $0) }, count: entry.count,
                source: name(entry.source), longest: entry.line.duration.map { .nanoseconds($0) },
                leader: entry.line.leader?.text, leaderSource: logs.min().flatMap(name),
                term: entry.line.term, cause: entry.subject.cause)
        }
    }
}
