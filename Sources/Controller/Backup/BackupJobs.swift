import Archive
import ControllerRuntime
import Etcd
import Model
import Plans
import Store
import System

/// Streams a snapshot of a cluster into its storage.
struct BackupTransfer: Job {
    /// The opened storage of a backup.
    struct Destination: Sendable {
        let cluster: EtcdCluster
        let place: String
        let archive: BackupArchive
        let pipeline: BackupPipeline
        let encryption: BackupEncryption?
        let folder: FolderGuard
    }

    /// Collects what a cluster passes on to a restore, with the client and the URL of a member.
    typealias Settings = @Sendable (EtcdCluster, EtcdClient, String) async throws -> Value?

    static let name: String = "backup"

    let id: BackupID
    let to: Destination
    let origins: BackupOrigins
    let settings: Settings
    let choices: ChoiceKeeper
    /// The ID of the member that must send the snapshot; nil leaves the choice open.
    var member: String?
    /// Makes scheduled snapshots hurry while this backup waits for its place on the board; nil for a routine backup.
    var haste: SnapshotRegister.Turn?

    var name: String { Self.name }
    var resource: String { to.place }

    @concurrent func run(_ handle: JobHandle<TransferProgress>) async throws -> StoredBackup {
        haste?.end()
        let manifest: BackupManifest
        do {
            // An earlier run of the controller may have finished the backup.
            manifest = try await to.archive.confirm(id)
        } catch let error as ArchiveError where error.code == .notFound {
            manifest = try await make(handle)
        }
        // An earlier attempt may have left data without a manifest, which no listing shows. If this removal fails, the
        // next backup removes it.
        _ = try? await to.archive.removeLeftovers(of: id.cluster)
        var figures: StoredBackup = manifest.figures
        // If the storage does not answer, the next check of the backup reads the lock.
        figures.lockedUntil = try? await to.archive.presence(of: id).protection.lockedUntil
        return figures
    }

    private func make(_ handle: JobHandle<TransferProgress>) async throws -> BackupManifest {
        if id.cluster.incarnation == to.cluster.acceptedIncarnation, !to.cluster.status.doubtedMembers.isEmpty {
            try await to.folder.require(.backUp, in: to.archive.storage)
            // A backup matters more; the check of the storage tries again, and reports a failure.
            _ = try? await origins.withdraw(id.cluster, of: to.cluster, in: to.archive.storage)
        }
        var archive: BackupArchive = to.archive
        if to.encryption != nil {
            // The manifest lists the marks that count, and earlier backups may have the keys of other Secrets.
            archive.trust = try await ClusterKeyring(store: origins.store).trust(
                of: id.cluster.name, in: id.cluster.namespace, and: to.encryption)
        }
        // Later revisions that are stored before the snapshot is taken belong to data that was replaced.
        let stored = try await archive.precedents(of: id.cluster, hint: to.cluster.status.backup?.revision ?? 0)
        let standing: FolderStanding? = try await to.folder.require(.backUp, in: to.archive.storage, stored.folder)
        try await choices.keep(of: to.cluster, in: to.archive.storage, encryption: to.encryption)
        let origin = try await origins.find(
            for: to.cluster, incarnation: to.cluster.status.incarnation, forSnapshot: true, wanted: member)
        try origins.requireHistory(of: id.cluster.incarnation, at: origin, to.cluster)
        try await requireContinuation(of: stored.segments, in: archive, at: origin)
        var description = origin.description
        description.stored = stored.revisions
        description.marks = stored.marks
        description.stamp = standing?.stamp
        description.isFirst = standing?.state == .empty(isClaimed: false)
        if case .empty? = standing?.state { description.foundNoBackup = true }
        description.witness = origins.comparer(of: to.cluster, origin.description)
        description.settings = try await settings(to.cluster, origin.client, description.endpoint)
        if let policy = to.cluster.spec.backup, let name = policy.nodeFiles?.secretRef.name {
            let secret: Secret? = try await origins.store.find(Secret.self, named: name, in: id.cluster.namespace)
            description.nodeFiles = NodeFileSupply(secret, named: name, hasOtherKey: to.encryption != policy.encryption)
        }
        return try await to.pipeline.run(
            id, from: description,
            DeferredSnapshot(of: origin.client.reading(as: haste == nil ? .scheduled : .awaited)),
            progress: {
                handle.report(TransferProgress(phase: $0.phase.rawValue, received: $0.received, expected: $0.expected))
            })
    }

