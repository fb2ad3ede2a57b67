import Model
import Report

/// All open problems of the fleet at one time.
struct FleetProblems: Sendable, Equatable {
    /// A cluster.
    struct Cluster: Hashable, Sendable {
        let namespace: String
        let name: String
    }

    /// When the records were read.
    var time: Timestamp
    /// The problems.
    var problems: [Problem] = []
    /// The clusters whose present state is unknown: a problem that is missing there may still exist.
    var uncertain: Set<Cluster> = []
    /// Single problems that may still exist although they are missing.
    ///
    /// An entry without a machine or migration is for all of them.
    var unknown: Set<Problem.ID> = []
    /// Open problems that others explain: they get no message, but they have not ended.
    var explained: Set<Problem.ID> = []
    /// What exists; nil if that is unknown.
    var inventory: FleetInventory?
    /// The problems whose cause has ended and whose inspection has not run since, each with the time of that end.
    private var leftOver: [Problem.ID: Timestamp] = [:]

    /// Creates a fleet without problems.
    init(at time: Timestamp) { self.time = time }

    /// Collects the problems that the report of the fleet shows.
    init(_ records: FleetRecords, at now: Timestamp) {
        time = now
        inventory = FleetInventory(records)
        let report = records.report(at: now)
        let clusters = Dictionary(
            records.clusters.map { (Cluster(namespace: $0.metadata.namespace, name: $0.metadata.name), $0) },
            uniquingKeysWith: { first, _ in first })
        add(report.findings, Problem.ID(code: "")) { _ in }
        for own in report.clusters {
            let place = Cluster(namespace: own.namespace, name: own.name)
            guard let record = clusters[place] else { continue }
            // Other inspections keep their findings themselves while they cannot judge. Of several health inspections,
            // one that a user has suspended must not keep every problem open.
            let health = own.inspections.filter { $0.type == .health }
            let isUnseen = !health.isEmpty && health.allSatisfy { $0.verdict == .unknown }
            if own.isStale || own.phase == .unknown || isUnseen { uncertain.insert(place) }
            let id = Problem.ID(namespace: own.namespace, cluster: own.name, code: "")
            let work = DeclaredWork(on: record, records.migrations, at: now)
            // After a restart, the last known phase explains findings until the members are observed again.
            let former = own.isStale ? Self.cause(in: record.status.phase) : []
            add(own.findings.map(\.finding), id, former) { problem in
                problem.labels = record.metadata.labels
                problem.inspection = own.findings.first { $0.finding.code == problem.id.code }?.inspection ?? ""
                problem.runTime = own.inspections.first { !$0.name.isEmpty && $0.name == problem.inspection }?.time
                problem.work = work.flatMap { $0.disturbs(problem) ? $0.name : nil }
            }
        }
        for migration in records.migrations {
            guard var problem = Problem(of: migration, at: now) else {
                // A comparison that was not possible does not show that the ends are equal now.
                if !migration.status.phase.isOver, migration.status.proof?.verdict == .unknown {
                    unknown.insert(Problem.ID(of: migration))
                }
                continue
            }
            let ends = [migration.spec.sourceRef, migration.spec.destinationRef].compactMap {
                clusters[Cluster(namespace: migration.metadata.namespace, name: $0.name)]
            }
            problem.labels = ends.first?.metadata.labels ?? [:]
            problems.append(problem)
        }
    }

    /// Marks problems as unconfirmed that another one or declared work explained, until their inspection runs again.
    ///
    /// Inspections run at different times, so a symptom is often still listed after the repair of its cause.
    mutating func follow(_ former: FleetProblems) {
        let hidden = former.explained.union(former.problems.filter { $0.work != nil }.map(\.id))
        for (index, problem) in problems.enumerated() where problem.work == nil {
            guard let end = hidden.contains(problem.id) ? time.wholeSeconds : former.leftOver[problem.id],
                let runTime = problem.runTime, runTime <= end
            else { continue }
            leftOver[problem.id] = min(end, time)
            problems[index].finding.isUnconfirmed = true
        }
    }

    /// Whether a problem that is missing may still exist, because its state is unknown.
    func isUncertain(_ id: Problem.ID) -> Bool {
        var all = id
        all.object = ""
        if unknown.contains(id) || unknown.contains(all) { return true }
        // The state of a migration does not depend on that of its source.
        return id.object.isEmpty && uncertain.contains(Cluster(namespace: id.namespace, name: id.cluster))
    }

    /// The finding with which the report shows a phase, as far as it explains others.
    private static func cause(in phase: ClusterPhase) -> [Finding] {
        switch phase {
        case .quorumLost: [Finding(.clusterQuorumLost, .critical, "", remedy: "")]
        case .degraded: [Finding(.clusterDegraded, .warning, "", remedy: "")]
        default: []
        }
    }

    /// Adds findings of one place; those that another finding, or a former one, explains are no problems of their own.
    private mutating func add(
        _ findings: [Finding], _ place: Problem.ID, _ former: [Finding] = [], complete: (inout Problem) -> Void
    ) {
        let causes = Symptoms.causes(of: findings).filter {
            $0.code == .statusStale || Symptoms.cause(of: $0, among: former) == nil
        }
        for code in Set(findings.map(\.code)).subtracting(causes.map(\.code)) {
            var id = place
            id.code = code
            explained.insert(id)
        }
        for var problem in Self.joined(causes, place) {
            complete(&problem)
            problems.append(problem)
        }
    }

    /// Joins findings with the same code, but not those about different machines.
    private static func joined(_ findings: [Finding], _ place: Problem.ID) -> [Problem] {
        var joined: [Problem] = []
        for finding in findings {
            var id = place
            (id.code, id.object) = (finding.code, machine(of: finding))
            guard let index = joined.firstIndex(where: { $0.id == id }) else {
                joined.append(Problem(id: id, finding: finding))
                continue
            }
            let old = joined[index].finding
            joined[index].finding.members = Array(Set(old.members + finding.members)).sorted()
            joined[index].finding.severity = max(old.severity, finding.severity)
            joined[index].finding.isUnconfirmed = old.isUnconfirmed && finding.isUnconfirmed
            joined[index].finding.since = [old.since, finding.since].compactMap { $0 }.min()
            if !old.message.contains(finding.message) { joined[index].finding.message += "; \(finding.message)" }
        }
        return joined
    }

    /// The silent machine that a finding is about, which is the quoted name in its message; empty for other findings.
    private static func machine(of finding: Finding) -> String {
        guard finding.code == .hostSilent else { return "" }
        return finding.message.split(separator: "\"").dropFirst().first.map(String.init) ?? ""
    }
}
