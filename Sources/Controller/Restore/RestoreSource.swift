import Admission
import Archive
import ControllerRuntime
import Model
import Plans
import Store

/// The backup from which a cluster is restored.
struct RestoreSource {
    /// The storage of the backup, with every default filled in.
    var storage: BackupStorageSpec
    /// The identity of the backup in the storage.
    var id: BackupID
    /// The keys of the backup, if it is encrypted.
    var encryption: BackupEncryption?
    /// The name of the storage among the copies; empty for the storage that the record names.
    var copy: String = ""

    func chosen(with figures: DataFigures) -> ChosenBackup {
        var owner: BackedUpCluster = BackedUpCluster()
        (owner.namespace, owner.name, owner.incarnation) = (
            id.cluster.namespace, id.cluster.name, id.cluster.incarnation
        )
        var backup: ChosenBackup = ChosenBackup(
            name: id.name, owner: owner, storage: storage, encryption: encryption, figures: figures)
        backup.copy = copy
        return backup
    }

    /// Chooses the backup among those of a cluster, which are listed newest first.
    static func choose(
        from listing: BackupListing, _ wish: ClusterRestore, _ place: String, abandoned: Set<ClusterID> = []
    ) throws(RestoreFailure) -> BackupManifest {
        var named =
            listing.manifests.filter { $0.name == wish.backup ?? $0.name }
            + listing.withdrawn.filter { $0.name == wish.backup }
        let kept: [BackupManifest] = BackupChoice.kept(among: named, abandoned: abandoned)
        if kept.isEmpty, !named.isEmpty {
            let incarnations: String = Set(named.map(\.cluster.incarnation)).sorted().joined(separator: ", ")
            throw RestoreFailure(
                "IncarnationUnclear",
                "\(place): a person has abandoned the incarnation \(incarnations); restore again with --incarnation, or "
                    + "create a new EtcdCluster that names one in spec.restore.cluster.incarnation", .over)
        }
        named = kept
        // A history that no user accepted is restored only if it is named, or if there is no other.
        let accepted = named.filter { !$0.cluster.incarnation.hasSuffix(EtcdCluster.unacceptedSuffix) }
        if !accepted.isEmpty { named = accepted }
        guard let newest = named.max(by: { $0.isEarlier(than: $1) }) else {
            let unreadable = listing.unreadable.first.map { "; an unusable backup was found: \($0)" } ?? ""
            let what = wish.backup.map { "no backup \"\($0)\"" } ?? "no backup\(listing.withdrawalNote)"
            throw RestoreFailure("BackupMissing", "\(place) has \(what)\(unreadable)", .over)
        }
        // The incarnation must be named; a guess could restore the wrong cluster.
        let rival =
            wish.backup == nil
            ? BackupChoice.rival(of: newest.cluster.incarnation, among: listing.unusable, abandoned: abandoned) : nil
        let incarnations = Set(named.map(\.cluster.incarnation) + [rival?.id.cluster.incarnation].compactMap(\.self))
            .sorted()
        guard incarnations.count == 1 else {
            throw RestoreFailure(
                "IncarnationUnclear",
                "\(place) has backups of several incarnations: \(incarnations.joined(separator: ", ")); create a new "
                    + "EtcdCluster that names one in spec.restore.cluster.incarnation",
                .over)
        }
        return try wish.base(among: named, place) ?? newest
    }
}

/// Finds the backups that records name.
struct RestoreSources: Sendable {
    let store: RecordStore
    @Box var access: ClusterAccess
    let reach: ReachControl
    @Box var archives: BackupArchives
    let events: EventRecorder

