import Archive
import ControllerRuntime
import Etcd
import Model
import Plans
import Store
import Synchronization

/// Records every revision between backups, in segments that are never overwritten.
struct ChangeLogRecording: Job {
    static let name: String = "change log"
    /// How long a recording waits for a cluster that has not reached the end of the log, which can take days.
    ///
    /// Each attempt lists the whole log.
    private static let conflictDelay: Duration = .seconds(60)
    /// How many segments the progress names: more than are stored between two passes.
    private static let recentSegments: Int = 64

    let id: ClusterIncarnation
    let incarnation: String
    let place: BackupStorageSpec
    let policy: BackupPolicy
    /// The revision up to which all is stored; nil after a gap.
    let known: Int64?
    let secrets: RecordSecrets
    let store: RecordStore
    let connections: ClusterConnections
    let archives: BackupArchives
    let origins: BackupOrigins
    let wakeups: Wakeups

    var name: String { Self.name }

    @concurrent func run(_ handle: JobHandle<ChangeLogPlan.Progress>) async throws -> Int64 {
        // For new connections the job ends, and the next pass continues the log.
        try await connections.holdOnce([id.name], in: id.namespace) { try await record(handle) } ?? 0
    }

    private func record(_ handle: JobHandle<ChangeLogPlan.Progress>) async throws -> Int64 {
        let cluster = try await store.get(EtcdCluster.self, named: id.name, in: id.namespace)
        let changes = try await open()
        let members = try await origins.members(of: cluster, incarnation: incarnation)
        // The log is read before the revision, so that the members have all of it unless their data was replaced.
        let segments = try await changes.segments()
        let end = segments.map(\.through).max() ?? 0
        // A member that lags behind would answer a Status with an earlier revision.
        let present = try await members.endpoints.perform { (client) throws(EtcdError) in
            try await client.latestRevision(timeout: .seconds(5))
        }
        guard end <= present else {
            // The first attempt reports the gap at once.
            if known == nil { try await handle.clock.sleep(for: Self.conflictDelay) }
            throw Self.conflict(of: id, end)
        }
        var options = ChangeLogRecorder.Options()
        options.interval = policy.log?.interval ?? options.interval
        // After a gap, the next backup waits for the first progress.
        if known == nil { options.interval = min(options.interval, .seconds(5)) }
        let after = known.map { LogSegmentName.reach(segments, from: $0) } ?? present
        let recorder = ChangeLogRecorder(
            changes, of: members.endpoints, clusterID: members.clusterID, options: options, reopen: { try await open() }
        )
        let hasReported = Atomic(false)
        let segmentEnds: Mutex<[Int64]> = Mutex([after])
        try await recorder.run(after: after) { stored in
            var progress = ChangeLogPlan.Progress(revision: stored.revision, time: stored.time, problem: stored.problem)
            progress.segmentEnds = segmentEnds.withLock { ends in
                if stored.revision > ends.last ?? 0 { ends = ends.suffix(Self.recentSegments) + [stored.revision] }
                return ends
            }
            handle.report(progress)
            // Commands wait for the log to begin. Later progress can wait for the next pass.
            if !hasReported.exchange(true, ordering: .relaxed) { wakeups.wake(cluster) }
        }
        return after
    }

    private func open() async throws -> ChangeLog {
        let keys = try await BackupKeys(store: store).keyring(policy.encryption, in: id.namespace)
        let form = StoredForm(compression: policy.compression, key: try keys?.current())
        return ChangeLog(of: id, in: try await archives.storage(place, with: secrets), form: form, keys: keys)
    }

    /// The log has later revisions than the cluster, whose data was replaced by an older state.
    ///
    /// The new changes would have the revisions of the former ones. After those the log continues as after a gap.
    private static func conflict(of cluster: ClusterIncarnation, _ logged: Int64) -> ArchiveError {
        ArchiveError(
            .incomplete, "the change log of \(cluster)",
            "it reaches revision \(logged), which the cluster does not have: its data was replaced by an older state, "
                + "whose changes cannot be added to this log yet",
            remedy: "make backups more often until the cluster has passed revision \(logged); then the log continues")
    }
}

/// Removes the part of a change log up to a revision.
struct ChangeLogPruning: Job {
    static let name: String = "change log pruning"

    let id: ClusterIncarnation
    let place: BackupStorageSpec
    let revision: Int64
    let delay: Duration
    let archives: BackupArchives
    let secrets: RecordSecrets

    var name: String { Self.name }

    @concurrent func run(_ handle: JobHandle<ChangeLogPlan.Progress>) async throws -> Int64 {
        if delay > .zero { try await handle.clock.sleep(for: delay) }
        let changes = ChangeLog(of: id, in: try await archives.storage(place, with: secrets))
        do {
            try await changes.remove(through: revision)
        } catch let error as ArchiveError where error.code == .locked {
            // The storage keeps these segments for now, as configured. A later pruning removes them.
        }
        return revision
    }
}
