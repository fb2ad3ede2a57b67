package import Archive
package import Etcd
import Kubernetes
public import Model
import Hosts
package import Past
import Plans
import Store

/// Reads the past of clusters for people: finds the storage and the keys in the records, and asks `PastReader`.
///
/// The cluster need not answer. Callers check the rights.
public final class PastKeys: Sendable {
    /// How the controller reaches what a record names.
    package struct Access: Sendable {
        /// Opens a storage for a cluster, or for a backup if one is given, after checking the reach of this record.
        package let storage: @Sendable (BackupStorageSpec, EtcdCluster, EtcdBackup?) async throws -> any BackupStorage
        /// Reads the keys of a Secret in a namespace.
        package let keyring: @Sendable (BackupEncryption?, String) async throws -> BackupKeyring?
        /// Reads the keys of all Secrets that a cluster has used, and what they must prove, by its name and namespace.
        package var trust: @Sendable (String, String) async throws -> StorageTrust = { _, _ in StorageTrust(keys: nil) }

        package init(
            storage:
                @escaping @Sendable (BackupStorageSpec, EtcdCluster, EtcdBackup?) async throws -> any BackupStorage,
            keyring: @escaping @Sendable (BackupEncryption?, String) async throws -> BackupKeyring?
        ) {
            (self.storage, self.keyring) = (storage, keyring)
        }
    }

    private let store: RecordStore
    private let access: Access
    private let reader: PastReader
    private let revision: @Sendable (EtcdCluster) async -> Int64?

    /// Creates the service; `revision` asks a cluster for its present revision.
    init(
        store: RecordStore, access: Access, scratch: String, revision: @escaping @Sendable (EtcdCluster) async -> Int64?
    ) {
        (self.store, self.access, self.revision) = (store, access, revision)
        reader = PastReader(scratch: PastReader.Scratch(in: scratch) { try Self.requireRoom(for: $0, in: scratch) })
    }

    /// Reads a page of the keys that changed between two points.
    public func changes(_ query: ChangeQuery) async throws(KeyReadingError) -> StoredChanges {
        var selection = KubernetesSelection()
        selection.namespaces = query.kubernetesNamespace.map { [$0] } ?? []
        selection.kinds = query.kind.map { [$0] } ?? []
        let isWanted: @Sendable ([UInt8]) -> Bool = { [selection] in selection.contains($0) }
        return try await reading(query.keys.cluster, in: query.keys.namespace, at: query.since) {
            try await reader.changes(query, in: $0, where: selection.isGiven ? isWanted : nil)
        }
    }

    /// Reads all wanted keys of some ranges at a point, unless they have more than `limit` bytes with their values.
    package func content(
        of ranges: [KeyRange], cluster: String, in namespace: String, at point: PastPoint, limit: Int = 64 << 20,
        where isWanted: @escaping @Sendable ([UInt8]) -> Bool = { _ in true },
        keeping: @escaping @Sendable (KeyValue) -> KeyValue? = { $0 }
    ) async throws(KeyReadingError) -> PastContent {
        try await reading(cluster, in: namespace, at: point) {
            try await reader.content(of: ranges, at: point, in: $0, limit: limit, where: isWanted, keeping: keeping)
        }
    }

    func page(_ query: KeyQuery, at point: PastPoint) async throws(KeyReadingError) -> KeyPage {
        try await reading(query.cluster, in: query.namespace, at: point) {
            try await reader.page(query, at: point, in: $0)
        }
    }

    func value(_ query: KeyQuery, at point: PastPoint) async throws(KeyReadingError) -> StoredKey {
        try await reading(query.cluster, in: query.namespace, at: point) {
            try await reader.value(query, at: point, in: $0)
        }
    }

    /// Continues the answer of the cluster in the log; without backups, it stays as it is.
    func history(
        _ query: KeyQuery, continuing live: Result<StoredKey, KeyReadingError>
    ) async throws(KeyReadingError) -> StoredKey {
        var failure: KeyReadingError?
        do {
            let cluster = try await store.find(EtcdCluster.self, named: query.cluster, in: query.namespace)
            if try await hasPast(query, cluster) {
                // The cluster now uses the revisions of the log for other changes.
                let apart = cluster?.history?.wentBack ?? false ? "the cluster went back to an older state" : nil
                if let apart, case .success = live { throw KeyReadingError(.compacted, apart) }
                var answer = try await reading(query.cluster, in: query.namespace, at: PastPoint()) {
                    try await reader.history(query, continuing: try? live.get(), in: $0)
                }
                if let apart { answer.source?.warnings.append("\(apart) after these versions") }
                if case .failure(let error) = live, error.reason == .unavailable {
                    answer.source?.warnings.append("the latest changes may be missing: \(error.message)")
                }
                return answer
            }
        } catch {
            failure = Self.failure(error, of: query.cluster)
        }
        switch (live, failure) {
        case (.success(var answer), let failure?):
            let reason = "the change log cannot be read: \(failure.message)"
            answer.historyEnd += (answer.historyEnd.isEmpty ? "" : "; ") + reason
            return answer
        case (.failure(let error), let failure?) where error.reason == .unavailable:
            throw KeyReadingError(.unavailable, "\(error.message); \(failure.message)")
        case (.failure, let failure?): throw failure
        case (_, nil): return try live.get()
        }
    }

