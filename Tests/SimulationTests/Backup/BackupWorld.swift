import Model
import Plans

/// One cluster with its backups, two storages, and a controller that takes the real steps.
final class BackupWorld {
    /// The record of a backup, with what the controller holds for it in memory.
    final class Entry {
        var record: EtcdBackup
        let storedName: String
        var nextPass: Timestamp?
        let transfer: Jobs<TransferProgress, StoredBackup>
        let check: Jobs<Never, BackupPresence.Found>
        let removal: Jobs<Never, RetentionListing>
        /// When a job last found its manifest.
        var seenTime: Timestamp?
        /// Whether a verification has found it damaged, and the record was stored with that.
        var isKnownDamaged = false

        init(_ record: EtcdBackup, in life: Life) {
            (self.record, storedName, nextPass) = (record, record.storedName, life.now)
            (transfer, check, removal) = (Jobs(in: life), Jobs(in: life), Jobs(in: life))
        }
    }

    /// The job that records the change log.
    struct Recording {
        let storage: ModelStorage
        var state: JobState<ChangeLogPlan.Progress, Int64> = .running(nil)
        /// When it next reports or ends by itself; nil once it only follows the changes.
        var nextTime: Timestamp?
        var isCancelled = false
    }

    /// Ends a pass before its record is stored.
    private struct Killed: Error {}

    static let directory = "/default"
    private static let job = "job"

    let life: Life
    let storages: [ModelStorage]
    var cluster = EtcdCluster()
    var entries: [Entry] = []
    var recording: Recording?
    var isClusterDown = false
    /// The chance in percent that the controller is killed after an effect.
    var killChance = 0
    /// The shortest wait between two passes, which keeps long troubles cheap.
    var lateness = Duration.zero
    /// The backups that the storages held when they were last listed.
    private var listed: Set<String> = []
    private var nextClusterPass: Timestamp?
    private let listing: Jobs<Never, RetentionListing>
    private let pruning: Jobs<ChangeLogPlan.Progress, Int64>
    private var created = 0
    private var passes = 0

    init(_ life: Life) {
        self.life = life
        let lock = life.either(Duration.zero, .zero, .seconds(1800))
        storages = [Self.directory, "/other"].map { ModelStorage($0, lock: lock, in: life) }
        (listing, pruning, nextClusterPass) = (Jobs(in: life), Jobs(in: life), life.now)
        cluster.metadata = ObjectMeta(name: "orders", namespace: "default")
        (cluster.status.clusterID, cluster.status.incarnation) = ("7", "7")
    }

    var policy: BackupPolicy { cluster.spec.backup ?? BackupPolicy() }

    /// The cluster gets one write a second.
    private var revision: Int64 { (life.now - Life.start).components.seconds + 1 }

    func storage(_ spec: BackupStorageSpec?) -> ModelStorage { storages[spec?.path == "/other" ? 1 : 0] }

    func file(of entry: Entry) -> ModelStorage.File? { storage(entry.record.status.storage).file(entry.storedName) }

    // MARK: Time

    /// Lets the controller work until a time, or until `isDone` after a pass over the cluster.
    func run(until end: Timestamp, isDone: () -> Bool = { false }) {
        while !life.hasFailed {
            var next = [nextClusterPass, listing.nextEnd, pruning.nextEnd, recording?.nextTime]
            for entry in entries {
                next += [entry.nextPass, entry.transfer.nextEnd, entry.check.nextEnd, entry.removal.nextEnd]
            }
            let time = next.reduce(end) { min($0, $1 ?? $0) }
            if time > life.now { life.advance(by: time - life.now) }
            record()
            guard time < end else { return }
            if listing.run() { wakeCluster() }
            if pruning.run() { wakeCluster() }
            for entry in entries {
                if [entry.transfer.run(), entry.check.run(), entry.removal.run()].contains(true) {
                    entry.nextPass = life.now
                }
                if let due = entry.nextPass, due <= life.now { attempt { try pass(over: entry) } }
            }
            if let due = nextClusterPass, due <= life.now {
                attempt(passOverCluster)
                if isDone() { return }
            }
        }
    }

    func wakeCluster() { nextClusterPass = life.now }

