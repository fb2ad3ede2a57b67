import Etcd
import Store
import Synchronization

/// Bounds in bytes the former versions of records that etcd keeps; its own compaction knows only time and revisions.
///
/// Each time that this controller has written a step, it compacts what came before that step. A controller that is
/// further behind reads all records again. A compaction concerns all keys, so an etcd with those of others is left alone.
final class HistoryCompaction: Sendable {
    private struct Step {
        /// The revision of etcd at its start; nil for the first one.
        var start: Int64?
        var byteCount: Int = 0
    }

    /// About what etcd stores for a change beside its document: its key, and the note of its commit.
    private static let overhead: Int = 400

    private let endpoints: EtcdEndpoints
    private let others: [KeyRange]
    private let limit: Int
    private let step: Mutex<Step> = Mutex(Step())

    /// Creates the compaction for the keys `own`, with steps of some bytes.
    init(of endpoints: EtcdEndpoints, own: KeyRange, step: Int) {
        self.endpoints = endpoints
        others = [.range([0], before: own.start)] + (own.upperBound.map { [.from($0)] } ?? [])
        limit = step
    }

    /// Counts a commit that etcd has stored at a position, and compacts if that is due.
    func note(_ commit: LoggedCommit, at position: Int64) async {
        let due: Int64? = step.withLock { step in
            for change in commit.changes { step.byteCount += Self.overhead + (change.document?.count ?? 0) }
            return step.byteCount < limit ? nil : exchange(&step, with: Step(start: position)).start
        }
        guard let due else { return }
        // The commit has succeeded. The next step tries again, and `RecordsSpace` reports an etcd that fills up.
        try? await compact(at: due, with: endpoints.preferred)
    }

    private func compact(at revision: Int64, with client: EtcdClient) async throws(EtcdError) {
        for range in others {
            guard try await client.count(range, timeout: EtcdCommitLog.callLimit) == 0 else { return }
        }
        try await client.compact(at: revision, timeout: EtcdCommitLog.callLimit)
    }
}
