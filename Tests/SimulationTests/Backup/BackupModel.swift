import Model

@testable import Plans

/// The backups that a cluster requests: each one succeeds if a quorum serves, and keeps the keys of that moment.
final class BackupModel {
    private unowned let controller: ControllerModel
    private var contents: [String: Keyspace] = [:]

    init(_ controller: ControllerModel) {
        self.controller = controller
        _ = controller.addLoop(over: controller.store.backups) { [unowned self] in reconcile(&$0) }
        controller.clusters.loop.follow(controller.store.backups) { old, new in
            old?.status.phase == new?.status.phase ? [] : [new?.spec.clusterRef.name ?? ""]
        }
    }

    /// What a restore finds in a backup.
    func keys(of storedName: String) -> Keyspace? { contents[storedName] }

    func endLog(of _: EtcdCluster) {}

    private func reconcile(_ backup: inout EtcdBackup) -> Outcome {
        guard backup.status.completionTime == nil, let cluster = controller.store.clusters[backup.spec.clusterRef.name]
        else { return .settled }
        let (life, name) = (controller.life, backup.storedName)
        contents[name] = controller.world.raft(of: cluster).flatMap { $0.hasQuorum ? $0.state.keys : nil }
        var status = backup.status
        (status.phase, status.revision) = (contents[name] == nil ? .failed : .succeeded, contents[name]?.revision)
        (status.incarnation, status.clusterID) = (cluster.backupIncarnation, cluster.status.clusterID)
        (status.startTime, status.completionTime) = (life.now.wholeSeconds, life.now.wholeSeconds)
        (status.storage, status.etcdVersion) = (BackupStorageSpec(), cluster.status.version)
        backup.status = status
        life.count("backup", "backup \(backup.metadata.name): \(status.phase.rawValue)")
        return .settled
    }
}