    /// Rejects a backup of another history, which would become the latest one before the change log has noticed it.
    private func requireContinuation(of segments: SegmentIndex, in archive: BackupArchive, at origin: BackupOrigin)
        async throws
    {
        guard let log = to.cluster.status.backup?.log, let known = log.revision, log.gapTime == nil,
            log.incarnation == id.cluster.incarnation, log.storage?.place == to.place,
            to.cluster.status.doubtedMembers.isEmpty
        else { return }
        let end: Int64 = max(known, segments.end ?? known)
        var tail: StoredTail? = await StoredTail.ofLog(
            ChangeLog(of: id.cluster, in: archive.storage, keys: archive.trust.keys), at: end, among: segments)
        if tail == nil, origin.history?.highestRevision ?? 0 > end {
            tail = await StoredTail.ofBackup(upTo: end, of: id.cluster, in: archive)
        }
        // Most backups need only their own member; a single one with a wrong value is no other history.
        guard let tail, (try? await tail.require(at: EtcdEndpoints(origin.client, []), of: id.cluster)) == nil
        else { return }
        try await tail.require(
            at: try await origins.members(of: to.cluster, incarnation: to.cluster.status.incarnation).endpoints,
            of: id.cluster)
    }
}

/// Looks for a backup in its storage.
struct BackupLookup: Job {
    static let name: String = "presence"

    let id: BackupID
    let storage: BackupStorageSpec
    let encryption: BackupEncryption?
    let request: String?
    /// The turns of complete verifications; nil if only the manifest and the sizes are read.
    let turns: Limiter?
    let archives: BackupArchives
    let secrets: RecordSecrets
    let keys: BackupKeys

    var name: String { Self.name }
    /// Complete verifications must not stop the other checks.
    var resource: String { turns == nil ? "" : "complete verification" }

    @concurrent func run(_ handle: JobHandle<Never>) async throws -> BackupPresence.Found {
        let archive = try await archives.archive(
            storage, with: secrets, keys: try await keys.keyring(encryption, in: id.cluster.namespace))
        if let turns { _ = try await turns.run { try await archive.verify(id) } }
        let (manifest, protection): (BackupManifest, ObjectProtection) = try await archive.presence(of: id)
        try await archive.nodeFiles(of: manifest).verify()
        var found: BackupPresence.Found = BackupPresence.Found(sha256: manifest.file.sha256, request: request)
        if turns != nil { found.caveats = try await archive.caveats(about: manifest) }
        (found.lockedUntil, found.isHidden) = (protection.lockedUntil, protection.isHidden)
        return found
    }
}

/// Removes the stored files of a backup.
struct BackupRemoval: Job {
    static let name: String = "removal"

    let id: BackupID
    let clusterID: String
    let storage: BackupStorageSpec
    let endsLog: Bool
    let archives: BackupArchives
    let secrets: RecordSecrets

    var name: String { Self.name }
    /// A storage that refuses deletions gets one more such job with each backup.
    var retries: Backoff { Backoff(first: .seconds(5), cap: .seconds(6 * 3600)) }

    @concurrent func run(_ handle: JobHandle<Never>) async throws -> RetentionListing {
        // A log that continues needs the claim.
        try await archives.archive(storage, with: secrets).delete(
            id, of: clusterID.isEmpty ? nil : clusterID, endsLog: endsLog, keepsClaim: !endsLog)
        return RetentionListing()
    }
}

/// Lists the backups of a cluster that retention may remove.
struct RetentionSurvey: Job {
    static let name: String = "retention"

    let incarnation: ClusterIncarnation
    let clusterID: String
    let present: BackupStorageSpec
    let former: [BackupStorageSpec]
    let names: Set<String>
    let policy: RetentionPolicy
    let inUse: BackupsInUse
    let archives: BackupArchives
    let secrets: RecordSecrets
    /// The ends of the locks that the records show, by the stored name.
    var locks: [String: Timestamp] = [:]
    /// The records of backups can be those of another cluster, which had the same name and ID.
    var folder: FolderGuard?