    // MARK: Records

    private func hasPast(_ query: KeyQuery, _ cluster: EtcdCluster?) async throws -> Bool {
        if cluster?.backupCopies.isEmpty == false { return true }
        return try await findPlace(of: query.cluster, in: query.namespace, at: PastPoint()) != nil
    }

    /// Reads in the first storage; if that fails or lacks the point, in the copies.
    private func reading<Answer>(
        _ name: String, in namespace: String, at point: PastPoint, _ read: (PastPlace) async throws -> Answer
    ) async throws(KeyReadingError) -> Answer {
        do {
            let copies = CopyFallback(of: try await store.find(EtcdCluster.self, named: name, in: namespace)) {
                try await self.place(of: name, in: namespace, at: point, copy: $0).storage
            }
            return try await copies.read(isFinal: Self.isFinal) { copy in
                guard let copy else { return try await readingOriginals(name, in: namespace, at: point, read) }
                return try await read(try await place(of: name, in: namespace, at: point, copy: copy))
            }
        } catch {
            throw Self.failure(error, of: name)
        }
    }

    /// Whether every storage would give this error.
    private static func isFinal(_ error: any Error) -> Bool {
        guard let error = error as? KeyReadingError else { return false }
        return error.isKeyAbsent || [.invalid, .busy].contains(error.reason)
    }

    /// Reads in the present storage; if that lacks the point, in the storage of the last backup before the point.
    private func readingOriginals<Answer>(
        _ cluster: String, in namespace: String, at point: PastPoint, _ read: (PastPlace) async throws -> Answer
    ) async throws -> Answer {
        let present = try await place(of: cluster, in: namespace, at: point)
        do {
            return try await read(present)
        } catch let error as KeyReadingError where [.notFound, .compacted].contains(error.reason) {
            let backups = try await store.list(EtcdBackup.self, in: namespace).filter {
                $0.spec.clusterRef.name == cluster && $0.status.incarnation == present.cluster.incarnation
            }
            // The storage of the change log has just been tried.
            if let base = PastStorage.formerBase(of: point, among: backups, logIn: nil),
                let former = try await place(of: base, besides: present)
            {
                return try await read(former)
            }
            // A backup on request, or the last one before a very recent move, may have the point. If it lacks the
            // point too, the answer of the present storage stands.
            guard let base = PastStorage.base(of: point, among: backups),
                let other = try? await place(of: base, besides: present), let answer = try? await read(other)
            else { throw error }
            return answer
        }
    }

    /// The place of a backup; nil if that is the present place.
    private func place(of backup: EtcdBackup, besides present: PastPlace) async throws -> PastPlace? {
        let (id, point) = (present.cluster, PastPoint(backup: backup.metadata.name))
        guard var former = try await findPlace(of: id.name, in: id.namespace, at: point),
            former.storage.location != present.storage.location
        else { return nil }
        // No recorder writes there any more.
        former.patience = .zero
        return former
    }

    /// The storage, the incarnation and the keys in which a point of a cluster is looked for.
    ///
    /// - Throws: `KeyReadingError`, and the errors of the store and of the access.
    private func place(of cluster: String, in namespace: String, at point: PastPoint, copy: BackupCopyStatus? = nil)
        async throws -> PastPlace
    {
        if let place = try await findPlace(of: cluster, in: namespace, at: point, copy: copy) { return place }
        throw KeyReadingError(
            .notFound, "EtcdCluster \"\(cluster)\" has no backups, so its past is not stored; set spec.backup")
    }

