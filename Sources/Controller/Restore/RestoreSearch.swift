import Archive
import Model
import Plans
import Store

/// Finds the backup and the revision of the point that a record wants, in the incarnation and storage of a source.
struct RestoreSearch {
    private let cluster: EtcdCluster
    private var search: StateSearch
    /// The backup that the record names; nil if it leaves the choice to the controller.
    private let named: BackupManifest?
    private let point: PointInTime

    /// Lists the storage; nil if the record wants exactly the state of its backup.
    ///
    /// For a time, `isFirstLook` leaves out the log if each backup can be used, because only `likelyBackup` is asked then.
    init?(for cluster: EtcdCluster, in source: RestoreSource, _ sources: RestoreSources, isFirstLook: Bool = false)
        async throws
    {
        guard let wish = cluster.spec.restore, let wanted = wish.point else { return nil }
        let (id, store): (ClusterIncarnation, RecordStore) = (source.id.cluster, sources.store)
        let storage = try await sources.archives.storage(source.storage, with: sources.access.secrets(of: cluster))
        let (archive, keys): (BackupArchive, BackupKeyring?) = (
            sources.archives.archive(in: storage), try await sources.keys(of: source, for: cluster)
        )
        let alone: BackupListing? = isFirstLook && wish.time != nil ? try await archive.backupsAlone(of: id) : nil
        let listing: BackupListing =
            if let alone, alone.unusable.isEmpty,
                alone.backups.compactMap(\.stored.encryption).allSatisfy({ keys?.contains($0.keyID) ?? false })
            { alone } else { try await archive.backups(of: id) }
        let log: ChangeLog = ChangeLog(of: id, in: storage, keys: keys)
        self.cluster = cluster
        search = StateSearch(in: listing, log, subject: "\(storage.location), cluster \(id.namespace)/\(id.name)")
        search.version = cluster.spec.version.flatMap { EtcdVersion($0) }
        let isNamed: Bool = wish.backup != nil || wish.backupRef != nil
        named = isNamed ? (listing.manifests + listing.withdrawn).first { $0.id == source.id } : nil
        if isNamed, named == nil { _ = try await BackupArchive(storage: storage).manifest(of: source.id) }
        // A recovery has shown its user the revision up to which the log has no gap.
        if let choice = cluster.recoveredChoice {
            point = .revision(max(choice.revision ?? 0, try await sources.lastRevision(of: source, for: cluster)))
        } else {
            point = wanted
        }
        guard let owner = try await store.find(EtcdCluster.self, named: id.name, in: id.namespace) else { return }

        let records = try await store.list(EtcdBackup.self, in: id.namespace, labels: [EtcdCluster.label: id.name])
        search.recorded = RecordedHistory(
            of: owner, id.incarnation, in: source.storage, isCopy: !source.copy.isEmpty, among: records)
    }

    /// Whether finding the point reads the change log, which a pass must not wait for.
    var readsLog: Bool { if case .time = point { true } else { false } }

    /// The backup from which a time is restored, as far as the listing shows; nil if the record names it, or none fits.
    var likelyBackup: BackupManifest? {
        guard named == nil, case .time(let time) = point, let newest = search.newest(before: time) else { return nil }
        // `find` reports the error.
        return try? search.find(newest.content.revision, behind: newest).backup
    }

    /// The backup and the revision.
    ///
    /// - Throws: `RestoreFailure`, `ArchiveError`.
    func find() async throws -> StateSearch.Choice {
        do {
            return try await search.find(point, from: named, insists: cluster.isDrill)
        } catch let error as ArchiveError where error.code == .incomplete {
            throw RestoreFailure("NotRecoverable", "\(error)", .over)
        } catch let error as ArchiveError where error.code == .unsupportedForm {
            throw RestoreFailure(
                "VersionTooOld", "\(error.detail); create a new EtcdCluster with the version of that backup or newer",
                .over)
        } catch let error as ArchiveError
            where error.code == .contradiction && error.isOfLog
        {
            throw RestoreFailure.damagedLog(error)
        }
    }

    /// Notes that the bytes of a backup are bad, so that an older one and the log are used if they give the same state.
    ///
    /// - Throws: The error, if no other backup may be tried. A trial restore tests one backup.
    mutating func passBy(_ backup: BackupManifest, because error: ArchiveError) throws(ArchiveError) {
        guard !cluster.isDrill else { throw error }
        try search.reject(backup, because: error)
    }
}

extension RestoreFailure {
    static func damagedLog(_ error: ArchiveError) -> RestoreFailure {
        RestoreFailure("LogDamaged", "\(error); restore an earlier point in time into a new EtcdCluster", .over)
    }
}

extension RestoreSources {
    /// The keys of a backup; its change log, and other backups, may need those of other Secrets of the same cluster.
    func keys(of source: RestoreSource, for cluster: EtcdCluster) async throws -> BackupKeyring? {
        let (owner, namespace): (ClusterIncarnation, String) = (source.id.cluster, cluster.metadata.namespace)
        let own: BackupKeyring? = try await BackupKeys(store: store).keyring(source.encryption, in: namespace)
        guard cluster.spec.restore?.point != nil, owner.namespace == namespace,
            try await store.find(EtcdCluster.self, named: owner.name, in: namespace) != nil
        else { return own }
        return try await ClusterKeyring(store: store).all(of: owner.name, in: namespace, and: source.encryption)
    }

    /// The last revision that a backup and its log restore, without the segments that a check has found unusable.
    func lastRevision(of source: RestoreSource, for cluster: EtcdCluster) async throws -> Int64 {
        let map: RestoreMapStatus? = cluster.restoreMap(of: source.storage, incarnation: source.id.cluster.incarnation)
        return try await archives.archive(source.storage, with: access.secrets(of: cluster)).lastRevision(
            of: source.id, besides: map?.faults ?? [])
    }
}
