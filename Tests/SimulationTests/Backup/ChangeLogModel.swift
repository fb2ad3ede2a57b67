import Model

@testable import Plans

/// The jobs that record and prune the change logs of clusters.
///
/// A segment has only its revisions and their time; no restore replays it.
final class ChangeLogModel: Activity {
    private final class Recording {
        let cluster: String
        let storage: ModelStorage
        var state: JobState<ChangeLogPlan.Progress, Int64> = .running(nil)
        /// When it next reports or ends by itself; nil once it only follows the changes.
        var nextTime: Timestamp?
        var isCancelled = false
        /// The last received revision; nil after a gap, until the first one.
        var received: Int64?
        /// The time of the last complete log before this recording; nil once the recording has caught up.
        var notBefore: Timestamp?
        var unstored: [ModelStorage.Segment] = []
        var log: (place: BackupStorageSpec, incarnation: String)?

        init(of cluster: String, in storage: ModelStorage, reportingAt time: Timestamp) {
            (self.cluster, self.storage, nextTime) = (cluster, storage, time)
        }
    }

    private static let job = "pruning"

    private unowned let controller: ControllerModel
    private let prunings: Board<ChangeLogPlan.Progress, Int64>
    private var recordings: [Recording] = []
    /// Whether etcd still has the revisions of a hole.
    var hasHistory = true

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

    func record(_ cluster: EtcdCluster, in spec: BackupStorageSpec, after known: Int64?) {
        guard self[cluster] == nil else { return }
        life.count("recording", "the recording starts in \(spec.place)")
        let storage = controller.world.storage(spec)
        let recording = Recording(of: cluster.metadata.name, in: storage, reportingAt: life.now + .seconds(5))
        let (log, status) = (storage.log(of: cluster.acceptedIncarnation), cluster.status.backup?.log)
        recording.received = known.map { start in
            StorageContents.Segment.runs(of: log.map(\.revisions)).first { $0.after <= start && start < $0.through }?
                .through ?? start
        }
        let last = log.first { $0.revisions.through == recording.received && $0.notBefore == nil }
        let time = status?.revision ?? .max <= recording.received ?? 0 ? status?.time : nil
        recording.notBefore = max(time ?? Life.start, last?.time ?? Life.start)
        recording.log = (spec, cluster.acceptedIncarnation)
        recordings.append(recording)
    }

    func quiet(of cluster: EtcdCluster) -> QuietLog? {
        guard case .running(let progress?) = recording(of: cluster), let log = self[cluster]?.log else { return nil }
        return QuietLog(progress, in: log.place, of: log.incarnation)
    }

    private func receive(_ revision: Int64, of cluster: EtcdCluster, by recording: Recording) {
        defer { (recording.received, recording.notBefore) = (max(revision, recording.received ?? 0), nil) }
        guard let after = recording.received, revision > after else { return }
        recording.unstored.append(
            ModelStorage.Segment(
                incarnation: cluster.acceptedIncarnation,
                revisions: StorageContents.Segment(after: after, through: revision),
                time: life.now, notBefore: recording.notBefore))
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
            let cluster = recording.isCancelled ? nil : controller.store.clusters[recording.cluster]
            let raft = cluster.flatMap { try? controller.connections.hold($0) }
            if let cluster, let raft { receive(raft.state.keys.revision, of: cluster, by: recording) }
            if recording.isCancelled {
                recording.state = .cancelled
            } else if recording.storage.trouble == nil, let raft {
                recording.state = .running(ChangeLogPlan.Progress(revision: raft.state.keys.revision, time: life.now))
                recording.storage.segments += recording.unstored
                recording.unstored = []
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
            storage.segments.removeAll {
                $0.incarnation == cluster.acceptedIncarnation && $0.revisions.through <= revision
            }
            return revision
        }
    }
}
