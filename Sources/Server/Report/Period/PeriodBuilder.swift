import Inspectors
public import Model

/// Builds the report of a period: a pure function of the history and the present report.
public struct PeriodBuilder: Sendable {
    /// Which entries the timeline has.
    public enum Extent: Sendable, Equatable {
        /// The most severe ones, up to ``PeriodBuilder/mostEntries``.
        case usual
        /// All, with symptoms and lasting advice as entries of their own.
        case full
        case newest(Int)
    }

    public static let mostEntries: Int = 200
    /// Advice that begins this soon after a cluster is first watched comes from its first checkup, and is no event.
    private static let firstCheckup: Duration = .seconds(600)
    /// The same for information that needs no checkup.
    private static let firstReport: Duration = .seconds(10)

    /// The probes see the end of a planned disturbance this much later than the controller ends its work.
    private static let probeDelay: Duration = .seconds(15)

    private let time: HistoryCoverage
    private let words: PeriodWords
    private let extent: Extent
    private let journals: [ClusterJournal]
    private let present: [JournalSubject: ClusterReport]

    /// Creates the builder for the journals of an excerpt, and the clusters that exist at the end of the period.
    ///
    /// A cluster without a journal is Unknown.
    public init(_ excerpt: JournalExcerpt, present clusters: [ClusterReport], during period: TimeSpan, _ extent: Extent)
    {
        let present: [JournalSubject: ClusterReport] = Dictionary(
            clusters.map { (JournalSubject(namespace: $0.namespace, name: $0.name), $0) }
        ) { first, _ in first }
        let recorded: Set<JournalSubject> = Set(excerpt.journals.map(\.subject))
        time = HistoryCoverage(excerpt, during: period)
        words = PeriodWords(period: period)
        self.extent = extent
        self.present = present
        journals = excerpt.journals + present.keys.filter { !recorded.contains($0) }.map { ClusterJournal($0) }
    }

    /// Builds the report with the changes that the reader may see.
    public func report(showing isVisible: (RecordedChange, JournalSubject) -> Bool = { _, _ in true }) -> PeriodReport {
        var report: PeriodReport = PeriodReport()
        report.since = time.period.start
        report.until = time.period.end
        report.knownSince = time.knownSince
        var items: [PeriodItem] = time.gaps.map { PeriodItem(subject: .controller, content: .unwatched($0)) }
        var advice: [FindingCode: Set<String>] = [:]
        var states: Set<ReportState> = time.gaps.isEmpty ? [] : [.unknown]
        for journal in journals where journal.removalTime ?? time.period.end >= time.period.start {
            let subject: JournalSubject = journal.subject
            let changes: [RecordedChange] = journal.changes.filter { isVisible($0, subject) }
            var incidents: [Incident] = []
            for incident in journal.incidents {
                if extent != .full, isLastingAdvice(incident, of: journal) {
                    advice[incident.code, default: []].insert(PeriodWords.name(of: subject))
                } else if extent == .full || !Self.isUsual(incident) && !Self.repeats(incident, workAmong: changes) {
                    incidents.append(incident)
                }
            }
            let groups: [IncidentGroup] =
                extent == .full
                ? incidents.map { IncidentGroup(cause: $0) } : IncidentGroup.grouping(incidents, until: time.period.end)
            items += changes.map { PeriodItem(subject: subject, content: .change($0)) }
            items += groups.map { PeriodItem(subject: subject, content: .incident($0)) }
            // A record can refer to a cluster that never existed.
            if subject.name.isEmpty || journal.uid.isEmpty && present[subject] == nil {
                states.insert(ReportState(worstOf: journal.incidents, isPartlyUnknown: false))
            } else {
                report.clusters.append(PeriodCluster(journal, present: present[subject], time))
            }
        }
        states.formUnion(report.clusters.map(\.state))
        report.state = ReportState.ofPeriods.first(where: states.contains) ?? .ok
        report.clusters = ReportState.ofPeriods.flatMap { state in
            report.clusters.filter { $0.state == state }.sorted { ($0.namespace, $0.name) < ($1.namespace, $1.name) }
        }
        report.entries = shown(of: items).map { items[$0].entry(words, isFull: extent == .full) }
        report.omittedEntries = items.count - report.entries.count
        report.summary = PeriodSummary(items, report.clusters, time).sentence
        report.notes = notesOnMissingHistory + notes(onAdvice: advice) + notes(onOmitted: report.omittedEntries)
        return report
    }