    /// Kills the controller; the next one begins with a pass over every record.
    func kill() {
        life.count("kill", "the controller is killed")
        listing.kill()
        pruning.kill()
        recording = nil
        for entry in entries {
            entry.transfer.kill()
            entry.check.kill()
            entry.removal.kill()
            entry.nextPass = life.now
        }
        wakeCluster()
    }

    private func attempt(_ pass: () throws -> Void) {
        passes += 1
        life.require(passes < 5000, .converges, "the passes do not end")
        do { try pass() } catch { kill() }
    }

    private func mayKill() throws { if life.chance(killChance) { throw Killed() } }

    // MARK: The store

    func create(_ backup: EtcdBackup) {
        guard !entries.contains(where: { $0.record.metadata.name == backup.metadata.name }) else { return }
        var record = backup
        created += 1
        (record.metadata.uid, record.metadata.generation) = ("uid-\(created)", 1)
        record.metadata.creationTimestamp = life.now.wholeSeconds
        entries.append(Entry(record, in: life))
        life.note("\(record.name) is created")
        wakeCluster()
    }

    func delete(_ entry: Entry) {
        entry.record.metadata.deletionTimestamp = life.now
        entry.nextPass = life.now
        if entry.record.metadata.finalizers.isEmpty { entries.removeAll { $0 === entry } }
        wakeCluster()
    }

    private func entry(of record: EtcdBackup) -> Entry? {
        entries.first { $0.record.metadata.uid == record.metadata.uid }
    }

    // MARK: A backup

    private func pass(over entry: Entry) throws {
        let before = entry.record
        var step = BackupStep.step(before, facts(of: entry), now: life.now)
        if step.isAskedAgain {
            step.include(BackupStep.step(step.record, .started(location: .success(entry.storedName)), now: life.now)) {
                $0
            }
        }
        for event in step.events { life.count(event.reason, "\(before.name): \(event.reason): \(event.message)") }
        for effect in step.effects {
            perform(effect, for: entry, step.record)
            try mayKill()
        }
        entry.record = step.record
        entry.nextPass = nil
        if case .again(let wait, _) = step.next {
            entry.nextPass = life.now + (wait > .zero ? max(wait, lateness) : wait)
        }
        if step.failure != nil { entry.nextPass = life.now + max(.seconds(60), lateness) }
        let status = step.record.status
        if status.phase != before.status.phase { wakeCluster() }
        if status.phase == .succeeded,
            status.checkedTime != before.status.checkedTime || before.status.phase != .succeeded
        {
            life.require(file(of: entry) != nil, .freshEvidence, "\(before.name) is Succeeded without a manifest")
            life.require(!entry.isKnownDamaged, .freshEvidence, "\(before.name) is Succeeded although it is damaged")
        }
        if status.phase == .lost, file(of: entry)?.isDamaged ?? false { entry.isKnownDamaged = true }
        guard before.metadata.deletionTimestamp != nil, step.record.metadata.finalizers.isEmpty else { return }
        life.require(
            before.spec.deletionPolicy == .retain || file(of: entry) == nil, .converges,
            "the files of \(before.name) are left without a record")
        entries.removeAll { $0 === entry }
        wakeCluster()
    }

    private func facts(of entry: Entry) -> BackupFacts {
        let backup = entry.record
        guard backup.metadata.deletionTimestamp == nil else {
            let (transfer, check) = (entry.transfer.peek(Self.job), entry.check.peek(Self.job))
            guard case (.absent, .absent) = (transfer, check) else {
                return .busy(isRunning: transfer.isUnderway || check.isUnderway)
            }
            return .deleted(removal: entry.removal.peek(Self.job), cluster, defaultDirectory: Self.directory)
        }
        switch backup.status.phase {
        case .failed: return .none
        case .succeeded, .lost: return .finished(BackupPresence.Facts(check: entry.check.peek(Self.job)))
        case .pending:
            return .pending(cluster, BackupStep.wantedStorage(of: backup, cluster).resolved(in: Self.directory))
        case .running:
            let job = entry.transfer.peek(Self.job)
            if case .absent = job { return .startable(cluster) }
            return .transfer(job)
        }
    }

