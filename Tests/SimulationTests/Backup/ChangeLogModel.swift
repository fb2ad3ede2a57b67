import Model

@testable import Plans

/// The jobs that record and prune the change logs of clusters.
///
/// A log has only the time up to which it is complete; no restore replays it.
final class ChangeLogModel: Activity {
    private final class Recording {
        let cluster: String
        let storage: ModelStorage
        var state: JobState<ChangeLogPlan.Progress, Int64> = .running(nil)
        /// When it next reports or ends by itself; nil once it only follows the changes.
        var nextTime: Timestamp?
        var isCancelled = false

        init(of cluster: String, in storage: ModelStorage, reportingAt time: Timestamp) {
            (self.cluster, self.storage, nextTime) = (cluster, storage, time)
        }
    }

    private static let job = "pruning"

    private unowned let controller: ControllerModel
    private let prunings: Board<ChangeLogPlan.Progress, Int64>
    private var recordings: [Recording] = []

    init(_ controller: ControllerModel) {
        self.controller = controller
        prunings = controller.addBoard(waking: controller.clusters.loop)
        controller.add(self)
        controller.onKill { [unowned self] in recordings = [] }
    }

    private var life: Life { controller.life }

    private subscript(cluster: EtcdCluster) -> Recording? { recordings.first { $0.cluster == cluster.metadata.name } }

    // MARK: Recording

    func recording(of cluster: EtcdCluster) -> JobState<ChangeLogPlan.Progress, Int64> {
        self[cluster]?.state ?? .absent
    }

    func record(_ cluster: EtcdCluster, in storage: BackupStorageSpec) {
        guard self[cluster] == nil else { return }
        life.count("recording", "the recording starts in \(storage.place)")
        recordings.append(
            Recording(
                of: cluster.metadata.name, in: controller.world.storage(storage), reportingAt: life.now + .seconds(5)))
    }

    /// A cancelled job takes a moment to end.
    func stopRecording(of cluster: EtcdCluster) {
        guard let recording = self[cluster], recording.state.isUnderway, !recording.isCancelled else { return }
        recording.isCancelled = true
        recording.nextTime = life.now + .milliseconds(life.either(10, 2000))
    }

    func collectRecording(of cluster: EtcdCluster) {
        recordings.removeAll { $0.cluster == cluster.metadata.name && !$0.state.isUnderway }
    }

    func end(of cluster: EtcdCluster) {
        prunings[cluster].cancelAll()
        stopRecording(of: cluster)
        collectRecording(of: cluster)
    }

    /// Lets etcd compact changes that were not recorded; false if no recording runs.
    func outrunRecording(of cluster: EtcdCluster) -> Bool {
        guard let recording = self[cluster], recording.state.isUnderway else { return false }
        life.note("FAULT etcd compacts changes that were not recorded")
        recording.state = .failed(BackupFailure(.compacted, "the revision is compacted"))
        recording.nextTime = nil
        controller.clusters.loop.wake(recording.cluster)
        return true
    }

    var nextEvent: Timestamp? { recordings.map(\.nextTime).reduce(nil, earlier) }

    /// Brings each recording up to the present.
    func work() {
        for recording in recordings {
            guard case .running(let progress) = recording.state, recording.nextTime ?? life.now <= life.now else {
                continue
            }
            if recording.nextTime != nil { controller.clusters.loop.wake(recording.cluster) }
            recording.nextTime = nil
            if recording.isCancelled {
                recording.state = .cancelled
            } else if recording.storage.trouble == nil, let cluster = controller.store.clusters[recording.cluster],
                let raft = try? controller.connections.hold(cluster)
            {
                recording.state = .running(ChangeLogPlan.Progress(revision: raft.state.keys.revision, time: life.now))
                recording.storage.loggedUntil[recording.cluster] = life.now
            } else if progress == nil {
                recording.state = .failed(ModelError("the recording cannot start"))
            }
        }
    }

    // MARK: Pruning

    func pruning(of cluster: EtcdCluster) -> JobState<ChangeLogPlan.Progress, Int64> {
        prunings[cluster].peek(Self.job)
    }

    func collectPruning(of cluster: EtcdCluster) { _ = prunings[cluster].collect(Self.job) }

    func prune(of cluster: EtcdCluster, in spec: BackupStorageSpec, through revision: Int64, after delay: Duration) {
        prunings[cluster].start(Self.job, taking: delay + .seconds(1)) { [storage = controller.world.storage(spec)] in
            try storage.requireAnswer()
            return revision
        }
    }
}
