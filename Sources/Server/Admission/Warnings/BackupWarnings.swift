import Model

/// Says which protection of a cluster's data a change removes.
///
/// A manifest that is applied replaces the spec, so it can remove what `import` or another person has set.
enum BackupWarnings {
    static func removals(from old: EtcdCluster, in new: EtcdCluster) -> [String] {
        guard let before = old.spec.backup else { return [] }
        guard let after = new.spec.backup else {
            let further: [String] = [(before.log != nil, "the change log"), (!before.copies.isEmpty, "the copies")]
                .filter(\.0).map(\.1)
            return [
                "spec.backup is removed: this ends \((["the backups"] + further).joined(separator: " and ")); the stored "
                    + "ones stay. To keep them running, add spec.backup to the manifest"
            ]
        }
        var warnings: [String] = []
        func warn(_ field: String, _ isRemoved: Bool, _ consequence: String) {
            if isRemoved { warnings.append("spec.backup.\(field) is removed: \(consequence)") }
        }
        warn(
            "encryption", before.encryption != nil && after.encryption == nil,
            "everyone who can read the storage can read new backups and changes")
        warn(
            "log", before.log != nil && after.log == nil,
            "changes between backups are no longer stored, and cannot be restored")
        let places: [BackupStorageSpec] = after.storages.map(\.storage)
        let ended: [String] = before.copies.filter { copy in !places.contains { $0.isSamePlace(as: copy.storage) } }
            .map(\.name)
        if !ended.isEmpty {
            let which: String = ended.count == 1 ? "the copy \(ended[0])" : "\(ended.count) copies"
            warnings.append(
                "spec.backup.copies: \(which) no longer get\(ended.count == 1 ? "s" : "") backups and changes")
        }
        warn(
            "nodeFiles", before.nodeFiles != nil && after.nodeFiles == nil,
            "new backups cannot restore a lost control-plane node")
        warn("drill", before.drill != nil && after.drill == nil, "no trial restores prove the backups")
        for (field, storage) in after.storages where storage.s3?.lock == nil {
            guard before.storages.contains(where: { $1.s3?.lock != nil && $1.isSamePlace(as: storage) }) else {
                continue
            }
            warnings.append("\(field).s3.lock is removed: the controller no longer locks new backups and changes")
        }
        return warnings
    }
}