    private func perform(_ effect: BackupEffect, for entry: Entry, _ backup: EtcdBackup) {
        let name = entry.storedName
        switch effect {
        case .collect(.transfer): _ = entry.transfer.collect(Self.job)
        case .collect(.check): _ = entry.check.collect(Self.job)
        case .collect(.removal): _ = entry.removal.collect(Self.job)
        case .transfer:
            life.require(entry.record.status.phase == .running, .modelled, "\(name) is made before its start is stored")
            let storage = storage(backup.status.storage)
            entry.transfer.start(Self.job) { [unowned self, unowned entry] in
                let stored = try storage.read(name)?.figures ?? snapshot(name, to: storage)
                entry.seenTime = life.now
                return stored
            }
        case .check(let spec, let isWhole, let request):
            entry.check.start(Self.job) { [unowned self, unowned entry] in
                guard let file = try storage(spec).read(name) else { throw BackupFailure(.notFound, "no manifest") }
                if isWhole, file.isDamaged { throw BackupFailure(.damaged, "the checksum is wrong") }
                entry.seenTime = life.now
                return BackupPresence.Found(sha256: file.figures.sha256, request: request)
            }
        case .cancelJobs:
            entry.transfer.cancel(Self.job)
            entry.check.cancel(Self.job)
        case .remove(let spec, _):
            life.require(backup.spec.deletionPolicy == .delete, .backupKept, "\(name) is removed against its policy")
            entry.removal.start(Self.job) { [storage = storage(spec)] in
                try storage.remove(name)
                return RetentionListing()
            }
        case .forgetSecrets: break
        case .wakeCluster: wakeCluster()
        }
    }

    private func snapshot(_ name: String, to storage: ModelStorage) throws -> StoredBackup {
        if isClusterDown { throw ModelError("no member serves") }
        var backup = StoredBackup()
        (backup.name, backup.sha256, backup.clusterID, backup.heldRevision) = (name, name, "7", revision)
        (backup.startTime, backup.finishTime) = (life.now, life.now)
        try storage.write(backup)
        return backup
    }

    // MARK: The cluster

    private func passOverCluster() throws {
        nextClusterPass = nil
        let records = entries.map(\.record).filter { $0.metadata.labels[EtcdCluster.label] != nil }
        var facts = ScheduleFacts(records, of: cluster, defaultDirectory: Self.directory, at: life.now)
        if policy.log != nil, let state = recording?.state {
            facts.recording = state
            if !state.isUnderway { recording = nil }
        }
        let schedule = ScheduleStep.step(cluster, facts, now: life.now)
        var next = try take(schedule.step)
        if var retention = schedule.retention {
            retention.listing = listing.collect(Self.job)
            if retention.prunesLog { retention.pruning = pruning.collect(Self.job) }
            next = try take(RetentionStep.step(next, retention, now: life.now))
        }
        cluster = next
        // A real cluster also has a pass every minute, which finds nothing new here.
        nextClusterPass = nextClusterPass ?? max(schedule.nextTime ?? life.now + .seconds(3600), life.now + lateness)
        checkPromises()
    }

    private func take(_ step: Step<EtcdCluster, ScheduleEffect>) throws -> EtcdCluster {
        for event in step.events { life.count(event.reason, "\(event.reason): \(event.message)") }
        for effect in step.effects {
            switch effect {
            case .create(let backup): create(backup)
            case .record(let spec, _, _):
                life.count("recording", "the recording starts in \(spec.place)")
                recording = recording ?? Recording(storage: storage(spec), nextTime: life.now + .seconds(5))
            case .stopRecording: stopRecording()
            case .collect: break
            case .endLog:
                pruning.cancel(Self.job)
                if recording?.state.isUnderway ?? false { stopRecording() } else { recording = nil }
            case .pruneLog(let spec, _, let revision, let delay): pruneLog(in: storage(spec), through: revision, delay)
            case .retain(let actions):
                for action in actions {
                    apply(action)
                    try mayKill()
                }
            }
            try mayKill()
        }
        return step.record
    }

