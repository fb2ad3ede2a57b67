import Model

extension FindingCode {
    /// Another cluster with the same ID uses the folder of a cluster's backups.
    static let backupFolderShared: FindingCode = "BackupFolderShared"
}

/// Reports a cluster whose folder has the data of another one.
enum SharedFolder {
    static func findings(of cluster: EtcdCluster) -> [Finding] {
        guard let problem = FolderFact.problem(of: cluster), let storage = cluster.spec.backup?.storage else {
            return []
        }
        let metadata: ObjectMeta = cluster.metadata
        let effect: String =
            problem.reason == FolderFact.takenReason
            ? "this cluster is not backed up"
            : "a restore may give the other cluster's data, and no changes are recorded"
        // The status has the controller's own directory, which the spec does not name.
        let place: BackupStorageSpec =
            storage.type == .directory && storage.path == nil ? cluster.status.backup?.log?.storage ?? storage : storage
        let change: Value = ["spec": ["backup": ["storage": fields(of: place.apart(for: metadata))]]]
        let isKnown: Bool = place.type != .directory || place.path != nil
        let move: Remedy =
            isKnown
            ? "run \(metadata.command("patch ec \(metadata.name) -p \(change.json)"))"
            : "run \(metadata.command("edit ec \(metadata.name)")) and set spec.backup.storage.path"
        var remedy: Remedy = "Give this cluster a folder of its own: "
        remedy += move
        remedy += ", then \(metadata.command("backup \(metadata.name)")). The present folder keeps its data."
        var finding: Finding = Finding(.backupFolderShared, .critical, "\(effect): \(problem.message)", remedy: remedy)
        finding.since = problem.lastTransitionTime
        return [finding]
    }

    /// The field that names the folder.
    private static func fields(of storage: BackupStorageSpec) -> Value {
        switch storage.type {
        case .directory: ["path": .string(storage.path ?? "")]
        case .s3: ["s3": ["prefix": .string(storage.s3?.prefix ?? "")]]
        case .rclone: ["rclone": ["path": .string(storage.rclone?.path ?? "")]]
        }
    }
}
