import Admission
import Archive
import ControllerRuntime
import Model
import Plans
import Store
import System

/// Performs the actions of a `LogMerge`.
struct LogMerging: Job {
    /// How many seconds an action gives way to waiting backups; one storage that hangs must not stop all merges.
    private static let patience: Int = 60

    let order: MergeOrder
    let map: RestoreMapStatus
    let cluster: EtcdCluster
    @Box var keeper: RestoreMapKeeper

    var name: String { map.mergeJob }
    var retries: Backoff { Backoff(first: RestoreMapStatus.interval, cap: .seconds(6 * 3600)) }

    /// What ends the job when it changes.
    var source: JobSource<EtcdCluster> {
        JobSource(record: cluster) { [$0.spec.backup?.encoded ?? .null, .bool(MergeOrder.isAllowed(in: $0))] }
    }

    @concurrent func run(_ handle: JobHandle<Never>) async throws {
        var merge: LogMerge = LogMerge(order)
        // One storage gets only two of the turns, so that one which hangs leaves turns to the others.
        let lane: String = "\(cluster.metadata.uid.utf8.reduce(0, ^) % 2) \(map.storage.place)"
        while case .wait(let time) = merge.next {
            try await handle.clock.sleep(for: time)
            merge.take(.done)
            guard merge.next != nil else { return }
            try await keeper.archives.mergeTurns.run(lane) {
                try await keeper.archives.rewriting(cluster, in: map.storage) {
                    let merger: LogMerger = try await open()
                    while let action = merge.next, let answer = try await perform(action, with: merger, handle.clock) {
                        merge.take(answer)
                    }
                }
            }
        }
    }

    private func open() async throws -> LogMerger {
        let id: ClusterIncarnation = ClusterIncarnation(
            namespace: cluster.metadata.namespace, name: cluster.metadata.name, incarnation: map.incarnation)
        try await keeper.access.reach.require(cluster)
        let storage: any BackupStorage = try await keeper.archives.storage(
            map.storage, with: keeper.access.secrets(of: cluster), recall: LogRecall())
        try await BackupArchive(storage: storage).requireOwnership(of: id, by: cluster.status.clusterID)
        try await FolderGuard(of: cluster, map.incarnation, in: map.storage, keeper.origins, keeper.archives)
            .require(.remove, in: storage)
        return LogMerger(
            of: id, in: storage, keys: try await ClusterKeyring(store: keeper.store).all(of: id.name, in: id.namespace))
    }

    /// The answer to an action; nil if the turn ends before it.
    private func perform(_ action: LogMerge.Action, with merger: LogMerger, _ clock: any JobClock) async throws
        -> LogMerge.Answer?
    {
        try Task.checkCancellation()
        switch action {
        case .wait: return nil
        case .list: return .listed(try await merger.list().map(MergeOrder.Object.init))
        case .readLock(let name): return .lock(isHeld: try await merger.isLocked(name))
        case .merge(let parts):
            try await giveWay(clock)
            let (count, proof): (Int, LogMerger.Proof?) = try await merger.merge(parts)
            return .merged(count: count, proof: proof)
        case .release(let parts, let name, let digest):
            try await giveWay(clock)
            // A restore sends the parts of its plan to other machines by their names. A later merge deletes them.
            guard BackupsInUse(of: cluster, by: try await keeper.store.list(EtcdCluster.self)).isEmpty else {
                return nil
            }
            try await merger.release(parts, of: name, digest: digest)
            return .done
        }
    }

    private func giveWay(_ clock: any JobClock) async throws {
        for _ in 0..<Self.patience {
            guard await keeper.backups.counts.waiting > 0 else { return }
            try await clock.sleep(for: .seconds(1))
        }
    }
}

extension MergeOrder.Object {
    init(_ segment: StoredSegment) {
        self.init(
            segment.name, segment.revisions, byteCount: segment.object.byteCount, isMerged: segment.isMerged,
            isSealed: segment.isSealed, isArchived: segment.object.isArchived)
    }
}