    private func apply(_ action: RetentionAction) {
        switch action {
        case .dropFailure(let record):
            life.require(record.status.phase == .failed, .backupKept, "the record of \(record.name) is dropped")
            entry(of: record).map(delete)
        case .list(let present, let former, let names, _):
            listing.start(Self.job) { [unowned self] in try list(names, in: ([present] + former).map(storage)) }
        case .keep(let record, _):
            life.count("kept", "\(record.name) is kept for now")
            entry(of: record)?.record = record
        case .remove(let record, let news):
            life.count("pruned", news)
            life.require(
                record.metadata.labels[EtcdBackup.scheduledLabel] != nil, .backupKept, "a user has made \(record.name)")
            let hasNewer = entries.contains {
                listed.contains($0.storedName) && $0.record.heldRevision >= record.heldRevision
                    && $0.record.name != record.name && $0.record.status.phase == .succeeded
                    && $0.record.metadata.deletionTimestamp == nil
            }
            life.require(hasNewer, .backupKept, "no storage has a good backup after \(record.name)")
            entry(of: record)?.record = record
            entry(of: record).map(delete)
        }
    }

    private func list(_ names: Set<String>, in storages: [ModelStorage]) throws -> RetentionListing {
        try storages.first?.requireAnswer()
        var result = RetentionListing()
        result.isPartial = storages.contains { $0.trouble == .unavailable }
        for file in storages.filter({ $0.trouble != .unavailable }).flatMap(\.files)
        where !file.isAway && names.contains(file.figures.name) {
            result.stored.append(file.figures)
            result.kept[file.figures.name] = file.lockedUntil
        }
        listed = Set(result.stored.map(\.name))
        return result
    }

    // MARK: The change log

    /// Brings the recording up to the present; nothing has changed for it since the last call.
    private func record() {
        guard var job = recording, case .running(let progress) = job.state else { return }
        if let time = job.nextTime, time > life.now { return }
        if job.nextTime != nil { wakeCluster() }
        job.nextTime = nil
        if job.isCancelled {
            job.state = .cancelled
        } else if !isClusterDown, job.storage.trouble == nil {
            job.state = .running(ChangeLogPlan.Progress(revision: revision, time: life.now))
            job.storage.loggedUntil = life.now
        } else if progress == nil {
            job.state = .failed(ModelError("the recording cannot start"))
        }
        recording = job
    }

    /// A cancelled job takes a moment to end.
    private func stopRecording() {
        guard recording?.isCancelled == false else { return }
        recording?.isCancelled = true
        recording?.nextTime = life.now + .milliseconds(life.either(10, 2000))
    }

    private func pruneLog(in storage: ModelStorage, through revision: Int64, _ delay: Duration) {
        let needed = entries.map(\.record).first {
            $0.status.phase == .succeeded && $0.metadata.deletionTimestamp == nil && $0.status.storage == storage.spec
                && $0.heldRevision < revision
        }
        life.require(needed == nil, .backupKept, "the changes after \(needed?.name ?? "") are removed")
        pruning.start(Self.job, taking: delay + .seconds(1)) {
            try storage.requireAnswer()
            return revision
        }
    }

    // MARK: What the status promises

    private func checkPromises() {
        let conditions = cluster.status.conditions
        life.note(
            conditions.map { "\($0.type.rawValue) is \($0.status.rawValue) (\($0.reason))" }.joined(separator: ", "))
        if conditions[.logged]?.status == .true {
            let age = storage(policy.storage).loggedUntil.map { life.now - $0 }
            life.require(
                age.map { $0 <= .seconds(105) } ?? false, .freshEvidence,
                "Logged is True, but the storage has no changes of the last minutes")
        }
        guard let ready = conditions[.backupReady] else { return }
        life.count("BackupReady \(ready.reason)")
        guard ready.status == .true else { return }
        let newest = entries.first { $0.record.name == cluster.status.backup?.lastBackup }
        life.require(
            newest?.record.status.phase == .succeeded
                && life.now - (newest?.seenTime ?? Life.start) <= .seconds(10_801),
            .freshEvidence, "BackupReady is True, but no job has seen the backup for three hours")
        life.require(
            life.now - (newest?.record.finishTime ?? Life.start) <= period * 2 + .seconds(60), .freshEvidence,
            "BackupReady is True, although two backups were missed")
    }

    /// The longest time between two backups.
    var period: Duration { (policy.interval ?? .seconds(3600)) + policy.jitter }
}
