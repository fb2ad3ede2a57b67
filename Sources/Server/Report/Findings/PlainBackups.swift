import Model

extension FindingCode {
    /// The storages have backups or changes that can be read without a key, although `spec.backup.encryption` is set.
    static let backupsNotEncrypted: FindingCode = "BackupsNotEncrypted"
}

/// Reports stored objects with less protection than the record asks for.
enum PlainBackups {
    static func findings(of cluster: EtcdCluster) -> [Finding] {
        guard cluster.spec.backup?.encryption != nil, let condition = cluster.status.conditions[.encrypted],
            condition.status == .false
        else { return [] }
        var finding: Finding = Finding(
            .backupsNotEncrypted, .warning, "not all stored data is encrypted: \(condition.message)",
            remedy: "Run \(cluster.metadata.command("backup seal \(cluster.metadata.name)")). Locked objects stay "
                + "readable until their locks end; if others can read the storage, change the secrets in these objects."
        )
        finding.since = condition.lastTransitionTime
        return [finding]
    }
}
