import Model

/// Reports deleted backups whose files stay in their storage.
enum RefusedDeletions {
    /// One finding for all such backups of a cluster; a lock is configured on purpose, and is no warning.
    static func findings(among backups: [EtcdBackup]) -> [Finding] {
        let all = backups.compactMap { backup -> (metadata: ObjectMeta, refusal: Condition)? in
            guard let removed = backup.status.conditions[.removed], removed.status == .false else { return nil }
            return (backup.metadata, removed)
        }
        let refused = all.filter { $0.refusal.reason != EtcdBackup.lockedReason }
        let shown = refused.isEmpty ? all : refused
        guard let (metadata, refusal) = shown.min(by: { $0.metadata.name < $1.metadata.name }) else { return [] }
        let which = shown.count == 1 ? "backup \(metadata.name)" : "\(shown.count) backups, such as \(metadata.name),"
        let change: Value = ["spec": ["deletionPolicy": "Retain"]]
        let retain: ShellCommand = metadata.command("patch eb \(metadata.name) -p \(change.json)")
        var remedy: Remedy =
            refused.isEmpty
            ? "Wait for the end of the lock; the controller retries every hour."
            : "Fix the reported error; the controller retries with growing pauses of up to 6 hours."
        remedy += " To keep the files and remove only the record, run \(retain)."
        var finding = Finding(
            .backupDeletionRefused, refused.isEmpty ? .info : .warning,
            "\(which) cannot be deleted from the storage: \(refusal.message)", remedy: remedy)
        finding.since = shown.compactMap { $0.refusal.lastTransitionTime }.min()
        return [finding]
    }
}
