import Model

/// Reports that the newest backup lacks node files that its cluster asks for.
enum NodeFileFinding {
    static func finding(of cluster: EtcdCluster, newest name: String, among backups: [EtcdBackup]) -> Finding? {
        guard let secret = cluster.spec.backup?.nodeFiles?.secretRef.name,
            let newest = backups.first(where: { $0.metadata.name == name })
        else { return nil }
        let metadata: ObjectMeta = cluster.metadata
        let backup: ShellCommand = metadata.command("backup \(metadata.name)")
        guard let condition = newest.status.conditions[.nodeFilesFit] else {
            return Finding(
                .nodeFilesMissing, .warning, "the newest backup \(name) was made without node files",
                remedy: "Run \(backup).")
        }
        guard condition.status != .true else { return nil }
        let isMissing: Bool = condition.reason == FindingCode.nodeFilesMissing.rawValue
        var remedy: Remedy = NodeFindings.syncing(on: "each control-plane node", of: metadata)
        if !isMissing {
            remedy += " Remove the entries of former nodes with \(metadata.command("edit secret \(secret)"))."
        }
        remedy += " If the finding stays, run \(backup)."
        return Finding(
            isMissing ? .nodeFilesMissing : .nodeFilesOutdated, .warning,
            "the newest backup \(name) cannot restore a lost control-plane node: \(condition.message)", remedy: remedy)
    }
}
