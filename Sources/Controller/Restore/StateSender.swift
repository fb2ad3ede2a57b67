import Archive
package import Model
import Past
import Services
import Store
import Threads

/// Sends a state of a cluster from its backups to a client, which writes the data directory of a member from it.
///
/// The controller decrypts the bytes on their way, so its keys and the credentials of the storage stay here, and it
/// writes no plain copy to its disk.
package struct StateSender: Sendable {
    let places: PastPlaces

    /// Opens the storage of a cluster, and returns the function that writes the frames of the state.
    package func open(
        _ query: KeyQuery, isPlanOnly: Bool
    ) async throws(KeyReadingError) -> @Sendable (@Sendable ([UInt8]) async throws -> Void) async -> Void {
        let cluster: EtcdCluster
        do {
            cluster =
                try await places.store.find(EtcdCluster.self, named: query.cluster, in: query.namespace)
                ?? EtcdCluster()
            // Without copies, a storage that cannot be opened is the answer to the request.
            if cluster.backupCopies.isEmpty {
                try await places.read(query.cluster, in: query.namespace, at: query.past ?? PastPoint()) { _, _ in }
            }
        } catch {
            throw error as? KeyReadingError
                ?? KeyReadingError(.unavailable, "EtcdCluster \"\(query.cluster)\": \(error)")
        }
        return { write in
            do {
                try await BoundedChannel<StatePart>.connect(
                    { try await send(query, of: cluster, isPlanOnly, to: $0) }, size: \.byteCount,
                    to: { try await write($0.frame) })
            } catch {
                // A client that has left needs no message.
                try? await write(StatePart.failure(Self.failure(error)).frame)
            }
        }
    }

    private func send(
        _ query: KeyQuery, of cluster: EtcdCluster, _ isPlanOnly: Bool, to take: (StatePart) async throws -> Void
    ) async throws {
        let point: PastPoint = query.past ?? PastPoint()
        // Another storage can be chosen only before the first byte is sent.
        let verifiesFirst: Bool = !isPlanOnly && (query.verifiesFirst || !cluster.backupCopies.isEmpty)
        let (states, found): (StoredStates, StateReader.Found) = try await places.read(
            query.cluster, in: query.namespace, at: point
        ) { place, copies in
            let states: StoredStates = self.states(in: place, of: cluster, for: query)
            let found: StateReader.Found = try await states.find(point, verifiesFirst: verifiesFirst)
            if place.reader.catalog.copy == nil, StateWish(point).target == .latest {
                try copies.requireLatest(found.choice.revision, of: found.choice.backup.id.cluster)
            }
            return (states, found)
        }
        try await states.send(found, isPlanOnly: isPlanOnly, to: take)
    }

    private func states(in place: PastPlace, of record: EtcdCluster, for query: KeyQuery) -> StoredStates {
        var cluster: EtcdCluster = record
        // The backups of an Imported cluster follow whatever answers at its endpoints, also a member that started empty.
        if cluster.spec.provider == .imported { cluster.status.incarnation = cluster.status.clusterID }
        var reader: StateReader = place.reader
        reader.catalog.present = cluster.status.incarnation.isEmpty ? nil : cluster.acceptedIncarnation
        var states: StoredStates = StoredStates(reader)
        states.sendsNodeFiles = query.includesNodeFiles
        states.readsTime = true
        states.seenRevision = max(cluster.status.revision ?? 0, cluster.history?.highestRevision ?? 0)
        return states
    }

    private static func failure(_ error: any Error) -> ArchiveError {
        if let all = error as? CopyFallback.Failure {
            let first: ArchiveError = failure(all.first)
            return ArchiveError(first.code, first.subject, first.detail + all.notes, remedy: first.remedy)
        }
        return error as? ArchiveError
            ?? ArchiveError(.storageUnavailable, "the controller", (error as? KeyReadingError)?.message ?? "\(error)")
    }
}
