package import Model

extension FindingCode {
    /// Another cluster with the same ID uses the folder of a cluster's backups.
    package static let backupFolderShared: FindingCode = "BackupFolderShared"
}

/// The findings about what others do to the storage of the backups.
extension BackupFindings {
    /// Reports backups that only their object lock keeps.
    var hiddenBackups: Finding? {
        let hidden: [EtcdBackup] = backups.filter { $0.status.conditions[.stored]?.reason == EtcdBackup.hiddenReason }
        guard let first = hidden.min(by: { $0.finishTime < $1.finishTime }) else { return nil }
        let name: String = first.metadata.name
        let which: String = hidden.count == 1 ? "backup \(name)" : "\(hidden.count) backups"
        let end: String = first.status.lockedUntil.map { " at \($0)" } ?? ""
        return Finding(
            .backupHidden, .warning,
            "another client has deleted or overwritten \(which) in the storage; \(name) can be restored until its "
                + "object lock ends\(end)",
            remedy:
                "Find the client or the lifecycle rule that did it, and replace the keys of the bucket. Then run "
                + "\(first.metadata.command("backup \(first.spec.clusterRef.name)")).")
    }

    /// Reports deleted backups whose files stay in their storage; a lock is configured on purpose, and is no warning.
    var refusedDeletions: Finding? {
        let all = backups.compactMap { backup -> (metadata: ObjectMeta, refusal: Condition)? in
            guard let removed = backup.status.conditions[.removed], removed.status == .false else { return nil }
            return (backup.metadata, removed)
        }
        let refused = all.filter { $0.refusal.reason != EtcdBackup.lockedReason }
        let shown = refused.isEmpty ? all : refused
        guard let (metadata, refusal) = shown.min(by: { $0.metadata.name < $1.metadata.name }) else { return nil }
        let which = shown.count == 1 ? "backup \(metadata.name)" : "\(shown.count) backups, such as \(metadata.name),"
        let change: Value = ["spec": ["deletionPolicy": "Retain"]]
        let retain: ShellCommand = metadata.command("patch eb \(metadata.name) -p \(change.json)")
        var remedy: Remedy =
            refused.isEmpty
            ? "Wait for the end of the lock; the controller retries every hour."
            : "Fix the reported error; the controller retries with growing pauses of up to 6 hours."
        remedy += " To keep the files and remove only the record, run \(retain)."
        return Finding(
            .backupDeletionRefused, refused.isEmpty ? .info : .warning,
            "\(which) cannot be deleted from the storage: \(refusal.message)", remedy: remedy,
            since: shown.compactMap { $0.refusal.lastTransitionTime }.min())
    }

    /// Reports a cluster whose folder has the data of another one.
    var sharedFolder: Finding? {
        guard let problem = FolderFact.problem(of: cluster), let storage = cluster.spec.backup?.storage else {
            return nil
        }
        let metadata: ObjectMeta = cluster.metadata
        let effect: String =
            problem.reason == FolderFact.takenReason
            ? "this cluster is not backed up"
            : "a restore may give the other cluster's data, and no changes are recorded"
        // The status has the controller's own directory, which the spec does not name.
        let place: BackupStorageSpec =
            storage.type == .directory && storage.path == nil ? cluster.status.backup?.log?.storage ?? storage : storage
        let change: Value = ["spec": ["backup": ["storage": Self.fields(of: place.apart(for: metadata))]]]
        let isKnown: Bool = place.type != .directory || place.path != nil
        let move: Remedy =
            isKnown
            ? "run \(metadata.patchCommand(change))"
            : "run \(metadata.command("edit ec \(metadata.name)")) and set spec.backup.storage.path"
        var remedy: Remedy = "Give this cluster a folder of its own: "
        remedy += move
        remedy += ", then \(makeBackup). The present folder keeps its data."
        return Finding(
            .backupFolderShared, .critical, "\(effect): \(problem.message)", remedy: remedy,
            since: problem.lastTransitionTime)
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
