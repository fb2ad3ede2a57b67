import Admission
import Archive
import ControllerRuntime
import Model
import Plans
import Store
import System

/// Lists the storages of a cluster for what can be read without a key, and seals them on request.
struct SealingJob: Job {
    static let name: String = "sealing"

    /// A storage with objects of the cluster.
    private struct Place {
        let spec: BackupStorageSpec
        /// The backup that names it; nil if the cluster does.
        let backup: EtcdBackup?
    }

    let cluster: EtcdCluster
    let keeper: SealingKeeper
    @Box var origins: BackupOrigins

    var name: String { Self.name }
    private var store: RecordStore { keeper.access.store }

    @concurrent func run(_ handle: JobHandle<SealingResult>) async throws {
        let source: JobSource<EtcdCluster> = JobSource(record: cluster, keepsSecrets: true) {
            [$0.spec.backup?.encoded ?? .null, .string(SealingStage.request(of: $0)?.text ?? "")]
        }
        try await keeper.renewals.hold(source) { start in
            guard let policy = start.record.spec.backup, policy.encryption != nil else { throw CancellationError() }
            let request: SealingRequest? = SealingStage.request(of: start.record)
            while true {
                let storages: [Exposure] = try await visit(by: policy, for: request, handle.clock)
                let result: SealingResult = SealingResult(by: policy, answering: request, storages)
                handle.report(result)
                keeper.wakeups.wake(cluster)
                try await handle.clock.sleep(for: result.pause)
            }
        }
    }

    private func visit(by policy: BackupPolicy, for request: SealingRequest?, _ clock: any JobClock) async throws
        -> [Exposure]
    {
        // The status has the present incarnation.
        let cluster: EtcdCluster = try await store.get(
            EtcdCluster.self, named: cluster.metadata.name, in: cluster.metadata.namespace)
        let backups: [EtcdBackup] = try await backups()
        var places: [Place] = policy.storages.map { Place(spec: keeper.archives.resolved($0.storage), backup: nil) }
        for backup in backups.sorted(by: { $1.isOlder(than: $0) }) {
            guard let spec = backup.status.storage, !places.contains(where: { $0.spec.isSamePlace(as: spec) }) else {
                continue
            }
            places.append(Place(spec: spec, backup: backup))
        }
        var found: [Exposure] = []
        let keys: BackupKeyring? = try? await BackupKeys(store: store).keyring(
            policy.encryption, in: cluster.metadata.namespace)
        for place in places {
            var tally: SealingTally = SealingTally()
            var exposure: Exposure = Exposure(in: place.spec.place)
            do {
                let objects: ClusterObjects = try await open(place, of: cluster, with: backups)
                if let request {
                    try await FolderGuard(
                        of: cluster, cluster.backupIncarnation, in: place.spec, origins, keeper.archives
                    )
                    .require(.remove, in: objects.storage)
                    try await awaitRestores(of: cluster, clock)
                    tally = try await seal(objects, of: cluster, in: place.spec, by: policy, request, backups)
                }
                exposure = try await keeper.listings.run(place.spec.place) { try await objects.exposure(keys: keys) }
                if keys == nil { exposure.keyDoubt = "the Secret of spec.backup.encryption is missing or invalid" }
            } catch  where !Task.isCancelled {
                (exposure.doubt, exposure.isListed) = ("\(error)", false)
            }
            exposure.sealing = tally
            found.append(exposure)
        }
        return found
    }

    /// The records of the backups that have files.
    private func backups() async throws -> [EtcdBackup] {
        try await store.list(
            EtcdBackup.self, in: cluster.metadata.namespace, labels: [EtcdCluster.label: cluster.metadata.name]
        ).filter { $0.spec.clusterRef.name == cluster.metadata.name && !$0.status.clusterID.isEmpty }
    }

    private func open(_ place: Place, of cluster: EtcdCluster, with backups: [EtcdBackup]) async throws
        -> ClusterObjects
    {
        if let backup = place.backup { try await keeper.access.reach.require(backup) }
        try await keeper.access.reach.require(cluster)
        var owners: [String: String] = [cluster.status.incarnation: cluster.status.clusterID]
        for backup in backups { owners[backup.status.incarnation] = backup.status.clusterID }
        var objects: ClusterObjects = ClusterObjects(
            in: try await keeper.archives.storage(place.spec, with: keeper.access.secrets(of: cluster)),
            namespace: cluster.metadata.namespace, name: cluster.metadata.name, owners: owners)
        objects.foreign = Set(
            backups.filter { ![nil, cluster.spec.backup?.encryption].contains($0.spec.encryption) }.map(\.storedName))
        return objects
    }

    /// Waits until no restore reads objects that are about to get other names.
    private func awaitRestores(of cluster: EtcdCluster, _ clock: any JobClock) async throws {
        while true {
            let inUse: BackupsInUse = BackupsInUse(of: cluster, by: try await store.list(EtcdCluster.self))
            guard try await backups().contains(where: { inUse.contains($0.storedName, record: $0.metadata.name) })
            else {
                return
            }
            try await clock.sleep(for: .seconds(1))
        }
    }

