package import Model

/// Checks every hour whether a finished backup is still in its storage.
///
/// A backup exists only while its manifest exists, so a record without one must not look healthy.
///
/// The check reads the manifest and the sizes of its objects. All stored bytes are read and verified on request, by an
/// annotation, and before a backup that was lost or without its key counts as good again. The check runs as a job,
/// so that a storage that does not answer delays only such checks.
package enum BackupPresence {
    /// The backup that the storage holds.
    package struct Found: Sendable {
        let sha256: String
        /// The request that asked for a complete verification; nil if only the manifest was read.
        let request: String?
        /// The end of its object lock; nil without one.
        package var lockedUntil: Timestamp?
        /// Whether another client has deleted or overwritten it, so that only the lock keeps it.
        package var isHidden: Bool = false
        /// What a restore would say about it, as clauses; only a complete verification looks for that.
        package var caveats: [String] = []

        package init(sha256: String, request: String? = nil) { (self.sha256, self.request) = (sha256, request) }
    }

    /// What is known about a finished backup.
    package struct Facts: Sendable {
        let check: JobState<Never, Found>
        /// Whether it is in a directory and was last seen by a former leader, which may be on another host.
        package var isUnseen: Bool = false
        /// Whether its Secret has its key; nil if it has no key, or if that is unknown.
        package var isKeyHeld: Bool?

        package init(check: JobState<Never, Found>) { self.check = check }
    }

    enum Finding: Equatable {
        /// The backup is stored as its record says.
        case there
        /// The backup is missing or was replaced; the reason is a sentence.
        case gone(String)
        /// The storage could not be checked; the reason is a sentence.
        case unknown(String)
    }

    /// The interval between two checks of a backup.
    static let interval = Duration.seconds(3600)
    /// The delay before a failed check is repeated.
    static let retryDelay = Duration.seconds(300)

    /// The interval between two checks that read all bytes of a backup which is probably still bad.
    private static let wholeInterval = Duration.seconds(86_400)

    /// The reason of the condition Stored if the storage has no such backup.
    private static let missing = "Lost"
    /// The reason of the condition Stored if the stored bytes are not those of the backup.
    private static let damaged = "Damaged"
    /// The reason of the condition Stored if the backup cannot be read with the present keys.
    private static let keyMissing = "KeyMissing"

    /// When a backup is checked next; the checks are spread over ten minutes, so that thousands do not run at once.
    static func due(_ backup: EtcdBackup) -> Timestamp {
        let last = backup.status.checkedTime ?? backup.status.completionTime ?? Timestamp(secondsSinceEpoch: 0)
        let spread = backup.metadata.uid.utf8.reduce(UInt64(17)) { $0 &* 31 &+ UInt64($1) } % 600
        // A damaged backup is read completely.
        let pause = backup.status.conditions[.stored]?.reason == damaged ? wholeInterval : interval
        let usual: Timestamp = last + pause + .seconds(Int64(spread))
        guard backup.status.conditions[.stored]?.reason == EtcdBackup.hiddenReason else { return usual }
        // A hidden backup is lost when its lock ends. The lock of its manifest ends shortly after that of its data.
        return min(usual, max(backup.status.lockedUntil ?? last, last + retryDelay))
    }

    /// The request for a complete verification that is still open.
    private static func request(of backup: EtcdBackup) -> String? {
        let wish = backup.metadata.annotations[EtcdBackup.verifyAnnotation]
        return wish == backup.status.verifyRequest ? nil : wish
    }

    /// The record with a request for a complete verification; nil if a request is open already.
    static func requestingVerification(of backup: EtcdBackup, at now: Timestamp) -> EtcdBackup? {
        guard request(of: backup) == nil else { return nil }
        var asking: EtcdBackup = backup
        asking.metadata.annotations[EtcdBackup.verifyAnnotation] = now.description
        return asking
    }

    /// The result for a record, from the answer of the archive.
    static func judge(_ result: Result<Found, any Error>, of backup: EtcdBackup) -> Finding {
        switch result {
        case .success(let stored) where stored.sha256 == backup.status.sha256: return .there
        case .success:
            return .gone("another backup has replaced it: the stored SHA-256 differs from that of this record")
        case .failure(let error):
            return [.notFound, .damaged].contains(BackupFailure.kind(of: error))
                ? .gone("\(error)") : .unknown("\(error)")
        }
    }

    /// Takes the next step of checking a finished backup.
    static func check(_ step: inout Step<EtcdBackup, BackupEffect>, _ facts: Facts, now: Timestamp) -> Outcome {
        let waiting = Outcome.again(after: .seconds(30), because: "the storage is being checked for the backup")
        guard !facts.check.isUnderway else { return waiting }
        let request = request(of: step.record)
        if let result = BackupFailure.result(of: facts.check) {
            let stored = try? result.get()
            // A failed check also answers the request; to repeat it, a person makes a new request.
            if let request, stored == nil || stored?.request == request { step.record.status.verifyRequest = request }
            if stored?.request != nil { step.record.status.verifiedTime = now.wholeSeconds }
            let outcome = conclude(&step, result, at: now)
            // A request that arrived during another check is still open.
            return Self.request(of: step.record) == nil
                ? outcome : .again(after: .zero, because: "a complete verification was requested")
        }
        let (backup, due) = (step.record, due(step.record))
        // The key was added to its Secret, or removed, since the last check.
        let isKeyNews = facts.isKeyHeld == (backup.status.conditions[.stored]?.reason == keyMissing)
        guard due <= now || request != nil || isCheckedAhead(backup, of: now) || facts.isUnseen || isKeyNews else {
            return .again(after: due - now, because: "the next check of the storage is due")
        }
        guard let storage = backup.status.storage else { return .settled }
        step.effects.append(.check(storage, isWhole: request != nil || needsProof(backup), request: request))
        return waiting
    }

    /// Whether only a complete verification can show that the backup is good.
    ///
    /// Damaged bytes can have the right size, and a key with the right name can be another one. A missing backup
    /// may have been damaged before, which its record no longer shows.
    static func needsProof(_ backup: EtcdBackup) -> Bool {
        backup.status.phase == .lost || backup.status.conditions[.stored]?.reason == keyMissing
    }

    /// Whether the last check has not found the backup; the storage may have it again.
    package static func wasMissing(_ backup: EtcdBackup) -> Bool {
        backup.status.phase == .lost && backup.status.conditions[.stored]?.reason == missing
    }

    /// Whether the last check lies in the future, because the clock was set back since then.
    private static func isCheckedAhead(_ backup: EtcdBackup, of now: Timestamp) -> Bool {
        (backup.status.checkedTime ?? backup.status.completionTime)?.isAhead(of: now) ?? false
    }

    /// Why a backup is not known to be stored, as the reason of its condition.
    static func cause(of result: Result<Found, any Error>, _ finding: Finding) -> String {
        if case .failure(let error) = result {
            if BackupFailure.kind(of: error) == .notFound { return missing }
            if [.keyMissing, .wrongKey].contains(BackupFailure.kind(of: error)) { return keyMissing }
        }
        if case .gone = finding { return damaged }
        return "StorageUnavailable"
    }

    private static func conclude(
        _ step: inout Step<EtcdBackup, BackupEffect>, _ result: Result<Found, any Error>, at now: Timestamp
    ) -> Outcome {
        let finding = Self.judge(result, of: step.record)
        let before = step.record.status.phase
        switch finding {
        case .there:
            step.record.status.phase = .succeeded
            step.record.status.checkedTime = now.wholeSeconds
            noteLock(try? result.get(), &step, at: now)
            if before == .lost {
                step.normal("BackupFound", "the backup is in its storage again")
            }
        case .gone(let reason):
            step.record.status.phase = .lost
            step.record.status.lockedUntil = nil
            step.record.status.checkedTime = now.wholeSeconds
            set(.stored, .false, Self.cause(of: result, finding), reason, &step.record, now)
            set(.ready, .false, "Lost", reason, &step.record, now)
            if before != .lost { step.warning("BackupLost", reason) }
        case .unknown(let reason):
            let cause = Self.cause(of: result, finding)
            // A failure of the storage must not end the need for a proof of the key.
            if cause != keyMissing, step.record.status.conditions[.stored]?.reason == keyMissing { break }
            set(.stored, .unknown, cause, reason, &step.record, now)
        }
        step.effects.append(.wakeCluster)
        if case .failure(let error) = result, BackupFailure.kind(of: error) == .wrongKey {
            // A change of the Secret wakes the backup earlier.
            return .again(after: Self.wholeInterval, because: "all bytes were read with the wrong key")
        }
        if case .unknown = finding {
            return .again(after: Self.retryDelay, because: "the storage could not be checked for the backup")
        }
        return .again(
            after: min(Self.interval, due(step.record) - now), because: "the next check of the storage is due")
    }

    private static func noteLock(_ found: Found?, _ step: inout Step<EtcdBackup, BackupEffect>, at now: Timestamp) {
        step.record.status.lockedUntil = found?.lockedUntil
        let caveats: [String] = found?.caveats ?? []
        step.record.status.caveats = caveats
        guard found?.isHidden ?? false else {
            let but: String = caveats.isEmpty ? "" : ", but \(caveats.joined(separator: "; "))"
            return set(.stored, .true, "Found", "the backup is in its storage\(but)", &step.record, now)
        }
        let message: String = "another client has deleted or overwritten the backup; only object lock keeps it"
        if step.record.status.conditions[.stored]?.reason != EtcdBackup.hiddenReason {
            step.warning("BackupHidden", message)
        }
        set(.stored, .true, EtcdBackup.hiddenReason, message, &step.record, now)
    }

    private static func set(
        _ type: ConditionType, _ status: ConditionStatus, _ reason: String, _ message: String,
        _ backup: inout EtcdBackup, _ now: Timestamp
    ) {
        backup.status.conditions.set(
            Condition(type, status, reason: reason, message: message), at: now,
            generation: backup.metadata.generation)
    }
}