    private func isLastingAdvice(_ incident: Incident, of journal: ClusterJournal) -> Bool {
        guard incident.end == nil, incident.severity < .critical, incident.impact == .serving,
            incident.plannedWork.isEmpty
        else { return false }
        let first: Timestamp = journal.firstTime ?? time.historyStart
        let findings: [ReportedFinding] = present[journal.subject]?.findings ?? []
        if findings.contains(where: { $0.finding.code == incident.code && !$0.finding.check.isEmpty }) {
            return incident.start <= max(time.knownSince, first + Self.firstCheckup)
        }
        return incident.severity == .info && incident.start <= max(time.knownSince, first + Self.firstReport)
    }

    /// Every new cluster waits for its first backup.
    private static func isUsual(_ incident: Incident) -> Bool {
        incident.code == .noBackup && incident.severity == .info && incident.end != nil
    }

    /// Whether a planned incident cost clients nothing, and lies within the entry of the controller's work.
    private static func repeats(_ incident: Incident, workAmong changes: [RecordedChange]) -> Bool {
        guard !incident.plannedWork.isEmpty, incident.severity == .info, incident.impact == .serving,
            let end = incident.end
        else { return false }
        return changes.contains { work in
            // The end of a folded change is only the time of its last repetition.
            guard work.user.isEmpty, work.count == 1, let workEnd = work.end else { return false }
            return work.time.wholeSeconds <= incident.start && end <= workEnd + probeDelay
        }
    }

    /// The indices of the items that the timeline shows, oldest first.
    private func shown(of items: [PeriodItem]) -> [Int] {
        let places: [(Int64, Int64)] = items.map(\.place)
        func isEarlier(_ left: Int, _ right: Int) -> Bool {
            places[left] == places[right] ? left < right : places[left] < places[right]
        }
        switch extent {
        case .full: return items.indices.sorted(by: isEarlier)
        case .newest(let count): return Array(items.indices.sorted(by: isEarlier).suffix(count))
        case .usual:
            let ranks: [Int] = items.map(\.rank)
            let order: [Int] = items.indices.sorted {
                ranks[$0] == ranks[$1] ? isEarlier($1, $0) : ranks[$0] < ranks[$1]
            }
            return order.prefix(Self.mostEntries).sorted(by: isEarlier)
        }
    }

    private var notesOnMissingHistory: [String] {
        var notes: [String] = []
        if time.knownSince > time.period.start {
            let isExpired: Bool = time.period.end - time.knownSince >= JournalExcerpt.retention
            let start: String = "\(PeriodWords.dated(time.knownSince)) UTC"
            let reason: String = isExpired ? ", because it keeps \(PeriodWords.text(JournalExcerpt.retention))" : ""
            notes.append("The history begins at \(start)\(reason); the time before is Unknown.")
        }
        let cut: [ClusterJournal] = journals.filter { $0.completeSince ?? time.knownSince > time.knownSince }
        if let last = cut.compactMap(\.completeSince).max() {
            let names: String = PeriodWords.some(cut.map { PeriodWords.name(of: $0.subject) })
            notes.append("The history of \(names) is complete only since \(PeriodWords.dated(last)) UTC.")
        }
        return notes
    }

    private func notes(onAdvice advice: [FindingCode: Set<String>]) -> [String] {
        guard !advice.isEmpty else { return [] }
        let parts: [String] = advice.map { "\($0.key.rawValue.inert) (\(PeriodWords.some($0.value.sorted())))" }
            .sorted()
        return ["Advice that lasted all the time: \(parts.joined(separator: ", ")). See \"lodestone report\"."]
    }

    private func notes(onOmitted count: Int) -> [String] {
        guard count > 0, extent == .usual else { return [] }
        return [
            "The timeline has the \(Self.mostEntries) most severe of \(Self.mostEntries + count) entries. To see the "
                + "others, name a cluster, choose a shorter period, or add --detail full to the command."
        ]
    }
}
