public import Etcd
import Synchronization

/// Increases the revision of a cluster with small writes to one key.
///
/// Clients such as those of Kubernetes remember revisions of the source, so the destination must not have a lower
/// revision. etcd cannot set its revision while it runs, so each missing revision needs one write.
public struct RevisionPadding: Sendable {
    public struct Progress: Sendable, Hashable {
        /// The revision of the destination.
        public var revision: Int64
        public var goal: Int64
    }

    private let destination: CopyDestination
    private let writesInFlight: Int

    /// Creates the padding for a cluster.
    ///
    /// The name of the migration is part of the written key.
    public init(_ destination: EtcdEndpoints, name: String, writesInFlight: Int = 32) {
        self.destination = CopyDestination(endpoints: destination, state: CopyState(name), timeout: .seconds(15))
        self.writesInFlight = max(writesInFlight, 1)
    }

    /// Writes until the revision is at least `goal`.
    ///
    /// - Parameters:
    ///   - goal: the target revision, usually the revision of the source.
    ///   - report: receives the progress after each round of writes.
    /// - Returns: the final revision; more than `goal` if other clients write as well.
    /// - Throws: `ReplicationError` if the cluster does not answer or rejects a write.
    @discardableResult
    public func run(
        to goal: Int64, report: @escaping @Sendable (Progress) -> Void = { _ in }
    ) async throws -> Int64 {
        var revision = try await destination.revision()
        while revision < goal {
            // The revision is read again after each round, because other clients may also increase it.
            let missing = min(goal - revision, 4_096)
            let left = Countdown(missing)
            let request = PutRequest(destination.state.padding, [])
            try await withThrowingTaskGroup(of: Void.self) { group in
                for _ in 0..<min(Int64(writesInFlight), missing) {
                    group.addTask {
                        while left.take() {
                            try await destination.perform { (client) throws(EtcdError) in
                                _ = try await client.put(request, isIdempotent: true)
                            }
                        }
                    }
                }
                // The first error cancels the other tasks. `waitForAll()` would wait for them first.
                while try await group.next() != nil {}
            }
            revision = try await destination.revision()
            report(Progress(revision: revision, goal: goal))
        }
        return revision
    }

    /// Compacts the cluster at a revision, so that watches from earlier revisions end with the error "compacted".
    ///
    /// The history of this cluster is not that of the source. A client that continues a watch of the source here would
    /// miss changes without an error.
    ///
    /// - Throws: `ReplicationError` if the cluster does not answer or rejects the compaction.
    public func endWatches(before revision: Int64) async throws {
        try await destination.perform { (client) throws(EtcdError) in
            do throws(EtcdError) {
                _ = try await client.compact(at: revision)
            } catch {
                // The cluster was already compacted at this revision or a later one.
                guard error.code == .compacted else { throw error }
            }
        }
    }
}

/// The number of remaining writes, shared by several tasks.
private final class Countdown: Sendable {
    private let left: Mutex<Int64>

    init(_ count: Int64) {
        left = Mutex(count)
    }

    /// Takes one write; false if none is left.
    func take() -> Bool {
        left.withLock { left in
            guard left > 0 else { return false }
            left -= 1
            return true
        }
    }
}
