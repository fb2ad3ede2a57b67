package import Model

extension FindingCode {
    /// The storages have backups or changes that can be read without a key, although `spec.backup.encryption` is set.
    package static let backupsNotEncrypted: FindingCode = "BackupsNotEncrypted"
    /// The storages have backups or changes that are encrypted with another key than the current one.
    static let backupsHaveFormerKey: FindingCode = "BackupsHaveFormerKey"
    /// Encrypted backups have manifests of an earlier release, which a writer to the storage can change unnoticed.
    static let backupsNotAuthenticated: FindingCode = "BackupsNotAuthenticated"
    /// An encrypted storage has objects that were written without the key; restores leave them out.
    static let storageHasUnprovenObjects: FindingCode = "StorageHasUnprovenObjects"
}

/// Reports stored objects with less protection than the record asks for.
enum PlainBackups {
    static func findings(of cluster: EtcdCluster) -> [Finding] {
        let maps: [RestoreMapStatus] = cluster.status.backup?.maps ?? []
        let unproven: [Finding] = maps.compactMap { self.unproven(in: $0, of: cluster) }
        // Its remedy would stop at the same objects.
        let exposed: Finding? = exposure(of: cluster).flatMap {
            unproven.isEmpty || $0.code != .backupsNotEncrypted ? $0 : nil
        }
        return unproven + [exposed, unauthenticated(in: maps, of: cluster)].compactMap(\.self)
    }

    private static func unproven(in map: RestoreMapStatus, of cluster: EtcdCluster) -> Finding? {
        guard let first = map.unproven.first else { return nil }
        let more: String = map.unproven.count > 1 ? "; it is one of \(map.unproven.count) such cases" : ""
        let seal: ShellCommand = cluster.metadata.command("backup seal \(cluster.metadata.name) --allow-unencrypted")
        return Finding(
            .storageHasUnprovenObjects, .warning,
            "\(map.storage.location) has objects that were written without the key: \(first)\(more)",
            remedy: "Find out who writes to the storage, and move these objects out of it; the warning then ends "
                + "with the next check of the storage, which follows each backup. Only if they are from a time in "
                + "which encryption was turned off, run \(seal).")
    }

    private static func unauthenticated(in maps: [RestoreMapStatus], of cluster: EtcdCluster) -> Finding? {
        let count: Int = maps.map(\.unauthenticatedBackups).reduce(0, +)
        guard count > 0, cluster.spec.backup?.encryption != nil else { return nil }
        return Finding(
            .backupsNotAuthenticated, .info,
            "a writer to the storage can change the manifests of \(count.counted("encrypted backup")) unnoticed",
            remedy: "Run \(cluster.metadata.command("backup seal \(cluster.metadata.name)")), or wait until "
                + "retention has removed them; new backups are authenticated.")
    }

    private static func exposure(of cluster: EtcdCluster) -> Finding? {
        guard cluster.spec.backup?.encryption != nil, let condition = cluster.status.conditions[.encrypted]
        else { return nil }
        if condition.reason == SealingRequest.formerKeysReason {
            // A regular change of the key is no fault, and only the user knows why it was changed.
            let command: ShellCommand = cluster.metadata.command("backup seal \(cluster.metadata.name) --former-keys")
            return Finding(
                .backupsHaveFormerKey, .info, "not all stored data has the current key: \(condition.message)",
                remedy: "If others may know a former key, run \(command).")
        }
        guard condition.status == .false else { return nil }
        return Finding(
            .backupsNotEncrypted, .warning, "not all stored data is encrypted: \(condition.message)",
            remedy: "Run \(cluster.metadata.command("backup seal \(cluster.metadata.name)")). Locked objects stay "
                + "readable until their locks end; if others can read the storage, change the secrets in these objects.",
            since: condition.lastTransitionTime)
    }
}
