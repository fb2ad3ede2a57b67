import ControllerRuntime
import Model
import Plans

/// A stage of a cluster's pass for which the controller can read and perform.
protocol WorkedStage: ClusterStage, WorkedStages {
    /// Reads only what the state of the cluster makes necessary, and changes nothing.
    static func facts(of cluster: EtcdCluster, in pass: ClusterPass, from parts: ClusterParts) async throws -> Facts

    /// Performs one effect or starts it as a job, and notes its answer if the step needs one.
    static func perform(_ effect: Effect, for cluster: EtcdCluster, noting facts: inout Facts, with parts: ClusterParts)
        async throws
}

extension WorkedStage where Facts == Void {
    static func facts(of _: EtcdCluster, in _: ClusterPass, from _: ClusterParts) {}
}

extension WorkedStage where Effect == Never {
    static func perform(_: Never, for _: EtcdCluster, noting _: inout Facts, with _: ClusterParts) {}
}

extension WorkedStage where Effect: SharedEffect {
    static func perform(_ effect: Effect, for cluster: EtcdCluster, noting _: inout Facts, with parts: ClusterParts)
        async throws
    {
        try await effect.perform(for: cluster, with: parts)
    }
}

extension WorkedStage {
    static func addWorkers(to workers: inout ClusterWorkers, from parts: ClusterParts) {
        workers[ObjectIdentifier(Self.self)] = WorkerFromParts<Self>(parts: parts)
    }
}

/// An effect of several stages, which has no answer.
protocol SharedEffect {
    func perform(for cluster: EtcdCluster, with parts: ClusterParts) async throws
}

/// Stages that all have a worker; a list with a stage that has none does not conform.
protocol WorkedStages: ClusterStages {
    static func addWorkers(to workers: inout ClusterWorkers, from parts: ClusterParts)
}

extension Stages: WorkedStages where repeat each Part: WorkedStages {
    static func addWorkers(to workers: inout ClusterWorkers, from parts: ClusterParts) {
        for part in repeat (each Part).self { part.addWorkers(to: &workers, from: parts) }
    }
}

/// The worker of any stage of a cluster's pass.
protocol ClusterWorker: Sendable {
    func take(_ cluster: inout EtcdCluster, in pass: inout ClusterPass, events: EventRecorder) async throws -> Outcome?
}

/// The workers by the type of their stage.
typealias ClusterWorkers = [ObjectIdentifier: any ClusterWorker]

struct WorkerFromParts<Decider: WorkedStage>: StageWorker, ClusterWorker {
    let parts: ClusterParts

    func take(_ cluster: inout EtcdCluster, in pass: inout ClusterPass, events: EventRecorder) async throws -> Outcome?
    {
        try await run(&cluster, in: &pass, events: events)
    }

    func facts(of cluster: EtcdCluster, in pass: ClusterPass) async throws -> Decider.Facts {
        try await Decider.facts(of: cluster, in: pass, from: parts)
    }

    func perform(_ effect: Decider.Effect, for cluster: EtcdCluster, noting facts: inout Decider.Facts) async throws {
        try await Decider.perform(effect, for: cluster, noting: &facts, with: parts)
    }
}
