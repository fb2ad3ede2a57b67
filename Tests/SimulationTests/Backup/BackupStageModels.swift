import Model

@testable import Plans

extension ScheduleStage: ModelledStage {
    static func facts(of cluster: EtcdCluster, in pass: ClusterPass, _ controller: ControllerModel) -> ScheduleFacts {
        var facts = ScheduleFacts(of: cluster, in: controller.store, at: pass.now)
        if cluster.spec.backup?.log != nil { facts.recording = controller.backups.logs.recording(of: cluster) }
        if controller.backups.recordedRights.contains(cluster.metadata.uid) { facts.rights = .running(nil) }
        return facts
    }

    static func perform(
        _ effect: ScheduleEffect, for cluster: EtcdCluster, noting _: inout ScheduleFacts, _ controller: ControllerModel
    ) throws {
        try effect.perform(for: cluster, controller)
    }

    static func isRoutine(_ effect: ScheduleEffect) -> Bool { [.endLog, .recordRights, .endRights].contains(effect) }
}

extension RetentionStage: ModelledStage {
    static func facts(of cluster: EtcdCluster, in pass: ClusterPass, _ controller: ControllerModel) -> RetentionFacts? {
        // The stage before this one has just set the conditions.
        controller.backups.promises.checkConditions(of: cluster)
        guard var facts = pass.retention else { return nil }
        facts.listing = controller.backups.retention.listing(of: cluster)
        if RetentionStep.removes(facts, now: pass.now) { facts.clusters = .success(controller.store.clusters.all) }
        if facts.prunesLog { facts.pruning = controller.backups.logs.pruning(of: cluster) }
        return facts
    }

    static func perform(
        _ effect: ScheduleEffect, for cluster: EtcdCluster, noting _: inout RetentionFacts?,
        _ controller: ControllerModel
    ) throws {
        try effect.perform(for: cluster, controller)
    }
}

extension ScheduleFacts {
    init(of cluster: EtcdCluster, in store: RecordStore, at now: Timestamp) {
        self.init(store.backups(of: cluster), of: cluster, defaultDirectory: ModelStorage.defaultDirectory, at: now)
    }
}

extension ScheduleEffect {
    func perform(for cluster: EtcdCluster, _ controller: ControllerModel) throws {
        let backups = controller.backups
        switch self {
        case .create(let backup): controller.store.backups.create(backup)
        case .record(let storage, let known): backups.logs.record(cluster, in: storage, after: known)
        case .stopRecording: backups.logs.stopRecording(of: cluster)
        case .endLog: backups.logs.end(of: cluster)
        case .recordRights: backups.recordedRights.insert(cluster.metadata.uid)
        case .endRights: backups.recordedRights.remove(cluster.metadata.uid)
        case .pruneLog(let storage, let incarnation, let revision, let delay):
            backups.promises.checkPruning(
                of: incarnation, in: storage, through: revision, keeping: cluster.spec.backup?.log?.retention)
            backups.logs.prune(of: cluster, in: storage, through: revision, after: delay)
        case .retain(let actions):
            for action in actions {
                backups.retention.apply(action, for: cluster)
                try controller.mayBeKilled()
            }
        case .collect(.recording): backups.logs.collectRecording(of: cluster)
        case .collect(.listing): backups.retention.collectListing(of: cluster)
        case .collect(.pruning): backups.logs.collectPruning(of: cluster)
        }
    }
}
