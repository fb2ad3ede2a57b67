import Archive
import ControllerRuntime
import Model
import Plans
import Store

/// Checks every hour whether a finished backup is still in its storage.
///
/// A backup exists only while its manifest exists, so a record without one must not look healthy.
///
/// The check reads the manifest and the sizes of its objects. All stored bytes are read and verified on request, by an
/// annotation, and before a backup that was damaged or without its key counts as good again. The check runs as a job,
/// so that a storage that does not answer delays only such checks.
struct BackupPresence {
    /// The backup that the storage holds.
    struct StoredBackup: Sendable {
        /// The manifest.
        var manifest: BackupManifest
        /// The request that asked for a complete verification; nil if only the manifest was read.
        var request: String?
    }

    /// The result of a check.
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

    private static let job = "presence"
    /// The reason of the condition Stored if the storage has no such backup.
    private static let missing = "Lost"
    /// The reason of the condition Stored if the stored bytes are not those of the backup.
    private static let damaged = "Damaged"
    /// The reason of the condition Stored if the backup cannot be read with the present keys.
    private static let keyMissing = "KeyMissing"

    let services: ControllerServices

    /// When a backup is checked next; the checks are spread over ten minutes, so that thousands do not run at once.
    static func due(_ backup: EtcdBackup) -> Timestamp {
        let last = backup.status.checkedTime ?? backup.status.completionTime ?? Timestamp(secondsSinceEpoch: 0)
        let spread = backup.metadata.uid.utf8.reduce(UInt64(17)) { $0 &* 31 &+ UInt64($1) } % 600
        // A damaged backup is read completely.
        let pause = backup.status.conditions[.stored]?.reason == damaged ? wholeInterval : interval
        return last + pause + .seconds(Int64(spread))
    }

    /// The request for a complete verification that is still open.
    private static func request(of backup: EtcdBackup) -> String? {
        let wish = backup.metadata.annotations[EtcdBackup.verifyAnnotation]
        return wish == backup.status.verifyRequest ? nil : wish
    }

    /// The result for a record, from the answer of the archive.
    static func judge(_ result: Result<StoredBackup, any Error>, of backup: EtcdBackup) -> Finding {
        switch result {
        case .success(let stored) where stored.manifest.file.sha256 == backup.status.sha256: return .there
        case .success:
            return .gone("another backup has replaced it: the stored SHA-256 differs from that of this record")
        case .failure(let error as ArchiveError):
            switch error.code {
            case .notFound, .contradiction, .invalidManifest: return .gone("\(error)")
            default: return .unknown("\(error)")
            }
        case .failure(let error): return .unknown("\(error)")
        }
    }

    /// Takes the next step of checking a finished backup.
    func check(_ backup: inout EtcdBackup, at now: Timestamp = .now) async -> Outcome {
        switch await services.presence.state(of: Self.job, for: backup) {
        case .waiting, .running:
            return .again(after: .seconds(30), because: "the storage is being checked for the backup")
        case .finished:
            guard let result = await services.presence.takeResult(of: Self.job, for: backup) else {
                return .again(after: .zero, because: "the result was just read")
            }
            let stored = try? result.get()
            // A failed check also answers the request; to repeat it, a person makes a new request.
            if let request = Self.request(of: backup), stored == nil || stored?.request == request {
                backup.status.verifyRequest = request
            }
            if stored?.request != nil { backup.status.verifiedTime = now.wholeSeconds }
            let outcome = conclude(&backup, result, at: now)
            // A request that arrived during another check is still open.
            return Self.request(of: backup) == nil
                ? outcome : .again(after: .zero, because: "a complete verification was requested")
        case nil: break
        }
        let due = Self.due(backup)
        let request = Self.request(of: backup)
        // The directory of a former leader may be on another machine.
        let isDoubtful = Self.isCheckedAhead(backup, of: now) || services.archives.directories.isUnseen(backup)
        let isUrgent = isDoubtful ? true : await isKeyNews(backup)
        guard due <= now || request != nil || isUrgent else {
            return .again(after: due - now, because: "the next check of the storage is due")
        }
        guard let spec = backup.status.storage else { return .settled }
        let id = backup.storedID
        let (archives, secrets) = (services.archives, services.access.secrets(of: backup))
        let keys = BackupKeys(store: services.store)
        let (encryption, namespace) = (backup.status.encryption, backup.metadata.namespace)
        let isWhole = request != nil || Self.needsProof(backup)
        let uid = backup.metadata.uid
        await services.presence.start(Self.job, for: backup, needing: isWhole ? VerificationTurns.resource : "") { _ in
            let archive = try await archives.archive(
                spec, with: secrets, keys: try await keys.keyring(encryption, in: namespace))
            let manifest =
                isWhole
                ? try await VerificationTurns.run(for: uid) { try await archive.verify(id) }
                : try await archive.confirm(id)
            return StoredBackup(manifest: manifest, request: request)
        }
        return .again(after: .seconds(30), because: "the storage is being checked for the backup")
    }

