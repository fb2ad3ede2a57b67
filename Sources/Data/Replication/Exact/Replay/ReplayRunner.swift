import Etcd
import Threads

/// Runs the replay of the recorded changes together with the leases of the destination.
struct ReplayRunner: Sendable {
    /// The source; nil if it does not answer.
    let source: EtcdEndpoints?
    let destination: EtcdEndpoints
    let spool: RevisionSpool
    let options: ExactReplication.Options

    /// Replays until the task is cancelled or a permanent error occurs.
    func run(_ board: ReplayBoard, _ keeper: LeaseKeeper) async throws {
        while true {
            do {
                try await keeper.prepare()
                break
            } catch {
                guard error.isPassing, !Task.isCancelled else {
                    throw ReplicationError(error, ClusterHead.name(destination))
                }
                board.change { $0.failure = error.description }
                try await Task.sleep(for: .milliseconds(200))
            }
        }
        try await withThrowingTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            // A separate thread is used: if other tasks delayed the renewal, expired leases could not be restored.
            group.addTask { try await BlockingTask.run { try await keeper.keepAlive(sparing: options.claims) } }
            group.addTask { try await keeper.follow() }
            if let space = options.space {
                group.addTask {
                    try await DestinationSpace(source: source, destination: destination, options: space).run(board)
                }
            }
            group.addTask {
                try await BlockingTask.run {
                    let replay = try ExactReplay(
                        source: source, destination: destination, spool: spool, options: options, leases: keeper,
                        board: board)
                    try await replay.run()
                }
            }
            try await group.next()
        }
    }
}
