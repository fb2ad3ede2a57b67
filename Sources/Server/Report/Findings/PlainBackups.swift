import Model

extension FindingCode {
    /// The storages have backups or changes that can be read without a key, although `spec.backup.encryption` is set.
    static let backupsNotEncrypted: FindingCode = "BackupsNotEncrypted"
    /// The storages have backups or changes that are encrypted with another key than the current one.
    static let backupsHaveFormerKey: FindingCode = "BackupsHaveFormerKey"
}

/// Reports stored objects with less protection than the record asks for.
enum PlainBackups {
    static func findings(of cluster: EtcdCluster) -> [Finding] {
        guard cluster.spec.backup?.encryption != nil, let condition = cluster.status.conditions[.encrypted]
        else { return [] }
        if condition.reason == SealingRequest.formerKeysReason {
            // A regular change of the key is no fault, and only the user knows why it was changed.
            let command: ShellCommand = cluster.metadata.command("backup seal \(cluster.metadata.name) --former-keys")
            return [
                Finding(
                    .backupsHaveFormerKey, .info, "not all stored data has the current key: \(condition.message)",
                    remedy: "If others may know a former key, run \(command).")
            ]
        }
        guard condition.status == .false else { return [] }
        var finding: Finding = Finding(
            .backupsNotEncrypted, .warning, "not all stored data is encrypted: \(condition.message)",
            remedy: "Run \(cluster.metadata.command("backup seal \(cluster.metadata.name)")). Locked objects stay "
                + "readable until their locks end; if others can read the storage, change the secrets in these objects."
        )
        finding.since = condition.lastTransitionTime
        return [finding]
    }
}
