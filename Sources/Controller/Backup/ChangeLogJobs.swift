import Archive
import ControllerRuntime
import Etcd
import Model
import Plans
import Store
import Synchronization

/// Records every revision between backups, in segments that are never overwritten.
///
/// A change of `spec.backup` or of one of its Secrets replaces the recorder, and only a new way to the members also the
/// watch. The new recorder first stores what the former one has received, so the log has no hole.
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

    private typealias Handle = JobHandle<ChangeLogPlan.Progress>
    private typealias Start = JobRenewals.Start<EtcdCluster>

    /// What a recorder leaves to the one that replaces it.
    private final class Course: Sendable {
        let unstored: UnstoredChanges = UnstoredChanges()
        /// The revision after which the first recorder has begun; nil until one begins after a gap.
        let origin: Mutex<Int64?>
        let progress: Mutex<ChangeLogPlan.Progress?> = Mutex(nil)

        init(after revision: Int64?) { origin = Mutex(revision) }
    }

    /// The inputs of a recorder.
    private var settings: JobSource<EtcdCluster> {
        JobSource(record: cluster, keepsSecrets: true) { $0.spec.backup?.encoded ?? .null }
    }

    @concurrent func run(_ handle: JobHandle<ChangeLogPlan.Progress>) async throws -> Int64 {
        let course: Course = Course(after: known)
        return try await renewals.hold(JobSource(record: cluster, clusters: [id.name]) { _ in .null }) { start in
            let log: ChangeLog = try await renewals.hold(settings) { try await takeOver(course, $0, handle) }
            course.unstored.reset()
            return try await follow(start.record, into: log, course, handle)
        }
    }

    /// Opens the log with the present settings, and stores what the former recorder has received.
    ///
    /// Once there was a recorder, it tries until these settings work or change.
    private func takeOver(_ course: Course, _ start: Start, _ handle: Handle) async throws -> ChangeLog {
        let policy: BackupPolicy = try policy(of: start.record)
        var failures: Int = 0
        while true {
            try await start.confirm()
            do {
                let log: ChangeLog = try await open(policy)
                try await course.unstored.store(in: log)
                return log
            } catch  where !Task.isCancelled && course.unstored.through != nil {
                if let last = course.progress.withLock({ $0 }) { handle.report(last.interrupted(by: "\(error)")) }
            }
            failures += 1
            try await handle.clock.sleep(for: Self.handover.delay(afterFailures: failures))
        }
    }

    /// - Throws: `CancellationError` if the step is about to end this log, or to begin one in another storage.
    private func policy(of cluster: EtcdCluster) throws -> BackupPolicy {
        guard let policy = cluster.spec.backup, policy.log != nil,
            archives.resolved(policy.storage).isSamePlace(as: place)
        else { throw CancellationError() }
        return policy
    }

    /// Receives the changes after the end of the log, and gives them to one recorder after the other.
    private func follow(_ cluster: EtcdCluster, into changes: ChangeLog, _ course: Course, _ handle: Handle)
        async throws
        -> Int64
    {
        let incarnation: String = self.cluster.status.incarnation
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
        let after: Int64 = course.origin.withLock { origin in
            defer { origin = origin ?? present }
            return origin.map { LogSegmentName.reach(segments, from: $0) } ?? present
        }
        var care: MemberCare = MemberCare(of: cluster, in: store, scratch: archives.scratchDirectory)
        care.turns = archives.catchUps
        try await ChangeFeed.with(members.endpoints, after: after, care: care) { [care] feed in
            try await renewals.hold(settings) { start in
                let policy: BackupPolicy = try policy(of: start.record)
                let log: ChangeLog = try await takeOver(course, start, handle)
                let revision: Int64 = course.unstored.through ?? after
                var options: ChangeLogRecorder.Options = ChangeLogRecorder.Options()
                (options.interval, options.care) = (policy.log?.interval ?? options.interval, care)
                // After a gap, the next backup waits for the first progress.
                if known == nil { options.interval = min(options.interval, .seconds(5)) }
                // Changes that are caught up happened after the time in the status, unless the log has lost some since.
                if let status = start.record.status.backup?.log, status.revision ?? .max <= revision {
                    options.knownAt = status.time
                }
                if options.knownAt == nil, known != nil { options.knownAt = try await lastBackupStart(upTo: revision) }
                let recorder: ChangeLogRecorder = ChangeLogRecorder(
                    log, of: members.endpoints, clusterID: members.clusterID, options: options,
                    unstored: course.unstored, willStore: start.confirm, reopen: { try await open(policy) })
                try await record(feed, after: revision, with: recorder, course, handle)
            }
        }
        return after
    }

    /// A time before all changes that follow a revision; without it, a catch-up would promise the time of its own start.
    private func lastBackupStart(upTo revision: Int64) async throws -> Timestamp? {
        try await store.list(EtcdBackup.self, in: id.namespace, labels: [EtcdCluster.label: id.name]).filter {
            $0.status.incarnation == id.incarnation && $0.status.revision ?? .max <= revision
        }.compactMap(\.status.startTime).max()
    }

    private func record(
        _ feed: ChangeFeed, after: Int64, with recorder: ChangeLogRecorder, _ course: Course, _ handle: Handle
    ) async throws {
        let hasReported = Atomic(false)
        let segmentEnds: Mutex<[Int64]> = Mutex([after])
        try await recorder.run(feed, after: after) { stored in
            var progress = ChangeLogPlan.Progress(revision: stored.revision, time: stored.time, problem: stored.problem)
            progress.segmentEnds = segmentEnds.withLock { ends in
                if stored.revision > ends.last ?? 0 { ends = ends.suffix(Self.recentSegments) + [stored.revision] }
                return ends
            }
            progress.untimedThrough =
                stored.lacksTimes ? stored.revision : course.progress.withLock { $0?.untimedThrough ?? 0 }
            course.progress.withLock { [progress] in $0 = progress }
            handle.report(progress)
            // Commands wait for the log to begin. Later progress can wait for the next pass.
            if !hasReported.exchange(true, ordering: .relaxed) { wakeups.wake(cluster) }
        }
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
