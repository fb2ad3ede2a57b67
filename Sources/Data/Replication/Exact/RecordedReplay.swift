public import Etcd

/// Applies the recorded changes of a source that does not answer to the destination.
///
/// If the source is lost, leases that only the recorded changes mention get a time to live of one hour, because their
/// own one is unknown.
public struct RecordedReplay: Sendable {
    private let destination: EtcdEndpoints
    private let spool: RevisionSpool
    private let isSourceLost: Bool
    private var options: ExactReplication.Options

    /// Creates a replay of the changes that a `SourceRecorder` recorded.
    ///
    /// If the source may return, `isSourceLost` must be false. The replay then ends with an error before the first
    /// change that would make the destination differ from the source.
    public init(
        to destination: EtcdEndpoints, spool: RevisionSpool, isSourceLost: Bool = true,
        options: ExactReplication.Options = ExactReplication.Options()
    ) {
        self.destination = destination
        self.spool = spool
        self.isSourceLost = isSourceLost
        self.options = options
        // Without the source, the values are more important than an equal history.
        self.options.keepsCreationRevisions = isSourceLost
    }

    /// Renews the leases of a destination until `isDone`; without a replication, they would expire with their keys.
    public static func keepLeases(
        of destination: EtcdEndpoints, sparing claims: LeaseClaims, until isDone: @escaping @Sendable () -> Bool
    ) async throws {
        let keeper = LeaseKeeper(
            source: nil, destination: destination, board: ReplayBoard(),
            interval: ExactReplication.Options().leaseInterval)
        do throws(EtcdError) {
            try await keeper.prepare()
        } catch {
            throw ReplicationError(error, ClusterHead.name(destination))
        }
        try await withThrowingTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            group.addTask { try await keeper.keepAlive(sparing: claims) }
            group.addTask {
                while !isDone() { try await Task.sleep(for: .milliseconds(200)) }
            }
            try await group.next()
        }
    }

    /// Applies all recorded changes that the destination does not have yet.
    ///
    /// - Parameter warn: Gets the warning about guessed times to live, also if the replay then fails.
    /// - Returns: the revision of the destination.
    /// - Throws: `ReplicationError` with `diverged` if the content of the destination is unexpected, with `unavailable`
    ///   if it does not answer, with `refused` or `unrepeatable` if a change needs the source; `CancellationError`.
    public func run(warn: (String) -> Void = { _ in }) async throws -> Int64 {
        let last = spool.last
        let revision: Int64
        do throws(EtcdError) {
            revision = try await ClusterHead.read(destination, timeout: options.silence).revision
        } catch {
            throw ReplicationError(error, ClusterHead.name(destination))
        }
        guard revision < last else { return revision }
        let board = ReplayBoard()
        defer { board.now.guessedLeases.warning.map(warn) }
        // Nothing newer than the last recorded revision will arrive.
        board.change { $0.recorder.sourceRevision = last }
        let keeper = LeaseKeeper(
            source: nil, destination: destination, board: board, interval: options.leaseInterval,
            isSourceLost: isSourceLost)
        let runner = ReplayRunner(source: nil, destination: destination, spool: spool, options: options)
        try await withThrowingTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            group.addTask { try await runner.run(board, keeper) }
            group.addTask {
                while board.now.applied < last { try await Task.sleep(for: .milliseconds(5)) }
            }
            // The replay ends only with an error.
            try await group.next()
        }
        return board.now.applied
    }
}
