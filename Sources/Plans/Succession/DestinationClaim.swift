import Model

/// Completes the record of a new cluster that a migration names as its destination, but has not created.
///
/// It changes no field that the manifest names, and only fields that a later manifest keeps by omitting them.
enum DestinationClaim {
    /// Takes one step: first the protections of the source, and then the migration.
    ///
    /// ``BootstrapStage`` runs between both, so that it finds former backups also in an inherited storage.
    static func advance(_ copy: inout EtcdCluster, from source: CopySource, with settings: SourceSettings) {
        guard !copy.hasRestore, source.filling != nil || copy.metadata.isApplied else { return }
        let before: EtcdClusterSpec = copy.spec
        protect(&copy, like: settings.spec, without: source.dropped)
        guard copy.spec == before, let name = source.filling else { return }
        var restore: ClusterRestore = ClusterRestore()
        restore.migrationRef = LocalReference(name: name)
        restore.inherit = true
        restore.without = source.dropped
        copy.spec.restore = restore
    }

    /// Replaces the safe values of a new cluster with those of the source.
    private static func protect(_ copy: inout EtcdCluster, like source: EtcdClusterSpec, without dropped: [String]) {
        func isOpen(_ field: String) -> Bool { !dropped.contains(field) && !copy.declares(field) }
        if isOpen("tls"), copy.spec.tls?.automatic == true, source.tls?.secretRef != nil { copy.spec.tls = source.tls }
        if isOpen("auth"), copy.spec.$auth.isAbsent, source.auth?.enabled == true { copy.spec.auth = source.auth }
        if isOpen("deletionProtection"), source.deletionProtection == true {
            copy.spec.deletionProtection = copy.spec.deletionProtection ?? true
        }
        guard !dropped.contains("backup"), let policy = source.backup, var own = copy.spec.backup else { return }
        if own == .safe, !copy.declares("backup") { own = policy }
        if own.storage == BackupStorageSpec(), !copy.declares("backup", "storage") { own.storage = policy.storage }
        if own.copies.isEmpty, !copy.declares("backup", "copies") { own.copies = policy.copies }
        if own.$encryption.isAbsent, policy.encryption != nil || !own.outsideStorages.isEmpty {
            own.$encryption = policy.$encryption
        }
        copy.spec.backup = own
    }
}
