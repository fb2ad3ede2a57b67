import Inspectors
import Model

/// The counts from which the first sentence of the report of a period is made.
struct PeriodSummary {
    private let clusters: [PeriodCluster]
    private let time: HistoryCoverage
    /// The subjects with incidents; planned work and information do not count.
    private var troubled: Set<JournalSubject> = []
    private var incidents: Int = 0
    private var critical: Int = 0
    private var continuing: Int = 0
    private var changes: Int = 0
    private var users: Set<String> = []

    init(_ items: [PeriodItem], _ clusters: [PeriodCluster], _ time: HistoryCoverage) {
        self.clusters = clusters
        self.time = time
        var counted: [Timestamp: Set<[String]>] = [:]
        for item in items {
            switch item.content {
            case .incident(let group) where item.label != .planned && item.label != .info:
                troubled.insert(item.subject)
                incidents += 1
                if group.cause.severity == .critical { critical += 1 }
                if group.cause.end == nil { continuing += 1 }
            case .change(let change) where !change.user.isEmpty:
                // A change of a migration or a Secret is in the journal of each of its clusters.
                let record: [String] = [item.subject.namespace, change.kind, change.name, change.user]
                if counted[change.time, default: []].insert(record).inserted { changes += change.count }
                users.insert(change.user)
            case .incident, .change, .unwatched: break
            }
        }
    }

    var sentence: String {
        let period: String = "\(PeriodWords.text(time.period.duration)) until \(PeriodWords.dated(time.period.end)) UTC"
        let clauses: [String?] = [onIncidents, onWrites, onChanges, onUnknownTime]
        return "In the \(period), \(clauses.compactMap { $0 }.joined(separator: "; "))."
    }

    private var onIncidents: String {
        let all: String = clusters.count == 1 ? clusters[0].subject : clusters.count.counted("cluster")
        guard incidents > 0 else {
            if clusters.isEmpty { return "the report found no cluster" }
            if clusters.allSatisfy({ $0.secondsWithoutWrites == nil }) { return "the state of \(all) is Unknown" }
            return clusters.contains { $0.secondsUnknown > 0 }
                ? "no incident was seen in \(all)" : "\(all) had no incident"
        }
        let count: Int = troubled.count { !$0.name.isEmpty }
        var subjects: [String] = count == 0 ? [] : [clusters.count == 1 ? all : "\(count) of \(all)"]
        if count < troubled.count { subjects.append("the controller") }
        let kinds: [String] = [
            critical > 0 ? "\(critical) critical" : "", continuing > 0 ? "\(continuing) continuing" : "",
        ]
        .filter { !$0.isEmpty }
        return "\(subjects.listed) had \(incidents.counted("incident"))"
            + (kinds.isEmpty ? "" : " (\(kinds.joined(separator: ", ")))")
    }

    private var onWrites: String? {
        let stopped: [(name: String, seconds: Int64)] = clusters.map { ($0.subject, $0.secondsWithoutWrites ?? 0) }
            .filter { $0.1 > 0 }
        guard let worst = stopped.max(by: { $0.seconds < $1.seconds }) else { return nil }
        let length: String = PeriodWords.text(.seconds(worst.seconds))
        if stopped.count == 1 { return "\(worst.name) took no writes for \(length)" }
        return "\(stopped.count) clusters took no writes for a time, \(worst.name) for \(length)"
    }

    private var onChanges: String? {
        changes == 0 ? nil : "\(PeriodWords.some(users.sorted()).inert) made \(changes.counted("change"))"
    }

    private var onUnknownTime: String? {
        var clauses: [String] = []
        if !time.gaps.isEmpty { clauses.append("no controller watched for \(PeriodWords.text(time.gaps.total))") }
        if time.knownSince > time.period.start {
            let known: Duration = time.period.end - time.knownSince
            clauses.append(
                known < .seconds(1)
                    ? "the history is empty" : "the history covers only the last \(PeriodWords.text(known))")
        }
        return clauses.isEmpty ? nil : clauses.joined(separator: "; ")
    }
}
