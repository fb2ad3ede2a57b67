import Model

/// Reports backups that only their object lock keeps.
enum HiddenBackups {
    /// One finding for all such backups of a cluster.
    static func findings(among backups: [EtcdBackup]) -> [Finding] {
        let hidden: [EtcdBackup] = backups.filter { $0.status.conditions[.stored]?.reason == EtcdBackup.hiddenReason }
        guard let first = hidden.min(by: { $0.finishTime < $1.finishTime }) else { return [] }
        let name: String = first.metadata.name
        let which: String = hidden.count == 1 ? "backup \(name)" : "\(hidden.count) backups"
        let end: String = first.status.lockedUntil.map { " at \($0)" } ?? ""
        return [
            Finding(
                .backupHidden, .warning,
                "another client has deleted or overwritten \(which) in the storage; \(name) can be restored until its "
                    + "object lock ends\(end)",
                remedy:
                    "Find the client or the lifecycle rule that did it, and replace the keys of the bucket. Then run "
                    + "\(first.metadata.command("backup \(first.spec.clusterRef.name)")).")
        ]
    }
}
