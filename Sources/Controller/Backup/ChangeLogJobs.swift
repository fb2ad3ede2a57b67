import Archive
import ControllerRuntime
import Etcd
import Model
import Plans
import Store
import Synchronization

/// Records every revision between backups, in segments that are never overwritten.
///
/// A change of `spec.backup`, of one of its Secrets or of the way to the members replaces the recorder. The new one first
/// stores what the former one has received, so the log has no hole.
struct ChangeLogRecording: Job {
    static let name: String = "change log"
    /// How long a recording waits for a cluster that has not reached the end of the log, which can take days.
    ///
    /// Each attempt lists the whole log.
    private static let conflictDelay: Duration = .seconds(60)
    /// How many segments the progress names: more than are stored between two passes.
    private static let recentSegments: Int = 64
    /// The waits between two attempts to store the changes of a replaced recorder.
    private static let handover: Backoff = Backoff(first: .milliseconds(500), cap: .seconds(60))

    let cluster: EtcdCluster
    let id: ClusterIncarnation
    /// The place of the log; other settings of the same place apply at once.
    let place: BackupStorageSpec
    /// The revision up to which all is stored; nil after a gap.
    let known: Int64?
    let secrets: RecordSecrets
    let store: RecordStore
    let renewals: JobRenewals
    let archives: BackupArchives
    let origins: BackupOrigins
    let wakeups: Wakeups

    var name: String { Self.name }

    @concurrent func run(_ handle: JobHandle<ChangeLogPlan.Progress>) async throws -> Int64 {
        let source: JobSource<EtcdCluster> = JobSource(
            record: cluster, clusters: [id.name], keepsSecrets: true, settings: { $0.spec.backup?.encoded ?? .null })
        let course: Course = Course(after: known)
        return try await renewals.hold(source) { start in
            // The step ends this log, or begins one in the other storage.
            guard let policy = start.record.spec.backup, policy.log != nil,
                archives.resolved(policy.storage).isSamePlace(as: place)
            else { throw CancellationError() }
            try await takeOver(course, policy, start, handle)
            return try await record(course, policy, start, handle)
        }
    }

    /// What a recorder leaves to the one that replaces it.
    private final class Course: Sendable {
        let unstored: UnstoredChanges = UnstoredChanges()
        /// The revision after which the first recorder has begun; nil until one begins after a gap.
        let origin: Mutex<Int64?>
        let progress: Mutex<ChangeLogPlan.Progress?> = Mutex(nil)

        init(after revision: Int64?) { origin = Mutex(revision) }
    }

    /// Stores what the former recorder has received, with the present settings, however long these fail.
    private func takeOver(
        _ course: Course, _ policy: BackupPolicy, _ start: JobRenewals.Start<EtcdCluster>,
        _ handle: JobHandle<ChangeLogPlan.Progress>
    ) async throws {
        for failures in 1... {
            try await start.confirm()
            do {
                return try await course.unstored.store { try await open(policy) }
            } catch  where !Task.isCancelled {
                if let last = course.progress.withLock({ $0 }) { handle.report(last.interrupted(by: "\(error)")) }
            }
            try await handle.clock.sleep(for: Self.handover.delay(afterFailures: failures))
        }
    }

    private func record(
        _ course: Course, _ policy: BackupPolicy, _ start: JobRenewals.Start<EtcdCluster>,
        _ handle: JobHandle<ChangeLogPlan.Progress>
    ) async throws -> Int64 {
        let (cluster, incarnation): (EtcdCluster, String) = (start.record, self.cluster.status.incarnation)
        let changes = try await open(policy)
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
        let after: Int64 = course.origin.withLock { origin in
            defer { origin = origin ?? present }
            return origin.map { LogSegmentName.reach(segments, from: $0) } ?? present
        }
        options.care = MemberCare(of: cluster, in: store, scratch: archives.scratchDirectory)
        options.care.turns = archives.catchUps
        // Changes that are caught up happened after the time in the status, unless the log has lost some since.
        if let log = cluster.status.backup?.log, let revision = log.revision, revision <= after {
            options.knownAt = log.time
        }
        let recorder = ChangeLogRecorder(
            changes, of: members.endpoints, clusterID: members.clusterID, options: options, unstored: course.unstored,
            willStore: start.confirm, reopen: { try await open(policy) })
        let hasReported = Atomic(false)
        let segmentEnds: Mutex<[Int64]> = Mutex([after])
        try await recorder.run(after: after) { stored in
            var progress = ChangeLogPlan.Progress(revision: stored.revision, time: stored.time, problem: stored.problem)
            progress.segmentEnds = segmentEnds.withLock { ends in
                if stored.revision > ends.last ?? 0 { ends = ends.suffix(Self.recentSegments) + [stored.revision] }
                return ends
            }
            course.progress.withLock { [progress] in $0 = progress }
            handle.report(progress)
            // Commands wait for the log to begin. Later progress can wait for the next pass.
            if !hasReported.exchange(true, ordering: .relaxed) { wakeups.wake(cluster) }
        }
        return after
    }

    private func open(_ policy: BackupPolicy) async throws -> ChangeLog {
        let keys = try await BackupKeys(store: store).keyring(policy.encryption, in: id.namespace)
        let form = StoredForm(compression: policy.compression, key: try keys?.current())
        let storage: any BackupStorage = try await archives.storage(policy.storage, with: secrets)
        return ChangeLog(of: id, in: storage, form: form, keys: keys)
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
