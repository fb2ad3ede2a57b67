import Model

extension EtcdBackup {
    /// Sets Ready of a backup that has ended: it is True if the backup is stored, and its data is not in doubt.
    ///
    /// No edit of the spec repeats a backup, so the result counts for each generation.
    mutating func showReadiness(at now: Timestamp) {
        guard let ready = readiness else { return }
        status.conditions.set(ready, at: now, generation: metadata.generation)
    }

    private var readiness: Condition? {
        switch status.phase {
        case .pending, .running: return nil
        case .failed, .lost: return status.conditions[.ready]
        case .succeeded: break
        }
        if isInDoubt {
            let reason: String = isWithdrawn ? Self.withdrawnReason : "BackupInDoubt"
            return Condition(.ready, .false, reason: reason, message: status.message)
        }
        if let stored = status.conditions[.stored], stored.status == .unknown {
            return Condition(.ready, .unknown, reason: stored.reason, message: stored.message)
        }
        return Condition(.ready, .true, reason: "BackupSucceeded", message: status.message)
    }
}
