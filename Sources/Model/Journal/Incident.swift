/// A finding from its beginning to its end, or many short ones of a finding that flaps.
///
/// Its code, members, source and start identify it. The journal keeps whole seconds.
public struct Incident: Structure {
    /// What clients lost during the whole incident.
    public enum Impact: String, Choice {
        /// The cluster served.
        case serving = "Serving"
        /// The state of the cluster could not be determined.
        case unknown = "Unknown"
        /// The cluster had a quorum, but rejected writes.
        case noWrites = "NoWrites"
        /// The cluster had no quorum, and so took no writes either.
        case noQuorum = "NoQuorum"
    }

    /// One occurrence of a finding that flaps, or several that were close together.
    public struct Spell: Structure {
        public var start: Timestamp = Timestamp(secondsSinceEpoch: 0)
        public var end: Timestamp = Timestamp(secondsSinceEpoch: 0)
        public var count: Int = 1
        /// How much of the time from the start to the end the finding lasted.
        public var duration: Duration = .zero

        public init() {}

        public init(_ span: TimeSpan, count: Int = 1, duration: Duration? = nil) {
            (start, end) = (span.start, span.end)
            self.count = count
            self.duration = duration ?? span.duration
        }

        public static let fields: [Field<Spell>] = [
            Field("start", \.start, "When the first occurrence began."),
            Field("end", \.end, "When the last occurrence ended."),
            Field("count", \.count, "The number of occurrences."),
            Field("duration", \.duration, "How long they lasted together."),
        ]
    }

    public var code: FindingCode = ""
    public var members: [String] = []
    /// The inspection, machine or other record that the finding comes from, if the code and members do not say it.
    public var source: String = ""
    public var start: Timestamp = Timestamp(secondsSinceEpoch: 0)
    /// Nil while it is open.
    public var end: Timestamp?
    /// The worst severity.
    public var severity: Severity = .warning
    /// The message of the worst state.
    public var message: String = ""
    public var impact: Impact = .serving
    /// What ended it; empty if that is not known.
    public var endedBy: String = ""
    /// The planned work during which it happened; empty if there was none.
    public var plannedWork: String = ""
    /// The occurrences of a folded incident, in order, which the journal sets; empty for a single one.
    public var spells: [Spell] = []

    public init() {}

    public init(
        _ code: FindingCode, _ severity: Severity, members: [String] = [], _ message: String, start: Timestamp,
        end: Timestamp? = nil, impact: Impact = .serving
    ) {
        self.code = code
        self.severity = severity
        self.members = members
        self.message = message
        self.start = start
        self.end = end
        self.impact = impact
    }

    /// How often the finding occurred.
    public var count: Int { spells.isEmpty ? 1 : spells.reduce(0) { $0 + $1.count } }

    /// The occurrences, also of a single incident; an open one lasts until `now`.
    public func occurrences(until now: Timestamp) -> [Spell] {
        spells.isEmpty ? [Spell(TimeSpan(start, end ?? now))] : spells
    }

    public static let fields: [Field<Incident>] = [
        Field("code", \.code, "The type of the finding."),
        Field("members", \.members, "The affected members; none if the whole cluster was affected."),
        Field("source", \.source, "The inspection, machine or other record that the finding comes from."),
        Field("start", \.start, "When it began."),
        Field("end", \.end, "When it ended; absent while it lasts."),
        Field("severity", \.severity, "The worst severity."),
        Field("message", \.message, "The problem in its worst state."),
        Field("impact", \.impact, "What it meant for clients: Serving, Unknown, NoWrites or NoQuorum."),
        Field("endedBy", \.endedBy, "What ended it, if that is known."),
        Field("plannedWork", \.plannedWork, "The planned work during which it happened."),
        Field("spells", \.spells, "The occurrences of a finding that came and went many times."),
    ]
}

extension [Incident] {
    /// How much of a period at least one of the incidents lasted; open ones last until its end.
    ///
    /// The occurrences within a spell count as spread evenly over it.
    public func time(in period: TimeSpan) -> Duration {
        var parts: [(span: TimeSpan, share: Double)] = []
        for spell in flatMap({ $0.occurrences(until: period.end) }) {
            let whole: TimeSpan = TimeSpan(spell.start, spell.end)
            if let span = whole.clipped(to: period) { parts.append((span, spell.duration / whole.duration)) }
        }
        parts.sort { $0.span.start < $1.span.start }
        let edges: [Timestamp] = Set(parts.flatMap { [$0.span.start, $0.span.end] }).sorted()
        var (seconds, next): (Double, Int) = (0, 0)
        var active: [(span: TimeSpan, share: Double)] = []
        for (start, end) in zip(edges, edges.dropFirst()) {
            active.removeAll { $0.span.end <= start }
            while next < parts.count, parts[next].span.start <= start {
                active.append(parts[next])
                next += 1
            }
            seconds += (end - start).seconds * active.reduce(0) { Swift.max($0, $1.share) }
        }
        return .seconds(Int64(seconds.rounded()))
    }
}
