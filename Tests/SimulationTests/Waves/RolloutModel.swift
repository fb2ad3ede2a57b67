import Inspectors
import Model

@testable import Plans

/// The clusters that rollouts read and write.
protocol RolloutFleet: AnyObject {
    var subjects: [WaveSubject] { get }

    /// Changes nothing if the spec has changed since the write was decided.
    func make(_ write: AuthoredWrite)
}

/// The loop of rollouts, with the facts and effects of ``WaveStep``; every author may write every cluster.
final class RolloutModel: RolloutFleet {
    private(set) lazy var loop = controller.addLoop(over: store.rollouts) { [unowned self] in try reconcile(&$0) }
    /// Stands in place of the clusters in the store.
    weak var fleet: (any RolloutFleet)?
    private unowned let controller: ControllerModel
    /// By the uid of the cluster.
    private var reads: [String: RecentReads] = [:]

    init(_ controller: ControllerModel) {
        self.controller = controller
        controller.onKill { [unowned self] in reads = [:] }
        loop.lateness = .seconds(10)
        controller.store.clusters.watch { [unowned self] old, new in
            guard old?.metadata.generation != new?.metadata.generation else { return }
            for rollout in store.rollouts.all where rollout.spec.isStanding { loop.wake(rollout.metadata.name) }
        }
    }

    private var store: RecordStore { controller.store }

    var subjects: [WaveSubject] { store.clusters.all.map(subject) }

    func make(_ write: AuthoredWrite) {
        guard let cluster = store.clusters[write.name], cluster.metadata.generation == write.generation else { return }
        let resolved = EtcdCluster.resolved(
            cluster.document.merging(patch: ["spec": write.patch]), replacing: cluster.document)
        guard let patched = try? EtcdCluster(document: resolved.document) else {
            return controller.life.require(false, .modelled, "\(write.name) cannot get \(write.patch)")
        }
        controller.life.count("a rollout writes", "the rollout changes \(write.name)")
        store.clusters.edit(write.name) { $0.spec = patched.spec }
    }

    /// What the report of the fleet says about a cluster.
    private func subject(_ cluster: EtcdCluster) -> WaveSubject {
        let inspections = store.inspections.all.filter { $0.spec.clusterRef.name == cluster.metadata.name }
        var subject = WaveSubject(cluster)
        subject.isStale =
            cluster.status.observedTime.map { controller.life.now - $0 > EtcdCluster.evidenceLimit } ?? true
        subject.findings = inspections.flatMap(\.status.findings)
        subject.runs = inspections.map {
            WaveSubject.Run(
                name: $0.metadata.name, type: $0.spec.type, time: $0.status.lastRunTime, verdict: $0.status.verdict,
                isRequested: $0.metadata.annotations[EtcdInspection.requestKey] != nil)
        }
        subject.reads = reads[cluster.metadata.uid] ?? RecentReads()
        if let health = controller.clusters.observer(of: cluster).newest { subject.reads.note(health) }
        return subject
    }

    private func reconcile(_ rollout: inout EtcdRollout) throws -> Outcome {
        var now = controller.life.now
        let outcome = try controller.run(
            WaveStep.self, &rollout, &now, isRoutine: { $0 == .rememberReads },
            facts: { rollout, _ in facts(for: rollout) }, perform: { effect, _, facts in perform(effect, &facts) })
        return outcome ?? .settled
    }

    private func facts(for rollout: EtcdRollout) -> WaveFacts {
        var facts = WaveFacts()
        for subject in (fleet ?? self).subjects
        where !rollout.spec.isStanding || [rollout].pacer(of: subject.cluster) != nil {
            facts.subjects[subject.cluster.displayName] = subject
        }
        facts.yield(rollout, to: store.rollouts.all)
        return facts
    }

    private func perform(_ effect: WaveEffect, _ facts: inout WaveFacts) {
        switch effect {
        case .tryOut(let writes): for write in writes { facts.trials[write.cluster] = .accepted([]) }
        case .write(let write): (fleet ?? self).make(write)
        case .rememberReads:
            guard fleet == nil else { return }
            for subject in facts.subjects.values { reads[subject.cluster.metadata.uid] = subject.reads }
        case .inspect(let name, _):
            let request = "request-\(controller.life.serialNumber())"
            store.inspections.edit(name) { $0.metadata.annotations[EtcdInspection.requestKey] = request }
        case .backUp(let backup): store.backups.create(backup)
        }
    }
}
