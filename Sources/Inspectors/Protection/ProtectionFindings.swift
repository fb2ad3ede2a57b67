package import Model

extension FindingCode {
    /// A cluster from an earlier release lacks a protection that new clusters get, and its owner has not declined it.
    static let unprotected: FindingCode = "Unprotected"
    /// No owner has confirmed a copy of the key of the backups on another machine.
    package static let backupKeyNotCopied: FindingCode = "BackupKeyNotCopied"
}

/// Reports the protections about which the owner of a cluster has not decided; ``BackupFindings`` covers `spec.backup`.
struct ProtectionFindings {
    let cluster: EtcdCluster
    let backups: [EtcdBackup]
    var gateways: [EtcdGateway] = []

    var findings: [Finding] {
        guard !cluster.isDrill, !cluster.status.isFollowing, cluster.metadata.deletionTimestamp == nil else {
            return []
        }
        return [openAccess, partialBackups, clearStorage, uncopiedKey].compactMap(\.self)
    }

    private func patch(_ spec: Value) -> ShellCommand { cluster.metadata.patchCommand(["spec": spec]) }

    private var openAccess: Finding? {
        guard cluster.spec.provider == .local, cluster.spec.$tls.isAbsent,
            cluster.status.members.contains(where: { $0.endpoint.hasPrefix("http://") }),
            cluster.status.tls?.required != true
        else { return nil }
        let harm: String =
            cluster.spec.auth == nil ? "can read and change its data" : "can connect, and try passwords"
        let gateway: String? = gateways.first { $0.spec.tls?.secretRef == nil }?.metadata.name
        let atOnce: String =
            gateway.map {
                "Choose a time at which the clients of gateway \($0) can change, because it then requires TLS from all of them at once. "
            } ?? ""
        return Finding(
            .unprotected, .warning, "the cluster has no TLS, so every account on its machine \(harm)",
            remedy: "\(atOnce)Run \(patch(["tls": ["automatic": true]])); the members restart one after the other. "
                + "They serve clients without TLS only while one stays connected, and a minute longer, so give scripts their "
                + "certificates at once. To stay without TLS, set spec.tls.enabled to false.")
    }

    private var partialBackups: Finding? {
        guard let policy = cluster.spec.backup, let safe = BackupPolicy.safe else { return nil }
        var gaps: [(field: String, harm: String)] = []
        if policy.$log.isAbsent { gaps.append(("log", "changes since the last backup cannot be restored")) }
        if policy.$drill.isAbsent { gaps.append(("drill", "no trial restore proves the backups")) }
        guard !gaps.isEmpty else { return nil }
        let switches: String = gaps.map { "spec.backup.\($0.field).enabled" }.joined(separator: " and ")
        // The record does not show whether its owner chose the former default.
        if policy.retention == BackupRetention() {
            gaps.append(("retention", "only \(policy.retention.keepLast) backups are kept"))
        }
        var values: Value = [:]
        for gap in gaps { values[gap.field] = safe.encoded[gap.field] }
        if let retention = policy.$log.isAbsent ? ChangeLogPolicy.usualRetention(under: policy, at: .now) : nil,
            retention > safe.log?.retention ?? .zero
        {
            values["log"]?["retention"] = retention.encoded
        }
        return Finding(
            .unprotected, .warning, gaps.map(\.harm).joined(separator: "; "),
            remedy: "Run \(patch(["backup": values])). To do without, set \(switches) to false.")
    }

    private var clearStorage: Finding? {
        guard let policy = cluster.spec.backup, policy.$encryption.isAbsent, let first = policy.outsideStorages.first
        else { return nil }
        let create: ShellCommand = cluster.metadata.command("backup key new --key-file keys.yaml")
        let use: ShellCommand = patch(["backup": ["encryption": ["secretRef": ["name": "backup-keys"]]]])
        return Finding(
            .unprotected, .warning, "everyone who can read \(first.storage.location.inert) can read all data",
            remedy: "Unless Secret \"backup-keys\" exists, run \(create) and `lodestone apply -f keys.yaml`. Then run "
                + "\(use). To store the data in clear, set spec.backup.encryption.enabled to false.")
    }

    /// Backups in the controller's own directory are lost with it anyway, so their key needs no copy.
    private var uncopiedKey: Finding? {
        guard let policy = cluster.spec.backup, let encryption = policy.encryption, !policy.outsideStorages.isEmpty
        else { return nil }
        let newest: EtcdBackup? = backups.filter { $0.status.phase == .succeeded && $0.status.encryption == encryption }
            .max { $0.isOlder(than: $1) }
        guard let key = newest?.status.keyID, !key.isEmpty, key != policy.copiedKey else { return nil }
        return Finding(
            .backupKeyNotCopied, .warning,
            "no copy of the key \"\(key)\" of Secret \"\(encryption.secretRef.name)\" is known on another machine; if "
                + "the key is lost with the controller, no backup can be read",
            remedy: "Keep the key file on another machine than the controller, the members and the storage. Then run "
                + "\(patch(["backup": ["copiedKey": .string(key)]])).")
    }
}
