package import Model

/// Decides the life of one backup.
///
/// Its start is stored, a job makes it, and the figures of its manifest are copied to the record. Afterwards
/// ``BackupPresence`` watches it until the record is deleted.
///
/// A backup exists when its manifest exists, which is written last. So the job looks for the manifest before it starts,
/// and a controller that was killed makes no backup twice.
package struct BackupStep: TimedStage {
    package typealias Record = EtcdBackup
    package typealias Facts = BackupFacts
    package typealias Effect = BackupEffect

    /// The finalizer under which a running backup is cancelled and stored files are removed if the record asks for
    /// that.
    package static let finalizer: String = "lodestone.dev/backup"
    /// The number of attempts after which a backup has failed.
    private static let attempts: Int64 = 5
    /// The waits between them; settings that fail before the first attempt count as one failure.
    private static let retries: Backoff = Backoff(first: .seconds(1), cap: .seconds(64))
    /// The interval at which a job's progress is read.
    private static let pollInterval: Duration = .milliseconds(500)
    /// The delay before the controller tries again to remove a locked backup.
    private static let lockRetryDelay: Duration = .seconds(3600)

    private var step: Step<EtcdBackup, BackupEffect>
    private let now: Timestamp

    private var backup: EtcdBackup { step.record }
    private var status: EtcdBackupStatus {
        get { step.record.status }
        set { step.record.status = newValue }
    }

    /// Takes the backup one step further.
    package static func step(
        _ backup: EtcdBackup, _ facts: BackupFacts, now: Timestamp
    ) -> Step<EtcdBackup, BackupEffect> {
        var plan = BackupStep(step: Step(backup), now: now)
        if backup.metadata.deletionTimestamp == nil { plan.status.observedGeneration = backup.metadata.generation }
        if let job = facts.endedJob { plan.step.effects.append(.collect(job)) }
        let next = plan.advance(by: facts)
        if backup.metadata.deletionTimestamp == nil { plan.step.record.showReadiness(at: now) }
        plan.step.next = next
        return plan.step
    }

    private mutating func advance(by facts: BackupFacts) -> Outcome? {
        switch facts {
        case .none: return .settled
        case .unreadable(let error):
            step.failure = error
            return .settled
        case .noCluster:
            let cause =
                status.phase == .pending
                ? "does not exist in namespace \"\(backup.metadata.namespace)\"" : "was deleted while it was backed up"
            return fail("EtcdCluster \"\(backup.spec.clusterRef.name)\" \(cause)")
        case .pending(let cluster, let storage, let obstacle): return begin(cluster, storage, obstacle)
        case .newSettings(let storage):
            status.storage = storage
            if status.phase == .running { step.effects.append(.cancelJobs) }
            return .again(after: .zero, because: "the new settings of the bucket are stored before they are used")
        case .startable(let cluster): return start(cluster)
        case .started(.failure(let error)): return stop(at: error)
        case .started(.success(let location)):
            status.location = location
            if status.obstacle != nil {
                set(Condition(.ready, .unknown, reason: Condition.pendingReason, message: "the backup has started"))
            }
            return .again(after: Self.pollInterval, because: "the backup is running")
        case .transfer(let job): return follow(job)
        case .finished(let facts): return BackupPresence.check(&step, facts, now: now)
        case .busy(let isRunning):
            step.effects.append(.cancelJobs)
            return .again(
                after: isRunning ? Self.pollInterval : .zero, because: "the running backup is being cancelled")
        case .deleted(let removal, let cluster, let directory):
            if Self.removesFiles(backup), let outcome = removeFiles(removal, cluster, directory) { return outcome }
            step.effects.append(.forgetSecrets)
            step.record.metadata.finalizers.removeAll { $0 == Self.finalizer }
            return .settled
        }
    }

    // MARK: What must be read

    /// Whether a cluster can be backed up.
    package static func hasFormed(_ cluster: EtcdCluster) -> Bool {
        !cluster.status.incarnation.isEmpty && !cluster.status.clusterID.isEmpty
    }

    /// Whether a backup may be slow: no person waits for it, and the cluster can be restored without it.
    package static func isRoutine(_ backup: EtcdBackup, of cluster: EtcdCluster) -> Bool {
        backup.metadata.labels[EtcdBackup.scheduledLabel] == "true" && cluster.status.backup?.kept ?? 0 > 0
            && cluster.status.backup?.log?.gapTime == nil && cluster.restoreMap?.openGap == nil
    }

    /// The storage that a pending backup is to use.
    package static func wantedStorage(of backup: EtcdBackup, _ cluster: EtcdCluster?) -> BackupStorageSpec {
        let present: BackupStorageSpec? = cluster?.spec.backup?.storage
        // A backup that waits for a Secret which the cluster no longer names would hold up the schedule.
        if let present, backup.spec.storage?.s3 != nil, hasStorageOfCluster(backup) { return present }
        return backup.spec.storage ?? present ?? BackupStorageSpec()
    }

    /// The spec of a scheduled backup has a copy of the cluster's settings.
    private static func hasStorageOfCluster(_ backup: EtcdBackup) -> Bool {
        backup.spec.storage == nil || backup.metadata.labels[EtcdBackup.scheduledLabel] == "true"
    }

    package static func storage(of backup: EtcdBackup, _ cluster: EtcdCluster?) -> BackupStorageSpec {
        backup.status.storage ?? wantedStorage(of: backup, cluster)
    }

    /// Whether a backup is in a bucket whose settings came from its cluster.
    package static func followsBucket(_ backup: EtcdBackup) -> Bool {
        hasStorageOfCluster(backup) && backup.status.storage?.s3 != nil && backup.status.phase != .pending
    }

    /// The cluster's present settings for that bucket; nil if the backup has them, or if the cluster has left it.
    package static func newSettings(for backup: EtcdBackup, _ cluster: EtcdCluster) -> BackupStorageSpec? {
        guard let own = backup.status.storage, var present = cluster.spec.backup?.storage,
            present.isSamePlace(as: own), present.s3?.endpoint == own.s3?.endpoint
        else { return nil }
        // A finished backup keeps the protection with which it was stored.
        if backup.status.phase != .running {
            present.s3?.lock = own.s3?.lock
            present.s3?.appendOnly = own.s3?.appendOnly
        }
        return present == own ? nil : present
    }

    /// The encryption that a backup is to have; one that has begun encrypted stays so.
    package static func wantedEncryption(of backup: EtcdBackup, _ cluster: EtcdCluster) -> BackupEncryption? {
        backup.spec.encryption ?? cluster.spec.backup?.encryption ?? backup.status.encryption
    }

    /// Whether the cluster is the one whose backup began; the job checks the ending, which names the history.
    private static func isSame(_ cluster: EtcdCluster, as backup: EtcdBackup) -> Bool {
        "\(backup.status.incarnation)-".hasPrefix("\(cluster.status.incarnation)-")
    }

    /// Whether stored files are removed with the record.
    package static func removesFiles(_ backup: EtcdBackup) -> Bool {
        backup.spec.deletionPolicy == .delete && !backup.status.incarnation.isEmpty
            && backup.status.storage?.isAppendOnly != true
    }

    // MARK: Making the backup

    /// Stores which incarnation of the cluster is backed up, before any data is transferred.
    private mutating func begin(
        _ cluster: EtcdCluster, _ storage: BackupStorageSpec, _ obstacle: (any Error)?
    ) -> Outcome {
        guard Self.hasFormed(cluster) else {
            status.message = Self.reasonToWait(for: cluster)
            let pause: Duration = WaitPace.pause(since: backup.metadata.creationTimestamp, at: now)
            return .again(after: pause, because: "the cluster has not formed yet")
        }
        if let obstacle { return stop(at: obstacle) }
        if !backup.metadata.finalizers.contains(Self.finalizer) {
            step.record.metadata.finalizers.append(Self.finalizer)
        }
        // The label makes the backup selectable by its cluster.
        step.record.metadata.labels[EtcdCluster.label] = cluster.metadata.name
        status.phase = .running
        status.message = "starting"
        status.attempts += 1
        status.startTime = now.wholeSeconds
        status.incarnation = cluster.backupIncarnation
        status.storage = storage
        let policy = cluster.spec.backup ?? BackupPolicy()
        status.compression = backup.spec.compression ?? policy.compression
        status.encryption = backup.spec.encryption ?? policy.encryption
        return .again(after: .zero, because: "the start of the backup is stored first")
    }

    /// Why a backup of a cluster that has not formed yet waits: what its condition Ready says.
    static func reasonToWait(for cluster: EtcdCluster) -> String {
        let cause = cluster.status.conditions[.ready].flatMap { $0.status == .true ? nil : $0.message } ?? ""
        return cause.isEmpty
            ? "waiting until the cluster has formed" : "waiting for EtcdCluster \"\(cluster.metadata.name)\": \(cause)"
    }

    /// Asks for the job; nil if the step continues with the answer.
    private mutating func start(_ cluster: EtcdCluster) -> Outcome? {
        guard Self.isSame(cluster, as: backup) else {
            // A pass that accepts a restored cluster asks for a backup before it stores the new incarnation.
            if status.location.isEmpty {
                (status.phase, status.incarnation, status.attempts) = (.pending, "", max(0, status.attempts - 1))
                return .again(after: .zero, because: "the cluster has a new incarnation, and nothing was transferred")
            }
            return fail(
                "EtcdCluster \"\(backup.spec.clusterRef.name)\" was created again since the backup started; make a "
                    + "new backup")
        }
        guard status.encryption == Self.wantedEncryption(of: backup, cluster) else {
            status.encryption = Self.wantedEncryption(of: backup, cluster)
            return .again(after: .zero, because: "the new encryption is stored before it is used")
        }
        step.effects.append(.transfer(cluster))
        step.isAskedAgain = true
        return nil
    }

    private mutating func follow(_ job: JobState<TransferProgress, StoredBackup>) -> Outcome {
        switch job {
        case .waiting:
            status.message = "waiting for other backups" + (status.attempts > 1 ? ", or for the next attempt" : "")
            // The end of a job wakes its record; thousands of waiting backups must not keep the loop busy.
            return .again(after: .seconds(30), because: "other backups run first")
        case .running(let progress?):
            status.transferred = ByteCount(Int64(progress.received))
            status.expected = ByteCount(Int64(progress.expected))
            status.message = progress.phase
            fallthrough
        case .running, .absent: return .again(after: Self.pollInterval, because: "the backup is running")
        case .succeeded(let stored): return succeed(stored)
        case .failed(let error): return endAttempt(error)
        case .cancelled: return endAttempt(CancellationError())
        }
    }

    /// Waits for a Secret, whose creation wakes the backup; the record shows any other error of the settings.
    private mutating func stop(at obstacle: any Error) -> Outcome {
        guard let problem = obstacle as? AccessProblem else { return endAttempt(obstacle) }
        status.message = "waiting: \(problem)"
        set(Condition(.ready, .unknown, reason: problem.reason, message: status.message))
        return .again(after: .seconds(60), because: "\(problem)")
    }

    private mutating func endAttempt(_ error: any Error) -> Outcome {
        if error is CancellationError {
            // The controller is stopping, or the encryption has changed; the next start repeats the backup.
            status.message = "interrupted"
            return .again(after: .seconds(1), because: "the backup was interrupted")
        }
        let isWorthRetrying = (error as? BackupFailure)?.isRetryable ?? !(error is AccessProblem)
        guard status.attempts < Self.attempts, isWorthRetrying else {
            step.effects.append(.wakeCluster)
            return fail("\(error)")
        }
        status.phase = .pending
        status.message = "attempt \(status.attempts) failed: \(error)"
        step.warning("BackupRetried", status.message)
        return .again(after: Self.retries.delay(afterFailures: status.attempts + 1), because: "the attempt failed")
    }

    private mutating func succeed(_ stored: StoredBackup) -> Outcome {
        status.phase = .succeeded
        status.completionTime = stored.finishTime.wholeSeconds
        status.exactCompletionTime = stored.finishTime
        status.checkedTime = now.wholeSeconds
        status.startTime = stored.startTime.wholeSeconds
        status.lockedUntil = stored.lockedUntil
        status.member = stored.member
        status.revision = stored.heldRevision
        status.compactRevision = stored.compactRevision
        status.keys = stored.keys
        status.leases = stored.leases
        status.size = ByteCount(stored.size)
        status.storedSize = ByteCount(stored.storedSize)
        status.keyID = stored.keyID ?? ""
        status.transferred = status.size
        status.expected = status.size
        status.sha256 = stored.sha256
        status.hashKV = stored.hashKV
        status.etcdVersion = stored.etcdVersion
        status.clusterID = stored.clusterID
        let packed = stored.isCompressed ? ", stored in \(ByteCount(stored.storedSize).rounded)" : ""
        let encrypted = stored.keyID.map { ", encrypted with key \"\($0)\"" } ?? ""
        status.message =
            "revision \(stored.heldRevision) with \(stored.keys.counted("key")) in \(ByteCount(stored.size).rounded), "
            + "verified\(packed)\(encrypted)" + (stored.isInDoubt ? "; may hold wrong data: \(stored.doubt)" : "")
        let reason = stored.isInDoubt ? "BackupInDoubt" : "BackupSucceeded"
        if let condition = stored.nodeFiles { set(condition) }
        if stored.isInDoubt {
            set(
                Condition(
                    .consistent, .false, reason: stored.isWithdrawn ? EtcdBackup.withdrawnReason : "MembersDiffered",
                    message: stored.doubt))
            step.warning(reason, status.message)
        } else {
            step.normal(reason, status.message)
        }
        step.effects.append(.wakeCluster)
        return .again(after: BackupPresence.interval, because: "the next check of the storage is due")
    }

    private mutating func fail(_ message: String) -> Outcome {
        status.phase = .failed
        status.message = message
        status.completionTime = now.wholeSeconds
        // A failed backup has no stored files.
        status.location = ""
        set(Condition(.ready, .false, reason: "BackupFailed", message: message))
        step.warning("BackupFailed", message)
        return .settled
    }

    private mutating func set(_ condition: Condition) {
        let generation = backup.metadata.generation
        step.record.status.conditions.set(condition, at: now, generation: generation)
    }

    // MARK: Deletion

    /// Removes the stored files in a job; nil once they are removed.
    private mutating func removeFiles(
        _ job: JobState<Never, RetentionListing>, _ cluster: EtcdCluster?, _ defaultDirectory: String
    ) -> Outcome? {
        // The storage may have become append-only after this backup was made.
        if let present = cluster?.spec.backup?.storage, present.isAppendOnly,
            present.mayBe(Self.storage(of: backup, cluster))
        {
            step.effects.append(.cancelJobs)
            return nil
        }
        switch BackupFailure.result(of: job) {
        case .success: return nil
        case .failure(let error) where BackupFailure.kind(of: error) == .notFound:
            // The backup was never stored, or is already removed.
            return nil
        case .failure(let error) where BackupFailure.kind(of: error) == .locked:
            // The storage locks the backup as configured, which is no failure.
            status.message = "waiting: \(error)"
            set(Condition(.removed, .false, reason: EtcdBackup.lockedReason, message: "\(error)"))
            step.normal("BackupKept", status.message)
            // A rule of the bucket shows no end, and can hold hundreds of backups for months.
            let waited: Duration = now - (backup.metadata.deletionTimestamp ?? now)
            return .again(after: min(max(Self.lockRetryDelay, waited / 2), .seconds(86_400)), because: status.message)
        case .failure(let problem as AccessProblem):
            status.message =
                "waiting: the stored files cannot be removed: \(problem), or set spec.deletionPolicy to Retain"
            set(Condition(.removed, .false, reason: problem.reason, message: "\(problem)"))
            return .again(after: .seconds(60), because: status.message)
        case .failure(let error):
            status.message = "the stored files cannot be removed: \(error)"
            if !(error is CancellationError) {
                set(Condition(.removed, .false, reason: "Refused", message: "\(error)"))
            }
            step.warning("DeletionBlocked", status.message)
            step.failure = error
            return .settled
        case nil:
            let (storage, log) = (Self.storage(of: backup, cluster), cluster?.status.backup?.log)
            let isLogged =
                log?.incarnation == status.incarnation
                && log?.storage?.mayBe(storage.resolved(in: defaultDirectory)) ?? false
            step.effects.append(.remove(storage, endsLog: !isLogged))
            return .again(after: .seconds(30), because: "the stored files are being removed")
        }
    }
}
