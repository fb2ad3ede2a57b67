import Archive
package import Etcd
import Kubernetes
public import Model
import Hosts
package import Past
import Store

/// Reads the past of clusters for people: asks `PastReader` in the places that `PastPlaces` finds.
///
/// The cluster need not answer. Callers check the rights.
public final class PastKeys: Sendable {
    private let places: PastPlaces
    private let reader: PastReader

    init(_ places: PastPlaces, scratch: String) {
        self.places = places
        reader = PastReader(scratch: PastReader.Scratch(in: scratch) { try Self.requireRoom(for: $0, in: scratch) })
    }

    /// Reads a page of the keys that changed between two points.
    public func changes(_ query: ChangeQuery) async throws(KeyReadingError) -> StoredChanges {
        var selection = KubernetesSelection()
        selection.namespaces = query.kubernetesNamespace.map { [$0] } ?? []
        selection.kinds = query.kind.map { [$0] } ?? []
        let isWanted: @Sendable ([UInt8]) -> Bool = { [selection] in selection.contains($0) }
        return try await reading(query.keys, at: query.since) {
            try await reader.changes(query, in: $0, where: selection.isGiven ? isWanted : nil)
        }
    }

    /// Reads all wanted keys of some ranges at a point, unless they have more than `limit` bytes with their values.
    package func content(
        of ranges: [KeyRange], in query: KeyQuery, at point: PastPoint, limit: Int = 64 << 20,
        where isWanted: @escaping @Sendable ([UInt8]) -> Bool = { _ in true },
        keeping: @escaping @Sendable (KeyValue) -> KeyValue? = { $0 }
    ) async throws(KeyReadingError) -> PastContent {
        try await reading(query, at: point) {
            try await reader.content(of: ranges, at: point, in: $0, limit: limit, where: isWanted, keeping: keeping)
        }
    }

    func page(_ query: KeyQuery, at point: PastPoint) async throws(KeyReadingError) -> KeyPage {
        try await reading(query, at: point) { try await reader.page(query, at: point, in: $0) }
    }

    func value(_ query: KeyQuery, at point: PastPoint) async throws(KeyReadingError) -> StoredKey {
        try await reading(query, at: point) { try await reader.value(query, at: point, in: $0) }
    }

    /// Continues the answer of the cluster in the log; without backups, it stays as it is.
    func history(
        _ query: KeyQuery, continuing live: Result<StoredKey, KeyReadingError>
    ) async throws(KeyReadingError) -> StoredKey {
        var failure: KeyReadingError?
        do {
            let cluster = try await places.store.find(EtcdCluster.self, named: query.cluster, in: query.namespace)
            if try await hasPast(query, cluster) {
                // The cluster now uses the revisions of the log for other changes.
                let apart = cluster?.history?.wentBack ?? false ? "the cluster went back to an older state" : nil
                if let apart, case .success = live { throw KeyReadingError(.compacted, apart) }
                var answer = try await reading(query, at: PastPoint()) {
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
        do {
            return try await places.place(of: query.cluster, in: query.namespace, at: PastPoint()).refusal == nil
        } catch let error as KeyReadingError where error.reason == .notFound {
            return false
        }
    }

    private func reading<Answer>(
        _ query: KeyQuery, at point: PastPoint, _ read: (PastPlace) async throws -> Answer
    ) async throws(KeyReadingError) -> Answer {
        do {
            return try await places.read(query.cluster, in: query.namespace, at: point) { place, _ in
                if let refusal = place.refusal { throw refusal }
                return try await read(place)
            }
        } catch {
            throw Self.failure(error, of: query.cluster)
        }
    }

    /// Members and the store can be on the same disk, so a copy never takes its last space.
    private static func requireRoom(for size: Int, in directory: String) throws {
        let space = try FileSystemSpace.at(directory)
        let needed = size + min(space.total / 20, 1 << 30)
        guard space.available < needed else { return }
        throw KeyReadingError(
            .unavailable,
            "reading the past needs \(ByteCount(Int64(needed)).rounded) of free space in \(directory), which has "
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
