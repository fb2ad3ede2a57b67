import Archive
import ControllerRuntime
import Etcd
import Model
import Plans
import Store
import Synchronization
import Threads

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
    /// How many segments the progress names: more than are stored while a copy takes the former ones.
    private static let recentSegments: Int = 64
    /// The waits between two attempts to store the changes of a replaced recorder.
    private static let handover: Backoff = Backoff(first: .milliseconds(500), cap: .seconds(60))
    /// The thread of all recorders, whose load so delays no pass; they store on other threads.
    private static let thread: TaskThread = TaskThread()

    @Box var cluster: EtcdCluster
    let id: ClusterIncarnation
    /// The place of the log; other settings of the same place apply at once.
    @Box var place: BackupStorageSpec
    /// The revision up to which all is stored; nil after a gap.
    let known: Int64?
    let secrets: RecordSecrets
    let store: RecordStore
    let renewals: JobRenewals
    let archives: BackupArchives
    let origins: BackupOrigins
    let logs: LiveLogs
    let idleTimes: IdleTimes
    let wakeups: Wakeups

    var name: String { Self.name }

    private typealias Handle = JobHandle<ChangeLogPlan.Progress>
    private typealias Start = JobRenewals.Start<EtcdCluster>

    private struct Beginning: Sendable {
        let members: EtcdEndpoints
        let clusterID: ClusterID
        /// The revision up to which all is stored.
        let after: Int64
        let care: MemberCare
    }

    /// What a recorder leaves to the one that replaces it.
    private final class Course: Sendable {
        var unstored: UnstoredChanges { live.unstored }
        /// The revision from which the next recorder looks for the end of the log; nil until one begins after a gap.
        let origin: Mutex<Int64?>
        let live: LiveLogs.Log

        init(after revision: Int64?, _ live: LiveLogs.Log) {
            origin = Mutex(revision)
            self.live = live
        }
    }

    /// The name of the log in `idleTimes`.
    private var key: String { "\(cluster.metadata.uid)/\(id.incarnation)" }

    private var folder: FolderGuard { FolderGuard(of: cluster, id.incarnation, in: place, origins, archives) }

    /// The inputs of a recorder.
    private var settings: JobSource<EtcdCluster> {
        JobSource(record: cluster, keepsSecrets: true) { $0.spec.backup?.encoded ?? .null }
    }

    @concurrent func run(_ handle: JobHandle<ChangeLogPlan.Progress>) async throws -> Int64 {
        let course: Course = Course(after: known, LiveLogs.Log(of: RecordID(of: cluster), id.incarnation, in: place))
        logs[cluster.metadata.uid] = course.live
        defer { logs[cluster.metadata.uid] = nil }
        do {
            return try await run(course, handle)
        } catch  where Task.isCancelled && store.standing == nil {
            // The controller may be stopping, and its next start shows the status that was written last. Shared
            // records are written often, and their etcd must not delay a stop. After a failure, the last write counts.
            try? await store.writeFresh(RecordID(of: cluster))
            throw error
        } catch let error as ArchiveError where error.code == .fenced {
            // The recorder may have met a segment of another cluster, and has marked the folder then.
            _ = try? await folder.require(.record, in: try await archives.storage(place, with: secrets), isFresh: true)
            throw error
        }
    }

    private func run(_ course: Course, _ handle: Handle) async throws -> Int64 {
        try await renewals.hold(JobSource(record: cluster, clusters: [id.name]) { _ in .null }) { start in
            let beginning: Beginning = try await BriefTask.run {
                let log: ChangeLog = try await renewals.hold(settings) { try await takeOver(course, $0, handle) }
                // Retention may have removed the beginning of the log since the first recorder began.
                if let stored = course.unstored.through { course.origin.withLock { $0 = stored } }
                course.unstored.reset()
                return try await begin(start.record, with: log, course, handle)
            }
            try await withTaskExecutorPreference(Self.thread) { @concurrent in
                try await follow(from: beginning, course, handle)
            }
            return beginning.after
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
            } catch let error as ArchiveError where error.code == .fenced {
                throw error
            } catch  where !Task.isCancelled && course.unstored.through != nil {
                if let last = course.live.progress { report(last.interrupted(by: "\(error)"), course, handle) }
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

    /// Finds the members and the end of the log; the list of all segments is not kept beyond this call.
    private func begin(_ cluster: EtcdCluster, with changes: ChangeLog, _ course: Course, _ handle: Handle)
        async throws -> Beginning
    {
        let incarnation: String = self.cluster.status.incarnation
        let members: (endpoints: EtcdEndpoints, clusterID: ClusterID)
        let segments: [LogSegmentName]
        let present: Int64
        let trusted: Int64? = try await origins.withdraw(id, of: cluster, in: changes.storage)
        do {
            members = try await origins.members(of: cluster, incarnation: incarnation)
            // The log is read before the revision, so that the members have all of it unless their data was replaced.
            segments = try await changes.segments()
            // A member that lags behind would answer a Status with an earlier revision.
            present = try await members.endpoints.perform { (client) throws(EtcdError) in
                try await client.latestRevision(timeout: .seconds(5))
            }
        } catch  where !Task.isCancelled && !(error is ArchiveError) {
            // The first error is the one to report.
            try? await reportEnd(of: changes, beyond: cluster.status.backup?.log, "\(error)", course, handle)
            throw error
        }
        let end = segments.map(\.through).max() ?? 0
        guard end <= present else {
            // The first attempt reports the gap at once.
            if known == nil { try await handle.clock.sleep(for: Self.conflictDelay) }
            throw StoredTail.otherHistory(
                of: id, lacking: end, "it reaches revision \(end), which the cluster does not have")
        }
        var after: Int64 = course.origin.withLock { origin in
            defer { origin = origin ?? present }
            // Another member sends the withdrawn changes again.
            if known != nil, !cluster.status.doubtedMembers.isEmpty {
                origin = origin.map { min($0, trusted ?? present) }
            }
            return origin.map { LogSegmentName.reach(segments, from: $0) } ?? present
        }
        if after < end {
            // Retention may have removed what a status remembers. The check of the storage fills a hole before a backup.
            let backups: [BackupManifest] = try await archives.archive(in: changes.storage).backupsAlone(of: id).backups
            after = LogSegmentName.reach(segments, from: min(end, backups.map(\.content.revision).reduce(after, max)))
        }
        let care: MemberCare = MemberCare(of: cluster, in: store, scratch: archives.scratchDirectory)
        return Beginning(members: members.endpoints, clusterID: members.clusterID, after: after, care: care)
    }

    /// Shows how far a log reaches whose members do not answer, because its last progress may not have been written.
    private func reportEnd(
        of log: ChangeLog, beyond status: ChangeLogStatus?, _ problem: String, _ course: Course, _ handle: Handle
    ) async throws {
        // Only the first attempt lists the log.
        guard let status, status.message.isEmpty, let shown = status.revision, let time = status.time else { return }
        let segments: [LogSegmentName] = try await log.segments()
        let end: Int64 = LogSegmentName.reach(segments, from: shown)
        var complete: Timestamp = max(time, idleTimes.time(beforeChangesAfter: end, in: key) ?? time)
        if end > shown, let last = segments.last(where: { $0.through == end }) {
            complete = max(complete, try await log.times(in: last, listedAs: nil).completeTime ?? time)
        }
        guard end > shown || complete > time else { return }
        report(ChangeLogPlan.Progress(revision: end, time: complete, problem: problem), course, handle)
        // A job that has ended has no progress.
        for _ in 0..<60 {
            let record: EtcdCluster? = try await store.find(EtcdCluster.self, named: id.name, in: id.namespace)
            guard let taken = record?.status.backup?.log, taken.revision == shown, taken.time == time else { return }
            try await handle.clock.sleep(for: .milliseconds(250))
        }
    }

    /// Receives the changes after the end of the log, and gives them to one recorder after the other.
    private func follow(from beginning: Beginning, _ course: Course, _ handle: Handle)
        async throws
    {
        try await ChangeFeed.with(
            beginning.members, after: beginning.after, care: beginning.care, options: ChangeLogRecorder.watchOptions
        ) { feed in
            try await renewals.hold(settings) { start in
                let revision: Int64 = course.unstored.through ?? beginning.after
                let recorder: ChangeLogRecorder = try await BriefTask.run {
                    let log: ChangeLog = try await takeOver(course, start, handle)
                    return ChangeLogRecorder(
                        log, of: beginning.members, clusterID: beginning.clusterID,
                        options: try await options(of: start.record, after: revision, care: beginning.care),
                        unstored: course.unstored, willStore: start.confirm,
                        reopen: { try await open(policy(of: start.record)) })
                }
                try await record(feed, after: revision, with: recorder, course, handle)
            }
        }
    }

    private func options(of cluster: EtcdCluster, after revision: Int64, care: MemberCare) async throws
        -> ChangeLogRecorder.Options
    {
        var options: ChangeLogRecorder.Options = ChangeLogRecorder.Options()
        (options.interval, options.care) = (cluster.spec.backup?.log?.interval ?? options.interval, care)
        // After a gap, the next backup waits for the first progress.
        if known == nil { options.interval = min(options.interval, .seconds(5)) }
        if known != nil, let status = cluster.status.backup {
            options.isResumed =
                status.log?.time != nil || Timestamp.now - (status.lastSuccessTime ?? .now) > .seconds(60)
        }
        // A new cluster is not reported as protected before the first progress of its log.
        if known != nil, !options.isResumed { options.firstInterval = options.interval / 10 }
        // Changes that are caught up happened after the time in the status, unless the log has lost some since.
        if let status = cluster.status.backup?.log, status.revision ?? .max <= revision {
            options.knownAt = status.time
        }
        if let idle = idleTimes.time(beforeChangesAfter: revision, in: key) {
            options.knownAt = max(idle, options.knownAt ?? idle)
        }
        if !cluster.status.trustsLog(at: options.knownAt) { options.knownAt = nil }
        if options.knownAt == nil, known != nil { options.knownAt = try await lastBackupStart(upTo: revision) }
        return options
    }

    /// A time before all changes that follow a revision; without it, a catch-up would promise the time of its own start.
    private func lastBackupStart(upTo revision: Int64) async throws -> Timestamp? {
        try await store.list(EtcdBackup.self, in: id.namespace, labels: [EtcdCluster.label: id.name]).filter {
            $0.status.incarnation == id.incarnation && !$0.isInDoubt && $0.status.revision ?? .max <= revision
        }.compactMap(\.status.startTime).max()
    }

    private func record(
        _ feed: ChangeFeed, after: Int64, with recorder: ChangeLogRecorder, _ course: Course,
        _ handle: Handle
    ) async throws {
        let segmentEnds: Mutex<[Int64]> = Mutex([after])

        let unreported: Int64 = Self.unreported(upTo: after, since: course.live.progress)
        try await recorder.run(feed, after: after) { stored in
            var progress = ChangeLogPlan.Progress(revision: stored.revision, time: stored.time, problem: stored.problem)
            progress.segmentEnds = segmentEnds.withLock { ends in
                if stored.revision > ends.last ?? 0 { ends = ends.suffix(Self.recentSegments) + [stored.revision] }
                return ends
            }
            if stored.isIdle { idleTimes.note(stored.revision, at: stored.time, in: key) }
            progress.untimedThrough =
                stored.lacksTimes ? stored.revision : max(unreported, course.live.progress?.untimedThrough ?? 0)
            report(progress, course, handle)
        }
    }

    /// The last revision that a replaced recorder has left without a progress; 0 if there is none.
    ///
    /// It may have caught these changes up, so their times are promised only after a check of the storage.
    static func unreported(upTo start: Int64, since last: ChangeLogPlan.Progress?) -> Int64 {
        guard let last, start > last.segmentEnds.last ?? 0 else { return 0 }
        return start
    }

    private func report(_ progress: ChangeLogPlan.Progress, _ course: Course, _ handle: Handle) {
        handle.report(progress)
        if course.live.note(progress) { wakeups.wake(cluster) }
    }

    private func open(_ policy: BackupPolicy) async throws -> ChangeLog {
        let keys = try await BackupKeys(store: store).keyring(policy.encryption, in: id.namespace)
        let form = StoredForm(compression: policy.compression, key: try keys?.current())
        let storage: any BackupStorage = try await archives.storage(policy.storage, with: secrets)
        var log: ChangeLog = ChangeLog(of: id, in: storage, form: form, keys: keys)
        log.memory = archives.memory(of: storage)
        log.stamp = try await folder.require(.record, in: storage)
        log.marks = try await MarkPrints(beside: log)
        return log
    }
}
