import Inspectors
import Model

@testable import Plans

/// The loop of inspections, with the facts and effects of ``InspectionStep``.
///
/// Members have no metrics and no certificates in the world, so a checkup can judge only their Status.
final class InspectionModel {
    /// What the controller remembers for one inspection.
    private struct Memory {
        /// When the health observation that it judged last was made.
        var judged: Timestamp?
        var checkup = CheckupMemory()
        var failures: [DataReading.Kind: DataReading.Failure] = [:]
    }

    private(set) lazy var loop = controller.addLoop(over: store.inspections) { [unowned self] in try reconcile(&$0) }

    private unowned let controller: ControllerModel
    private lazy var readings: Board<Never, DataReading> = controller.addBoard(waking: loop)
    /// By the uid of the inspection.
    private var memories: [String: Memory] = [:]

    init(_ controller: ControllerModel) {
        self.controller = controller
        // Scenarios that are about something else have few runs.
        loop.lateness = .seconds(3600)
        loop.isQuiet = { $0.status.verdict == $1.status.verdict && $0.metadata == $1.metadata }
        let promises = InspectionPromises(controller)
        controller.add(promises)
        loop.didStore = promises.check
        controller.onKill { [unowned self] in memories = [:] }
        controller.clusters.loop.follow(store.inspections) { old, new in
            let isNews =
                old?.status.lastRunTime != new?.status.lastRunTime || old?.spec != new?.spec
                || old?.status.verdict != new?.status.verdict
            return isNews ? (new ?? old)?.metadata.ownerReferences.map(\.name) ?? [] : []
        }
    }

    private var life: Life { controller.life }
    private var store: RecordStore { controller.store }

    /// Wakes the inspections of a cluster whose members have returned, or may differ.
    func reconsider(_ cluster: EtcdCluster) {
        for type in [InspectionType.consistency, .checkup] {
            loop.wake(EtcdCluster.inspectionName(type, of: cluster.metadata.name), after: loop.lateness)
        }
    }

    /// Notes that an observation needs no pass of an inspection.
    func noteJudged(_ seen: HealthObservation, by inspection: EtcdInspection) {
        memories[inspection.metadata.uid, default: Memory()].judged = seen.takenAt
    }

    private func reconcile(_ inspection: inout EtcdInspection) throws -> Outcome {
        var now = life.now
        let wasProbed = controller.probes.end(for: inspection)
        let outcome = try controller.run(
            InspectionStep.self, &inspection, &now, isRoutine: { _ in true },
            facts: { inspection, _ in facts(of: inspection) }, perform: perform)
        // Scenarios with few runs would spend all their steps on probes.
        if loop.lateness == .zero, case .again(let wait, _) = outcome,
            controller.probes.begin(after: inspection, in: wait)
        {
            return .again(after: .seconds(1200), because: "probes that find nothing new need no pass")
        }
        if wasProbed { controller.clusters.loop.wake(inspection.spec.clusterRef.name) }
        return outcome ?? .settled
    }

    private func facts(of inspection: EtcdInspection) -> InspectionStep.Facts {
        var jobs: [DataReading.Kind: JobState<Never, DataReading>] = [:]
        for kind in DataReading.Kind.allCases where kind.inspection == inspection.spec.type {
            jobs[kind] = readings[inspection].peek(kind.rawValue)
        }
        return InspectionStep.Facts(jobs: jobs)
    }

    private func perform(
        _ effect: InspectionEffect, for inspection: EtcdInspection, noting facts: inout InspectionStep.Facts
    ) {
        let (uid, cluster) = (inspection.metadata.uid, store.clusters[inspection.spec.clusterRef.name])
        switch effect {
        case .collect(let kind): _ = readings[inspection].collect(kind.rawValue)
        case .takeObservation:
            facts.news = news(of: cluster)
            guard inspection.spec.type == .health, let cluster,
                let seen = controller.clusters.observer(of: cluster).newest, seen.takenAt != memories[uid]?.judged
            else { return }
            memories[uid, default: Memory()].judged = seen.takenAt
            facts.run = InspectionRun(.health(seen), of: cluster, began: seen.takenAt, news: news(of: cluster))
        case .observe:
            let found = cluster.map { observe($0, for: inspection) } ?? .noCluster
            facts.run = InspectionRun(found, of: cluster, began: life.now, news: news(of: cluster))
        case .noteReading(let kind, let failure):
            memories[uid, default: Memory()].failures[kind] = failure.map { DataReading.Failure($0, at: life.now) }
        case .read(let kind), .readIfFree(let kind, _): read(kind, for: inspection)
        case .compareKeys(let pairs, _): read(.differences, of: pairs.map(\.member.member), for: inspection)
        case .remember(let memory): memories[uid, default: Memory()].checkup = memory
        case .profileLeaks, .forgetBackupEvidence, .wakeComparisons: break
        }
    }

    private func news(of cluster: EtcdCluster?) -> MemberNews {
        cluster.map { controller.clusters.observer(of: $0).news(of: $0) } ?? MemberNews(doubt: controller.startTime)
    }

    private func observe(_ cluster: EtcdCluster, for inspection: EtcdInspection) -> InspectionFacts {
        guard cluster.status.members.contains(where: \.mayRun) || !cluster.spec.endpoints.isEmpty else {
            return .noMembers
        }
        let (observer, type) = (controller.clusters.observer(of: cluster), inspection.spec.type)
        let memory = memories[inspection.metadata.uid] ?? Memory()
        let health = type == .health ? observer.renew(for: cluster) : observer.observe(cluster)
        guard type == .health || InspectionPace.isWorthAsking(health, for: type) else { return .silent(health) }
        switch type {
        case .health:
            memories[inspection.metadata.uid, default: Memory()].judged = health.takenAt
            return .health(health)
        case .consistency:
            let seen = ConsistencyObservation(after: health, in: controller.world)
            if seen.comparedAt != nil { observer.endDoubt() }
            return .comparison(seen, memory.failures[.differences])
        case .checkup:
            var evidence = CheckupEvidence(CheckupObservation(after: health), cluster: cluster)
            evidence.backups = store.backups(of: cluster)
            return .checkup(evidence, memory.checkup, memory.failures)
        }
    }

    /// The reports are empty: the keys of the world have neither names nor sizes.
    private func read(_ kind: DataReading.Kind, of members: [String] = [], for inspection: EtcdInspection) {
        readings[inspection].start(kind.rawValue) { [unowned self] in
            _ = try controller.connect(to: store.clusters[inspection.spec.clusterRef.name] ?? EtcdCluster())
            life.count("reading \(kind.rawValue)")
            var (keyspace, writes) = (KeyspaceReport(), WriteReport())
            (keyspace.time, writes.time) = (life.now, life.now)
            return switch kind {
            case .keyspace: .keyspace(keyspace)
            case .writes: .writes(writes)
            case .differences: .differences(Dictionary(uniqueKeysWithValues: members.map { ($0, DataDifference()) }))
            }
        }
    }
}