    private func seal(
        _ objects: ClusterObjects, of cluster: EtcdCluster, in place: BackupStorageSpec, by policy: BackupPolicy,
        _ request: SealingRequest,
        _ backups: [EtcdBackup]
    ) async throws -> SealingTally {
        var refusal: SealingTally = SealingTally()
        do {
            guard
                let keys = try await BackupKeys(store: store).keyring(policy.encryption, in: cluster.metadata.namespace)
            else { return refusal }
            // The storage may have become append-only after a backup was made.
            if place.isAppendOnly || policy.storages.contains(where: { $1.isAppendOnly && $1.mayBe(place) }) {
                let exposure: Exposure = try await objects.exposure(keys: request.includesFormerKeys ? keys : nil)
                guard exposure.withFormerKey != nil || exposure.objects + exposure.versions > 0 else { return refusal }
                throw ArchiveError(
                    .locked, exposure.location, "the storage is append-only",
                    remedy: "let a lifecycle rule of the bucket delete the former objects")
            }
            var sealer: StorageSealer = StorageSealer(
                objects, keys: keys, former: try await formerKeys(of: cluster, backups))
            sealer.includesFormerKeys = request.includesFormerKeys
            sealer.scratch = keeper.archives.scratchDirectory
            sealer.trust = try await ClusterKeyring(store: store).trust(
                of: cluster.metadata.name, in: cluster.metadata.namespace)
            sealer.trust.allowsUnencrypted = request.allowsUnencrypted
            // The records in the store already show the key if another storage was sealed first.
            let unencryptedUntil: Timestamp? = ClusterKeyring.unencryptedUntil(by: backups)
            sealer.trust.unencryptedUntil = unencryptedUntil
            let earlier: [EtcdBackup] = backups.filter {
                !$0.status.keyID.isEmpty && $0.status.encryption != policy.encryption
            }
            sealer.ofFormerSecrets = Set(earlier.map(\.storedName))
            // A restore finds the keys through the record, which therefore names them first.
            sealer.willSeal = { manifest, getsKey in
                let record: EtcdBackup? = backups.first { $0.storedID == manifest.id }
                if let known = record?.status.sha256, !known.isEmpty, known != manifest.file.sha256 {
                    throw ArchiveError(.contradiction, manifest.id.description, "its record has another SHA-256")
                }
                let isOfKnownTime: Bool = unencryptedUntil.map { manifest.finished.wholeSeconds <= $0 } ?? false
                if record == nil, manifest.stored.encryption == nil, !isOfKnownTime, !request.allowsUnencrypted {
                    throw ArchiveError(
                        .contradiction, manifest.id.description, "no record shows that it was stored without a key",
                        remedy: "if it is a backup of this cluster, seal with --\(StorageTrust.option)")
                }
                try await change(record) { if getsKey, $0.keyID.isEmpty { $0.encryption = policy.encryption } }
            }
            sealer.didSeal = { manifest in
                let record: EtcdBackup? = backups.first {
                    $0.storedID == manifest.id && $0.status.storage?.isSamePlace(as: place) ?? false
                }
                try await change(record) {
                    $0.encryption = record?.spec.encryption ?? policy.encryption
                    $0.noteSealing(key: manifest.stored.encryption?.keyID ?? "", size: manifest.stored.size)
                }
            }
            return try await keeper.archives.rewriting(cluster, in: place) { try await sealer.run() }
        } catch  where !Task.isCancelled {
            refusal.leave(0, because: "\(error)")
            return refusal
        }
    }

    /// The keys of the other Secrets that backups and copies name; an object that needs a missing one reports that.
    private func formerKeys(of cluster: EtcdCluster, _ backups: [EtcdBackup]) async throws -> [BackupKeyring] {
        let names: Set<String> = Set(
            backups.compactMap(\.status.encryption?.secretRef.name) + cluster.backupCopies.flatMap(\.keySecrets))
        var found: [BackupKeyring] = []
        for name in names.sorted() where name != cluster.spec.backup?.encryption?.secretRef.name {
            let secret: Secret? = try await store.find(Secret.self, named: name, in: cluster.metadata.namespace)
            if let secret, let keys = try? BackupKeyring(secret) { found.append(keys) }
        }
        return found
    }

    /// Changes the status of a backup, whose own passes leave its form alone once it has succeeded.
    private func change(_ backup: EtcdBackup?, _ edit: (inout EtcdBackupStatus) -> Void) async throws {
        guard let metadata = backup?.metadata else { return }
        while var record = try await store.find(EtcdBackup.self, named: metadata.name, in: metadata.namespace),
            record.metadata.uid == metadata.uid
        {
            let before: EtcdBackupStatus = record.status
            edit(&record.status)
            guard record.status != before else { return }
            do throws(StoreError) {
                _ = try await store.updateStatus(record)
                return
            } catch {
                guard case .conflict = error else { throw error }
            }
        }
    }
}

extension EtcdBackupStatus {
    /// Takes the key and the size that the stored object has now.
    fileprivate mutating func noteSealing(key: String, size: Int64) {
        guard key != keyID else { return }
        (keyID, storedSize) = (key, ByteCount(size))
        message = message.replacing(/, encrypted with key "[^"]*"/, with: "") + ", encrypted with key \"\(key)\""
    }
}
