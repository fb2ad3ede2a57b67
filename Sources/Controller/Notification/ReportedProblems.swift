import Inspectors
import Model
import Plans
import Report

/// Finds the problems of the fleet in its report.
enum ReportedProblems {
    private typealias Cluster = FleetProblems.Cluster

    static func collect(_ records: FleetRecords, at now: Timestamp) -> FleetProblems {
        collect(records.report(at: now), of: records, at: now)
    }

    static func collect(_ report: StatusReport, of records: FleetRecords, withInventory: Bool = true, at now: Timestamp)
        -> FleetProblems
    {
        var fleet = FleetProblems(at: now)
        if withInventory {
            fleet.inventory = FleetInventory(
                clusters: records.clusters, inspections: records.inspections, migrations: records.migrations)
        }
        let clusters = Dictionary(
            records.clusters.map { (Cluster(namespace: $0.metadata.namespace, name: $0.metadata.name), $0) },
            uniquingKeysWith: { first, _ in first })
        add(report.findings, Problem.ID(code: ""), to: &fleet) { _ in }
        for own in report.clusters {
            let place = Cluster(namespace: own.namespace, name: own.name)
            guard let record = clusters[place] else { continue }
            // Other inspections keep their findings themselves while they cannot judge. Of several health inspections,
            // one that a user has suspended must not keep every problem open.
            let health = own.inspections.filter { $0.type == .health }
            let isUnseen = !health.isEmpty && health.allSatisfy { $0.verdict == .unknown }
            if own.isStale || own.phase == .unknown || isUnseen { fleet.uncertain.insert(place) }
            if withInventory {
                var standing: FleetProblems.Standing = .init(observedTime: own.observedTime, loss: own.loss)
                standing.isObservedAlone = isUnseen && !own.isStale && own.phase != .unknown
                fleet.standings[JournalSubject(namespace: own.namespace, name: own.name)] = standing
            }
            guard !own.findings.isEmpty else { continue }
            let id = Problem.ID(namespace: own.namespace, cluster: own.name, code: "")
            let work = DeclaredWork(on: record, records.migrations, at: now)
            // After a restart, the last known phase explains findings until the members are observed again.
            let former = own.isStale ? Self.cause(in: record.status.phase) : []
            let counting: [ReportedFinding] = own.findings.filter { !$0.isAccepted && !isOfController($0) }
            fleet.accepted += joined(own.findings.filter(\.isAccepted).map(\.finding), id).filter { accepted in
                !counting.contains { $0.finding.code == accepted.id.code }
            }
            for late in own.findings where isOfController(late) {
                fleet.explained.insert(Problem.ID(namespace: own.namespace, cluster: own.name, code: late.finding.code))
            }
            add(counting.map(\.finding), id, former, to: &fleet) {
                problem in
                problem.labels = record.metadata.labels
                problem.inspection = own.findings.first { $0.finding.code == problem.id.code }?.inspection ?? ""
                problem.runTime = own.inspections.first { !$0.name.isEmpty && $0.name == problem.inspection }?.time
                problem.work = work.flatMap { $0.disturbs(problem) ? $0.name : nil }
            }
        }
        let explained = Set(report.migrations.filter { $0.finding?.cause != nil }.map { [$0.namespace, $0.name] })
        for migration in records.migrations where migration.spec.reverses == nil {
            guard !explained.contains([migration.metadata.namespace, migration.metadata.name]) else {
                fleet.explained.insert(Problem.ID(of: migration))
                continue
            }
            guard var problem = problem(of: migration, at: now) else {
                // A comparison that was not possible does not show that the ends are equal now.
                if !migration.status.phase.isOver, migration.status.proof?.verdict == .unknown {
                    fleet.unknown.insert(Problem.ID(of: migration))
                }
                continue
            }
            let ends = [migration.spec.sourceRef, migration.spec.destinationRef].compactMap {
                clusters[Cluster(namespace: migration.metadata.namespace, name: $0.name)]
            }
            problem.labels = ends.first?.metadata.labels ?? [:]
            fleet.problems.append(problem)
        }
        return fleet
    }

    /// Whether a finding of a cluster only follows from a problem of the controller.
    private static func isOfController(_ reported: ReportedFinding) -> Bool {
        reported.cause == .controllerBehind || reported.finding.code == .statusNotStored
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
    private static func add(
        _ findings: [Finding], _ place: Problem.ID, _ former: [Finding] = [], to fleet: inout FleetProblems,
        complete: (inout Problem) -> Void
    ) {
        let causes = Symptoms.causes(of: findings).filter {
            $0.code == .statusStale || Symptoms.cause(of: $0, among: former) == nil
        }
        for code in findings.lazy.map(\.code) where !causes.contains(where: { $0.code == code }) {
            var id = place
            id.code = code
            fleet.explained.insert(id)
        }
        for var problem in Self.joined(causes, place) {
            complete(&problem)
            fleet.problems.append(problem)
        }
    }

    /// Joins findings with the same code, but not those about different machines.
    private static func joined(_ findings: [Finding], _ place: Problem.ID) -> [Problem] {
        var joined: [Problem] = []
        for finding in findings {
            var id = place
            (id.code, id.object) = (finding.code, finding.host)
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

    /// The problem of a migration; nil if the report shows none.
    static func problem(of migration: EtcdMigration, at now: Timestamp) -> Problem? {
        MigrationReport(migration, at: now).finding.map { Problem(id: Problem.ID(of: migration), finding: $0.finding) }
    }
}