    var name: String { Self.name }
    var retries: Backoff { .chores }

    @concurrent func run(_ handle: JobHandle<Never>) async throws -> RetentionListing {
        var found: RetentionListing = try await listing()
        found.time = handle.clock.now
        return found
    }

    /// Lists the backups in the present storage and in the former ones.
    @concurrent func listing() async throws -> RetentionListing {
        let archive = try await archives.archive(present, with: secrets)
        try await archive.requireOwnership(of: incarnation, by: clusterID)
        try await folder?.require(.backUp, in: archive.storage)
        var all = [archive]
        for place in former {
            // Its credentials may be gone; then its backups stay.
            if let archive = try? await archives.archive(place, with: secrets) { all.append(archive) }
        }
        var result = try await Self.list(at: incarnation, in: all, named: names, by: policy, locks: locks)
        result.isPartial = result.isPartial || all.count <= former.count
        while let name = result.survivor(by: policy, besides: inUse, at: .now) {
            if result.proven.contains(name) { return result }
            if try await isSound(name, in: all) { return result }
            result.reject(name)
        }
        result.isUnproven = true
        return result
    }

    /// Whether a backup has the right bytes in the first archive that has it.
    private func isSound(_ name: String, in archives: [BackupArchive]) async throws -> Bool {
        for archive in archives {
            do {
                try await archive.verifyStoredBytes(of: BackupID(cluster: incarnation, name: name))
                return true
            } catch let error as ArchiveError where [.notFound, .contradiction].contains(error.code) {
                if error.code == .contradiction { break }
            }
        }
        return false
    }

    /// Lists the stored backups, and which of those beyond retention are locked.
    ///
    /// After a change of the storage, the backups of a cluster are in several archives, the present one first.
    static func list(
        at incarnation: ClusterIncarnation, in archives: [BackupArchive], named names: Set<String>,
        by policy: RetentionPolicy, locks: [String: Timestamp] = [:]
    ) async throws -> RetentionListing {
        var result = RetentionListing()
        var places: [String: BackupArchive] = [:]
        for (index, archive) in archives.enumerated() {
            do {
                let listing: BackupListing = try await archive.backupsAlone(of: incarnation)
                if index == 0 { result.proven = archive.proven(in: listing) }
                // Two settings can name the same place, and a backup must not count twice.
                for manifest in listing.backups
                where names.contains(manifest.name) && places[manifest.name] == nil {
                    result.stored.append(manifest.figures)
                    places[manifest.name] = archive
                }
            } catch  where index > 0 && !(error is CancellationError) {
                // A former storage that does not answer any more must not stop the retention in the present one.
                result.isPartial = true
            }
        }
        result.stored.sort { $1.isOlder(than: $0) }
        for name in RetentionPlan(of: result.stored, policy: policy).removed.map(\.name) {
            // A week of locks holds a hundred backups beyond retention.
            if let end = locks[name], end > .now {
                result.kept[name] = end
            } else {
                result.kept[name] = try await places[name]?.keptUntil(BackupID(cluster: incarnation, name: name))
            }
        }
        return result
    }
}

extension BackupManifest {
    var figures: StoredBackup {
        var backup = StoredBackup()
        (backup.name, backup.startTime, backup.finishTime, backup.doubt) = (name, started, finished, doubt)
        (backup.clusterID, backup.member, backup.etcdVersion) = (cluster.id, member.name, etcdVersion)
        (backup.heldRevision, backup.compactRevision) = (content.revision, content.compactRevision)
        (backup.keys, backup.leases, backup.hashKV) = (content.liveKeys, content.leases, content.hashKV)
        (backup.sha256, backup.size, backup.storedSize) = (file.sha256, file.size, stored.size)
        (backup.isCompressed, backup.keyID) = (stored.compression != .none, stored.encryption?.keyID)
        (backup.nodeFiles, backup.isWithdrawn) = (nodeFileNote?.condition, isWithdrawn)
        return backup
    }
}
