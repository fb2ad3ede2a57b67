import Inspectors
import Model

/// Something that happened in a period.
///
/// A large fleet has many more than a report shows, so its words come later.
struct PeriodItem {
    enum Content {
        case incident(IncidentGroup)
        case change(RecordedChange)
        case unwatched(TimeSpan)
    }

    /// Unless the report is full, an entry shows this many fields and symptoms.
    private static let mostDetails: Int = 5

    let subject: JournalSubject
    let content: Content

    var time: Timestamp {
        switch content {
        case .incident(let group): group.cause.start
        case .change(let change): change.time
        case .unwatched(let span): span.start
        }
    }

    /// Orders the timeline; work and incidents have only whole seconds, and follow a user's change of that second.
    var place: (second: Int64, nanosecond: Int64) {
        guard case .change(let change) = content, !change.user.isEmpty else { return (time.secondsSinceEpoch, .max) }
        return (time.secondsSinceEpoch, time.nanosecondsSinceEpoch)
    }

    var label: PeriodEntry.Label {
        switch content {
        case .unwatched: return .unknown
        case .change(let change): return change.user.isEmpty && change.isPlanned ? .planned : .change
        case .incident(let group):
            // Planned work is no excuse for what needed action.
            if group.cause.severity == .critical { return .critical }
            if !group.cause.plannedWork.isEmpty { return .planned }
            if group.cause.impact == .unknown { return .unknown }
            return group.cause.severity == .warning ? .warning : .info
        }
    }

    /// A limit keeps the items with the lowest ranks.
    var rank: Int {
        switch (content, label) {
        case (.unwatched, _), (_, .critical): 0
        case (.change(let change), _) where change.isDangerous: 0
        case (_, .unknown), (_, .warning): 1
        case (_, .change): 2
        case (_, .planned), (_, .info): 3
        }
    }

    func entry(_ words: PeriodWords, isFull: Bool) -> PeriodEntry {
        var entry: PeriodEntry = PeriodEntry()
        entry.label = label
        entry.time = time
        entry.when = words.when(time)
        entry.beganEarlier = time < words.period.start
        entry.namespace = subject.namespace
        entry.cluster = subject.name
        entry.subject = PeriodWords.name(of: subject)
        switch content {
        case .incident(let group): Self.describe(group, in: &entry, words)
        case .change(let change): Self.describe(change, in: &entry, words, isFull: isFull)
        case .unwatched(let span):
            entry.type = .unknown
            entry.subject = "all clusters"
            entry.isContinuing = span.end == words.period.end
            entry.end = entry.isContinuing ? nil : span.end
            entry.seconds = span.duration.components.seconds
            entry.message = "no controller watched"
        }
        if let seconds = entry.seconds {
            let length: String = entry.type == .incident && seconds == 0 ? "" : PeriodWords.text(.seconds(seconds))
            entry.lasted = [length, entry.isContinuing ? "continuing" : ""].filter { !$0.isEmpty }.joined(
                separator: ", ")
        }
        return entry
    }

    private static func describe(_ group: IncidentGroup, in entry: inout PeriodEntry, _ words: PeriodWords) {
        let incident: Incident = group.cause
        entry.type = .incident
        entry.code = incident.code
        entry.severity = incident.severity
        entry.members = incident.members
        entry.source = incident.source
        entry.impact = incident.impact
        entry.end = incident.end
        entry.isContinuing = incident.end == nil
        entry.isPlanned = !incident.plannedWork.isEmpty
        entry.count = incident.count
        entry.seconds = incident.occurrences(until: words.period.end).reduce(0) { $0 + $1.duration.components.seconds }
        entry.message = "\(incident.message) [\(incident.code.rawValue)]".inert
        for symptom in group.symptoms where !entry.symptoms.contains(symptom.code) {
            entry.symptoms.append(symptom.code)
        }
        // A finding that sums up does not say why a member is down.
        for symptom in group.symptoms where Symptoms.isCause(symptom.finding) && entry.details.count < mostDetails {
            let message: String = symptom.message.inert
            if !entry.message.contains(message), !entry.details.contains(message) { entry.details.append(message) }
        }
        var facts: [String] = []
        if incident.impact == .noQuorum { facts.append("no quorum and no writes") }
        if incident.impact == .noWrites { facts.append("no writes") }
        if entry.beganEarlier { facts.append("began before the period") }
        if entry.count > 1 {
            facts.append("\(entry.count) times until \(words.when(incident.end ?? words.period.end))")
        }
        if entry.isPlanned { facts.append("during planned work: \(incident.plannedWork)") }
        if let end = incident.end, !incident.endedBy.isEmpty {
            facts.append("ended at \(words.when(end)): \(incident.endedBy)")
        }
        if !facts.isEmpty { entry.details.append(facts.joined(separator: "; ").inert) }
    }

    private static func describe(
        _ change: RecordedChange, in entry: inout PeriodEntry, _ words: PeriodWords, isFull: Bool
    ) {
        entry.type = change.user.isEmpty ? .work : .change
        entry.change = change
        entry.user = change.user
        entry.isPlanned = change.isPlanned
        entry.count = change.count
        let actor: String = change.user.isEmpty ? "the controller" : change.user
        let verb: String = change.action == .performed ? "worked on" : change.action.rawValue.lowercased()
        // The effects of a deletion do not say that the record is gone.
        let isSaid: Bool =
            [.created, .deleted].contains(change.action)
            ? change.effects.contains { $0.hasPrefix(verb) } : !change.effects.isEmpty
        let acts: [String] = (isSaid ? [] : ["\(verb) \(change.kind) \(change.name)"]) + change.effects
        entry.message = "\(actor) \(acts.listed)".inert
        // A deletion removes every field.
        guard isFull || change.action != .deleted else { return }
        let shown: ArraySlice<RecordedChange.ChangedField> = change.changedFields.prefix(isFull ? .max : mostDetails)
        let isCluster: Bool = change.kind == EtcdCluster.kind.name
        let record: String = isCluster || !isSaid ? "" : "\(change.kind) \(change.name), "
        entry.details = shown.map { (record + text(of: $0)).inert }
        if change.user.isEmpty, !change.isPlanned { entry.details.append("a repair") }
        let others: Int = change.changedFields.count - shown.count + change.omittedFields
        if others > 0 { entry.details.append("and \(others.counted("more field"))") }
        guard let end = change.end else { return }
        if change.count > 1 {
            entry.details.append("\(change.count) times until \(words.when(end))")
        } else {
            entry.end = end
            entry.seconds = (end - change.time).components.seconds
        }
    }

    private static func text(of field: RecordedChange.ChangedField) -> String {
        switch (field.from, field.to) {
        case (.some(let from), .some(let to)): "\(field.path): from \(from) to \(to)"
        case (.none, .some(let to)): "\(field.path): set to \(to)"
        case (.some(let from), .none): "\(field.path): removed; it was \(from)"
        case (.none, .none): field.path
        }
    }
}