    /// Finds the backup that a record names, in its storage or in a copy.
    ///
    /// - Throws: `RestoreFailure`, `ArchiveError`, `StoreError`.
    func find(for cluster: EtcdCluster, in copy: BackupCopyStatus? = nil) async throws -> RestoreSource {
        guard let wish = cluster.spec.restore else {
            throw RestoreFailure("NothingToRestore", "the record names no backup", .over)
        }
        try await reach.require(cluster)
        if let reference = wish.backupRef { return try await find(reference, of: cluster, in: copy) }
        guard let storage = (copy?.storage ?? wish.storage).map({ archives.resolved($0) }), let owner = wish.cluster
        else {
            throw RestoreFailure("NothingToRestore", "the record names no backup", .over)
        }
        let archive = try await archives.archive(storage, with: access.secrets(of: cluster))
        let namespace = owner.namespace ?? cluster.metadata.namespace
        let listing = try await archive.backupsAlone(
            namespace: namespace, cluster: owner.name, incarnation: owner.incarnation)
        let place = "\(archive.location), cluster \(namespace)/\(owner.name)"
        let isImplied: Bool = cluster.metadata.annotations[EtcdCluster.impliedIncarnationKey] != nil
        var abandoned: Set<ClusterID> = []
        if wish.backup == nil, owner.incarnation == nil || isImplied {
            // Missing keys are reported when the backup is read.
            let choices: HistoryChoices = HistoryChoices(
                of: owner.name, namespace: namespace, in: archive.storage,
                keys: try? await BackupKeys(store: store).keyring(wish.encryption, in: cluster.metadata.namespace))
            abandoned =
                try await owner.incarnation == nil
                ? choices.abandoned(among: listing.objects) : choices.abandonedIfKnown()
        }
        let manifest = try RestoreSource.choose(from: listing, wish, place, abandoned: abandoned)
        if manifest.isWithdrawn {
            events.warning(cluster, "BackupInDoubt", "the backup \(manifest.name) was \(manifest.doubt)")
        }
        return RestoreSource(storage: storage, id: manifest.id, encryption: wish.encryption, copy: copy?.name ?? "")
    }

    private func find(_ reference: LocalReference, of cluster: EtcdCluster, in copy: BackupCopyStatus?) async throws
        -> RestoreSource
    {
        guard
            let backup = try await store.find(
                EtcdBackup.self, named: reference.name, in: cluster.metadata.namespace)
        else {
            throw RestoreFailure(
                "BackupMissing",
                "EtcdBackup \"\(reference.name)\" does not exist in namespace \"\(cluster.metadata.namespace)\"; the "
                    + "restore waits for it",
                .again)
        }
        switch backup.status.phase {
        case .succeeded: break
        case .lost where copy != nil: break
        case .pending, .running:
            throw RestoreFailure(
                "BackupNotDone", "EtcdBackup \"\(reference.name)\" is not complete yet; the restore waits for it",
                .again)
        default:
            // The reason must not depend on whether a check of the storage or this restore finds the harm first.
            let stored: Condition? = backup.status.phase == .lost ? backup.status.conditions[.stored] : nil
            throw RestoreFailure(
                stored.map { $0.reason == "Damaged" ? "BackupDamaged" : "BackupMissing" } ?? "BackupUnusable",
                "EtcdBackup \"\(reference.name)\" is \(backup.status.phase.rawValue): "
                    + "\(stored?.message ?? backup.status.message); "
                    + "create a new EtcdCluster that names another backup",
                .over)
        }
        guard let storage = copy.map({ archives.resolved($0.storage) }) ?? backup.status.storage else {
            throw RestoreFailure(
                "BackupUnusable", "EtcdBackup \"\(reference.name)\" has no storage in its status", .over)
        }
        if backup.isWithdrawn { events.warning(cluster, "BackupInDoubt", backup.status.message) }
        if let complaint = cluster.spec.restore?.complaint(
            of: reference.name, revision: backup.status.revision, time: backup.status.completionTime)
        {
            throw RestoreFailure("NotRecoverable", complaint, .over)
        }
        return RestoreSource(
            storage: storage, id: backup.storedID,
            encryption: cluster.spec.restore?.encryption ?? backup.status.encryption, copy: copy?.name ?? "")
    }
}
