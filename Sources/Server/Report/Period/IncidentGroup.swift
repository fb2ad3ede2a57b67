import Model

/// An incident with those that it explains.
struct IncidentGroup {
    /// Inspections see one problem at different times, so a symptom can begin and end this much outside its cause.
    private static let tolerance: Duration = .seconds(45)
    /// An outage has the times of its observations: one before or after its cause is an event of its own.
    private static let outageTolerance: Duration = .seconds(2)

    let cause: Incident
    var symptoms: [Incident] = []

    /// Groups the incidents of one subject, which are in the order of their starts.
    ///
    /// A symptom that outlasts its cause, or that cost clients more, stands for itself.
    static func grouping(_ incidents: [Incident], until now: Timestamp) -> [IncidentGroup] {
        guard incidents.count > 1 else { return incidents.map { IncidentGroup(cause: $0) } }
        let reaches: [TimeSpan] = incidents.map { TimeSpan($0.start - tolerance, ($0.end ?? now) + tolerance) }
        var causes: [Int?] = Array(repeating: nil, count: incidents.count)
        var candidates: [Int] = []
        var next: Int = 0
        for index in incidents.indices {
            let start: Timestamp = incidents[index].start
            while next < incidents.count, reaches[next].start <= start {
                candidates.append(next)
                next += 1
            }
            candidates.removeAll { reaches[$0].end < start }
            causes[index] = candidates.first { $0 != index && explains(incidents[$0], incidents[index], until: now) }
        }
        var symptoms: [Int: [Incident]] = [:]
        var roots: [Int] = []
        for index in incidents.indices {
            // A cause can have a cause itself.
            let chain: [Int] = Array(sequence(first: index) { causes[$0] }.prefix(incidents.count))
            if let root = chain.last, root != index, causes[root] == nil {
                symptoms[root, default: []].append(incidents[index])
            } else {
                roots.append(index)
            }
        }
        return roots.map { IncidentGroup(cause: incidents[$0], symptoms: symptoms[$0] ?? []) }
    }

    private static func explains(_ cause: Incident, _ symptom: Incident, until now: Timestamp) -> Bool {
        guard cause.code != symptom.code, cause.end == nil || symptom.end != nil,
            cause.impact.weight >= symptom.impact.weight,
            Symptoms.cause(of: symptom.finding, among: [cause.finding]) != nil
        else { return false }
        let slack: Duration = symptom.isOutage ? outageTolerance : tolerance
        let reach: [TimeSpan] = cause.occurrences(until: now).map { TimeSpan($0.start - slack, $0.end + slack) }
            .joined
        return symptom.occurrences(until: now).allSatisfy { spell in
            reach.contains { $0.start <= spell.start && spell.end <= $0.end }
        }
    }
}

extension Incident {
    fileprivate var isOutage: Bool { impact != .serving || code == .clusterDegraded }

    var finding: Finding { Finding(code, severity, members: members, message, remedy: Remedy()) }
}

extension Incident.Impact {
    /// Orders by what clients lost.
    fileprivate var weight: Int {
        switch self {
        case .serving: 0
        case .unknown: 1
        case .noWrites: 2
        case .noQuorum: 3
        }
    }
}
