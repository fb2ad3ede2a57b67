import System
import Etcd

/// The keys that some revisions changed, to compare the history of two clusters where their content cannot show it.
struct RevisionTrail: Equatable {
    /// The hashes of the keys, because a revision can delete millions.
    private(set) var keys: [Int64: Set<Int>] = [:]

    mutating func add(_ key: [UInt8], at revision: Int64) { keys[revision, default: []].insert(key.hashValue) }

    /// The first revision of `other` that changed different keys here.
    func firstDifference(from other: RevisionTrail) -> Int64? {
        other.keys.filter { keys[$0.key] != $0.value }.keys.min()
    }

    /// Whether reading a key proves that a revision was applied.
    ///
    /// A revision that deletes what it has written leaves the state that it found.
    static func showsInContent(_ events: EventList) -> Bool {
        guard let written = events.writtenKeysIfMixed else { return true }
        return !events.contains { $0.kind == .delete && written.contains($0.keyValue.key) }
    }

    /// Reads those of the revisions that are not compacted; the cluster must have reached the last.
    static func read(
        _ revisions: ClosedRange<Int64>, of cluster: EtcdEndpoints, timeout: Duration
    ) async throws -> RevisionTrail {
        try await withTimeLimit(timeout) {
            EtcdError(.timeout, "its last revisions were not sent", endpoint: ClusterHead.name(cluster))
        } _: {
            try await cluster.withWatchStream { try await read(revisions, from: $0) }
        }
    }

    private static func read(_ revisions: ClosedRange<Int64>, from stream: WatchStream) async throws -> RevisionTrail {
        var trail = RevisionTrail()
        do throws(EtcdError) {
            // etcd accepts a watch from the revision of a compaction, but omits its deletions.
            let watch = stream.watch(.all, from: max(revisions.lowerBound - 1, 1))
            while trail.keys[revisions.upperBound] == nil {
                try await watch.next().forEachEvent { event in
                    let revision: Int64 = event.keyValue.modRevision
                    if revisions.contains(revision) { trail.add(Array(event.keyValue.key), at: revision) }
                }
            }
            return trail
        } catch {
            guard error.code == .compacted else { throw error }
            guard let compacted = error.compactRevision, revisions.dropLast().contains(compacted) else { return trail }
            return try await read((compacted + 1)...revisions.upperBound, from: stream)
        }
    }
}