    private func findPlace(of name: String, in namespace: String, at point: PastPoint, copy: BackupCopyStatus? = nil)
        async throws -> PastPlace?
    {
        // The right to read this cluster must not give the backups of another one.
        let backups = try await store.list(EtcdBackup.self, in: namespace).filter { $0.spec.clusterRef.name == name }
        let named = backups.first { $0.metadata.name == point.backup }
        let readable: [BackupPhase] = copy == nil ? [.succeeded] : [.succeeded, .lost]
        if let named, !readable.contains(named.status.phase) {
            let reason = named.status.message.isEmpty ? "" : ": \(named.status.message)"
            throw KeyReadingError(
                .notFound, "EtcdBackup \"\(named.metadata.name)\" is \(named.status.phase.rawValue)\(reason)")
        }
        // The record of a backup is enough to read it after its cluster was deleted.
        let record = try await store.find(EtcdCluster.self, named: name, in: namespace)
        guard let cluster = record ?? named.map({ _ in EtcdCluster() }) else {
            throw KeyReadingError(.notFound, "\(EtcdCluster.kind.qualifiedPlural) \"\(name)\" not found")
        }
        let good = backups.filter { readable.contains($0.status.phase) }.sorted { $0.storedName > $1.storedName }
        let policy = cluster.spec.backup
        let owner = copy != nil ? nil : named ?? (policy == nil ? good.first : nil)
        let incarnation = named?.status.incarnation ?? point.incarnation ?? cluster.acceptedIncarnation
        guard let spec = copy?.storage ?? owner?.status.storage ?? policy?.storage, !incarnation.isEmpty else {
            return nil
        }
        let encryption =
            policy?.encryption ?? named?.status.encryption ?? good.lazy.compactMap(\.status.encryption).first
        // A backup that names other keys, or none, is readable without these.
        let isNeeded = policy?.encryption != nil && named == nil
        let keys =
            isNeeded
            ? try await access.keyring(encryption, namespace) : try? await access.keyring(encryption, namespace)
        var place = PastPlace(
            ClusterIncarnation(namespace: namespace, name: name, incarnation: incarnation),
            in: try await access.storage(spec, cluster, owner), keys: keys)
        (place.copy, place.hasAlternative) = (copy?.name, policy?.copies.isEmpty == false)
        place.trust = try await access.trust(name, namespace)
        place.trust.keys = place.trust.keys ?? keys
        place.record = record?.metadata.uid
        // A record whose first and only cluster still serves is not older than a choice.
        let mayBeOld: Bool =
            cluster.hasChangedCluster || cluster.spec.provider == .imported && !cluster.status.phase.isWhole
        place.isImplied = mayBeOld && point.backup == nil && point.incarnation == nil
        // The records have the storage with its defaults.
        let stored: BackupStorageSpec = copy?.storage ?? owner?.status.storage ?? cluster.restoreMap?.storage ?? spec
        place.recorded = RecordedHistory(of: cluster, incarnation, in: stored, isCopy: copy != nil, among: backups)
        for backup in good { place.recordNames[backup.storedName] = backup.metadata.name }
        place.keysOfBackup = { [access] stored in
            try await access.keyring(good.first { $0.storedName == stored }?.status.encryption, namespace)
        }
        guard record != nil, incarnation == cluster.acceptedIncarnation else { return place }
        guard incarnation == cluster.backupIncarnation else { return place }
        place.presentRevision = { [revision] in await revision(cluster) }
        if copy == nil, let interval = policy?.log?.interval, policy?.suspend == false {
            place.patience = min(interval + .seconds(5), .seconds(15))
        }
        return place
    }

    /// Members and the store can be on the same disk, so a copy never takes its last space.
    private static func requireRoom(for size: Int, in directory: String) throws {
        let space = try FileSystemSpace.at(directory)
        let needed = size + min(space.total / 20, 1 << 30)
        guard space.available < needed else { return }
        throw KeyReadingError(
            .unavailable,
            "reading the backup needs \(ByteCount(Int64(needed)).rounded) of free space in \(directory), which has "
                + "\(ByteCount(Int64(space.available)).rounded); free space there")
    }

    private static func failure(_ error: any Error, of cluster: String) -> KeyReadingError {
        let name = "EtcdCluster \"\(cluster)\""
        switch error {
        case let all as CopyFallback.Failure:
            let first = failure(all.first, of: cluster)
            return KeyReadingError(first.reason, first.message + all.notes)
        case let error as KeyReadingError:
            let isNamed = error.message.contains("\"\(cluster)\"")
            return isNamed ? error : KeyReadingError(error.reason, "\(name): \(error.message)")
        case let error as ArchiveError:
            let reason: KeyReadingError.Reason = error.code == .invalidName ? .invalid : .unavailable
            return KeyReadingError(reason, "\(name): \(error.subject): \(error.detail); \(error.remedy)")
        default: return KeyReadingError(.unavailable, "\(name): \(error)")
        }
    }
}
