package import Archive
package import Model
package import Past
import Plans
package import Store

/// Finds in the records where the past of a cluster is stored, for readers of keys and of whole states.
package struct PastPlaces: Sendable {
    /// Opens a storage for a cluster, or for a backup if one is given, after checking the reach of this record.
    package typealias Opener = @Sendable (BackupStorageSpec, EtcdCluster, EtcdBackup?) async throws -> any BackupStorage

    /// Reads the keys of all Secrets that a cluster has used, by its name, its namespace, and the preferred Secret.
    package var trust: @Sendable (String, String, BackupEncryption?) async throws -> StorageTrust = { _, _, _ in
        StorageTrust(keys: nil)
    }
    /// Asks a cluster for its present revision.
    var revision: @Sendable (EtcdCluster) async -> Int64? = { _ in nil }
    package let store: RecordStore
    private let defaultDirectory: String
    private let open: Opener

    package init(store: RecordStore, defaultDirectory: String, open: @escaping Opener) {
        self.store = store
        self.defaultDirectory = defaultDirectory
        self.open = open
    }

    /// Reads in the present storage; if that lacks the point, in a former one; and if that fails too, in the copies.
    ///
    /// - Throws: `KeyReadingError`, `CopyFallback.Failure`, and the errors of `body`, of the store and of the access.
    package func read<Answer>(
        _ name: String, in namespace: String, at point: PastPoint,
        _ body: (PastPlace, CopyFallback) async throws -> Answer
    ) async throws -> Answer {
        let cluster: EtcdCluster? = try await store.find(EtcdCluster.self, named: name, in: namespace)
        let copies: CopyFallback = CopyFallback(of: cluster) {
            try await place(of: name, in: namespace, at: point, copy: $0).reader.storage
        }
        return try await copies.read(isFinal: Self.isFinal) { copy in
            do {
                return try await body(try await place(of: name, in: namespace, at: point, copy: copy), copies)
            } catch  where copy == nil && !Self.isFinal(error) && (error as? ArchiveError)?.needsIncarnation != true {
                func read(in backup: EtcdBackup) async throws -> Answer {
                    var former = try await place(of: name, in: namespace, at: point, storedLike: backup)
                    // No recorder writes there any more.
                    former.patience = .zero
                    return try await body(former, copies)
                }
                let others = try await others(than: cluster ?? EtcdCluster(), at: point)
                if let former = others.former { return try await read(in: former) }
                // If the backup on request lacks the point too, the answer of the present storage stands.
                guard let requested = others.requested, let answer = try? await read(in: requested) else { throw error }
                return answer
            }
        }
    }

    /// The backups that may have a point outside the present storage: one of a former policy, and one on request.
    private func others(than cluster: EtcdCluster, at point: PastPoint) async throws
        -> (former: EtcdBackup?, requested: EtcdBackup?)
    {
        let good: [EtcdBackup] = try await backups(of: cluster.metadata.name, in: cluster.metadata.namespace)
            .filter { $0.status.phase == .succeeded }
        let present = cluster.spec.backup?.storage.resolved(in: defaultDirectory) ?? good.first?.status.storage
        func isElsewhere(_ backup: EtcdBackup?) -> Bool {
            present.flatMap { backup?.status.storage?.isSamePlace(as: $0) } == false
        }
        let own: [EtcdBackup] = good.filter {
            $0.status.incarnation == point.incarnation ?? cluster.acceptedIncarnation
        }
        // The policy can name a storage that has no backup yet.
        let former =
            PastStorage.formerBase(of: point, among: own, logIn: nil)
            ?? (good.allSatisfy(isElsewhere) ? good.first : nil)
        let requested: EtcdBackup? = PastStorage.base(of: point, among: own)
        return (isElsewhere(former) ? former : nil, isElsewhere(requested) ? requested : nil)
    }

    /// Whether every storage would give this error.
    private static func isFinal(_ error: any Error) -> Bool {
        guard let error = error as? KeyReadingError else { return false }
        return error.isKeyAbsent || [.invalid, .busy].contains(error.reason)
    }

    /// The backups of a cluster, newest first; the right to read it must not give those of another one.
    private func backups(of name: String, in namespace: String) async throws -> [EtcdBackup] {
        try await store.list(EtcdBackup.self, in: namespace).filter { $0.spec.clusterRef.name == name }
            .sorted { $0.storedName > $1.storedName }
    }

    /// The storage, the incarnation and the keys in which a point of a cluster is looked for.
    ///
    /// - Throws: `KeyReadingError` with the reason `notFound` if the records name no storage.
    func place(
        of name: String, in namespace: String, at point: PastPoint, copy: BackupCopyStatus? = nil,
        storedLike other: EtcdBackup? = nil
    ) async throws -> PastPlace {
        let backups: [EtcdBackup] = try await backups(of: name, in: namespace)
        let readable: [BackupPhase] = copy == nil ? [.succeeded] : [.succeeded, .lost]
        let good: [EtcdBackup] = backups.filter { readable.contains($0.status.phase) }
        let named: EtcdBackup? = good.first { [$0.metadata.name, $0.storedName].contains(point.backup) }
        // The record of a backup is enough to read it after its cluster was deleted.
        let record: EtcdCluster? = try await store.find(EtcdCluster.self, named: name, in: namespace)
        guard let cluster = record ?? named.map({ _ in EtcdCluster() }) else {
            throw KeyReadingError(.notFound, "\(EtcdCluster.kind.qualifiedPlural) \"\(name)\" not found")
        }
        let withoutBackups: KeyReadingError = KeyReadingError(
            .notFound, "EtcdCluster \"\(name)\" has no backups, so its past is not stored; set spec.backup")
        let policy: BackupPolicy? = cluster.spec.backup
        let scheduled: BackupStorageSpec? = policy?.storage.resolved(in: defaultDirectory)
        var owner: EtcdBackup? = copy != nil ? nil : named ?? other ?? (policy == nil ? good.first : nil)
        if owner?.status.storage == scheduled { owner = nil }
        guard let spec = copy?.storage.resolved(in: defaultDirectory) ?? owner?.status.storage ?? scheduled else {
            throw withoutBackups
        }
        let incarnation: String = named?.status.incarnation ?? point.incarnation ?? cluster.acceptedIncarnation
        var place: PastPlace = PastPlace(
            ClusterIncarnation(namespace: namespace, name: name, incarnation: incarnation),
            in: try await open(spec, cluster, owner), trust: try await trust(name, namespace, named?.status.encryption))
        place.reader.catalog.copy = copy?.name
        place.reader.catalog.consult(cluster, backups, about: spec)
        if incarnation.isEmpty { place.refusal = withoutBackups }
        if named == nil, let status = backups.first(where: { $0.metadata.name == point.backup })?.status {
            let reason: String = status.message.isEmpty ? "" : ": \(status.message)"
            place.refusal = KeyReadingError(
                .notFound, "EtcdBackup \"\(point.backup ?? "")\" is \(status.phase.rawValue)\(reason)")
        }
        place.hasAlternative = policy?.copies.isEmpty == false
        // A record whose first and only cluster still serves is not older than a choice.
        let mayBeOld: Bool =
            cluster.hasChangedCluster || cluster.spec.provider == .imported && !cluster.status.phase.isWhole
        place.isImplied = mayBeOld && point.backup == nil && point.incarnation == nil
        for backup in good { place.recordNames[backup.storedName] = backup.metadata.name }
        place.keysOfBackup = { [trust] stored in
            try await trust(name, namespace, good.first { $0.storedName == stored }?.status.encryption).keys
        }
        guard record != nil, incarnation == cluster.acceptedIncarnation else { return place }
        guard incarnation == cluster.backupIncarnation else { return place }
        place.presentRevision = { [revision] in await revision(cluster) }
        if copy == nil, let interval = policy?.log?.interval, policy?.suspend == false {
            place.patience = min(interval + .seconds(5), .seconds(15))
        }
        return place
    }
}
