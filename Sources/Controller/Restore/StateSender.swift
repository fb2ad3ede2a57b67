import Admission
import Archive
package import Model
import Plans
import Store
import Threads

/// Sends a state of a cluster from its backups to a client, which writes the data directory of a member from it.
///
/// The controller decrypts the bytes on their way, so its keys and the credentials of the storage stay here, and it
/// writes no plain copy to its disk.
package struct StateSender: Sendable {
    let store: RecordStore
    let access: ClusterAccess
    let reach: ReachControl
    let archives: BackupArchives

    /// Opens the storage of a cluster, and returns the function that writes the frames of the state.
    package func open(
        _ query: KeyQuery, isPlanOnly: Bool
    ) async throws(KeyReadingError) -> @Sendable (@Sendable ([UInt8]) async throws -> Void) async -> Void {
        let point = query.past ?? PastPoint()
        let feed: StatePart.Feed
        do {
            feed = try await self.feed(of: query, at: point, isPlanOnly: isPlanOnly)
        } catch {
            throw error as? KeyReadingError
                ?? KeyReadingError(.unavailable, "EtcdCluster \"\(query.cluster)\": \(error)")
        }
        return { write in
            do {
                try await BoundedChannel<StatePart>.connect(feed) { try await write($0.frame) }
            } catch {
                let failure = error as? ArchiveError ?? ArchiveError(.storageUnavailable, "the controller", "\(error)")
                // A client that has left needs no message.
                try? await write(StatePart.failure(failure).frame)
            }
        }
    }

    /// The state from the first storage, or from a copy if it is missing or damaged there.
    private func feed(of query: KeyQuery, at point: PastPoint, isPlanOnly: Bool) async throws -> StatePart.Feed {
        let cluster = try await store.find(EtcdCluster.self, named: query.cluster, in: query.namespace)
        guard cluster?.backupCopies.isEmpty == false else {
            return try await states(of: query, at: point, in: nil).feed(at: point, isPlanOnly: isPlanOnly)
        }
        let copies = CopyFallback(of: cluster) { try await states(of: query, at: point, in: $0).storage }
        return { take in
            do {
                let (chosen, plan): (StoredStates, StoredStates.Planned) = try await copies.read { copy in
                    var states = try await states(of: query, at: point, in: copy)
                    // Another storage can be chosen only before the first byte is sent.
                    states.verifiesFirst = !isPlanOnly
                    let found: StoredStates.Planned = try await states.plan(at: point)
                    if copy == nil, point.time == nil, point.revision == nil, point.backup == nil {
                        try copies.requireLatest(found.plan.revision, of: found.plan.backup.id.cluster)
                    }
                    return (states, found)
                }
                try await chosen.feed(of: plan, isPlanOnly: isPlanOnly)(take)
            } catch let all as CopyFallback.Failure {
                guard let first = all.first as? ArchiveError else { throw all }
                throw ArchiveError(first.code, first.subject, first.detail + all.notes, remedy: first.remedy)
            }
        }
    }

    private func states(of query: KeyQuery, at point: PastPoint, in copy: BackupCopyStatus?) async throws
        -> StoredStates
    {
        guard var cluster = try await store.find(EtcdCluster.self, named: query.cluster, in: query.namespace) else {
            throw KeyReadingError(.notFound, "\(EtcdCluster.kind.qualifiedPlural) \"\(query.cluster)\" not found")
        }
        let records = try await store.list(
            EtcdBackup.self, in: query.namespace, labels: [EtcdCluster.label: query.cluster]
        ).filter { $0.spec.clusterRef.name == query.cluster }
        let backups = records.filter { $0.status.phase == .succeeded }.sorted { $0.storedName < $1.storedName }
        let named = backups.last { [$0.metadata.name, $0.storedName].contains(point.backup) }
        let policy = cluster.spec.backup.map { archives.resolved($0.storage) }
        let incarnation = point.incarnation ?? cluster.acceptedIncarnation
        let former = PastStorage.formerBase(
            of: point, among: backups.filter { $0.status.incarnation == incarnation },
            logIn: cluster.status.backup?.log?.storage)
        let place: BackupStorageSpec
        if let copy {
            try await reach.require(cluster)
            place = copy.storage
        } else if let backup = named ?? former ?? backups.last(where: { $0.status.storage == policy }) ?? backups.last,
            let storage = backup.status.storage, storage != policy
        {
            // Backups by hand can be in a storage of their own, and the policy can name one that has none yet.
            try await reach.require(backup)
            place = storage
        } else if let policy {
            try await reach.require(cluster)
            place = policy
        } else {
            throw KeyReadingError(.notFound, "EtcdCluster \"\(query.cluster)\" has no backup")
        }
        var states = StoredStates(
            of: query.cluster, namespace: query.namespace,
            in: try await archives.storage(place, with: access.secrets(of: cluster)), keys: nil)
        states.trust = try await ClusterKeyring(store: store).trust(
            of: query.cluster, in: query.namespace, and: named?.status.encryption)
        states.reader.catalog.record = cluster.metadata.uid
        (states.sendsNodeFiles, states.sendsNotes) = (query.includesNodeFiles, query.includesWarnings)
        states.verifiesFirst = query.verifiesFirst
        states.reader.catalog.recorded = { [cluster] in
            RecordedHistory(of: cluster, $0, in: place, isCopy: copy != nil, among: records)
        }
        states.reader.catalog.copy = copy?.name
        states.seenRevision = max(cluster.status.revision ?? 0, cluster.history?.highestRevision ?? 0)

        // The backups of an Imported cluster follow whatever answers at its endpoints, also a member that started empty.
        if cluster.spec.provider == .imported { cluster.status.incarnation = cluster.status.clusterID }
        states.reader.catalog.present = cluster.status.incarnation.isEmpty ? nil : cluster.acceptedIncarnation
        return states
    }
}