    /// Whether only a complete verification can show that the backup is good.
    ///
    /// Damaged bytes can have the right size, and a key with the right name can be another one.
    static func needsProof(_ backup: EtcdBackup) -> Bool {
        let reason = backup.status.conditions[.stored]?.reason
        return backup.status.phase == .lost ? reason != missing : reason == keyMissing
    }

    /// Whether the last check lies in the future, because the clock was set back since then.
    private static func isCheckedAhead(_ backup: EtcdBackup, of now: Timestamp) -> Bool {
        (backup.status.checkedTime ?? backup.status.completionTime)?.isAhead(of: now) ?? false
    }

    /// Whether the key of the backup was added to its Secret or removed since the last check.
    private func isKeyNews(_ backup: EtcdBackup) async -> Bool {
        guard let name = backup.status.encryption?.secretRef.name, !backup.status.keyID.isEmpty else { return false }
        // If the store does not answer, the next check reports it.
        guard let secret = try? await services.access.secrets(of: backup).find(name) as Secret?? else { return false }
        let isHeld = secret.flatMap { try? BackupKeyring($0) }?.contains(backup.status.keyID) ?? false
        return isHeld == (backup.status.conditions[.stored]?.reason == Self.keyMissing)
    }

    /// Why a backup is not known to be stored, as the reason of its condition.
    static func cause(of result: Result<StoredBackup, any Error>, _ finding: Finding) -> String {
        if case .failure(let error as ArchiveError) = result {
            if error.code == .notFound { return missing }
            if [.keyMissing, .wrongKey, .invalidKey].contains(error.code) { return keyMissing }
        }
        if case .gone = finding { return damaged }
        return "StorageUnavailable"
    }

    private func conclude(
        _ backup: inout EtcdBackup, _ result: Result<StoredBackup, any Error>, at now: Timestamp
    ) -> Outcome {
        let finding = Self.judge(result, of: backup)
        let before = backup.status.phase
        switch finding {
        case .there:
            backup.status.phase = .succeeded
            backup.status.checkedTime = now.wholeSeconds
            set(.stored, .true, "Found", "the backup is in its storage", &backup, now)
            set(.ready, .true, "BackupSucceeded", backup.status.message, &backup, now)
            if before == .lost {
                services.events.normal(backup, "BackupFound", "the backup is in its storage again")
            }
        case .gone(let reason):
            backup.status.phase = .lost
            backup.status.checkedTime = now.wholeSeconds
            set(.stored, .false, Self.cause(of: result, finding), reason, &backup, now)
            set(.ready, .false, "Lost", reason, &backup, now)
            if before != .lost { services.events.warning(backup, "BackupLost", reason) }
        case .unknown(let reason):
            set(.stored, .unknown, Self.cause(of: result, finding), reason, &backup, now)
        }
        services.wakeups.wake(
            RecordID(EtcdCluster.kind, namespace: backup.metadata.namespace, name: backup.spec.clusterRef.name))
        if case .failure(let error as ArchiveError) = result, error.code == .wrongKey {
            // A change of the Secret wakes the backup earlier.
            return .again(after: Self.wholeInterval, because: "all bytes were read with the wrong key")
        }
        if case .unknown = finding {
            return .again(after: Self.retryDelay, because: "the storage could not be checked for the backup")
        }
        return .again(after: Self.interval, because: "the next check of the storage is due")
    }

    private func set(
        _ type: ConditionType, _ status: ConditionStatus, _ reason: String, _ message: String,
        _ backup: inout EtcdBackup, _ now: Timestamp
    ) {
        backup.status.conditions.set(
            Condition(type, status, reason: reason, message: message), at: now,
            generation: backup.metadata.generation)
    }
}
