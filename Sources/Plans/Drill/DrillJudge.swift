package import Model

/// Judges a trial restore by the cluster that was restored: a pure function of records and time.
///
/// A trial restore has failed if the backup or a segment is damaged or missing, or if the member does not serve, has
/// other data or takes no write. It is unknown without a matching etcd, a port, space or the key, if the storage is silent
/// for a minute, or if retention deleted the backup. An unknown result neither clears a failure nor confirms a success.
package enum DrillJudge {
    /// The state of a trial restore.
    package enum State: Equatable {
        case underway
        case over(DrillVerdict, reason: String, message: String)
    }

    /// How long an obstacle may last before the trial restore ends.
    static let patience = Duration.seconds(60)
    /// The time limit of a trial restore.
    static let limit = Duration.seconds(6 * 3600)

    /// Reasons of a failed restore that show a fault of the backup or its log; all others prove nothing about the
    /// backup.
    private static let faultsOfBackup: Set<String> = [
        "BackupDamaged", "BackupMissing", "ProofFailed", "DataLost", "MembersDoNotServe", "QuotaExceeded",
        // The log was recorded as complete up to this revision.
        "LogDamaged", "NotRecoverable",
    ]

    /// Judges the restored cluster.
    ///
    /// - Parameters:
    ///   - copy: The cluster that the trial restore created.
    ///   - backup: The record of the backup; nil if it is deleted or being deleted, together with its files.
    ///   - run: The trial restore.
    ///   - now: The current time.
    /// - Returns: The state.
    package static func judge(_ copy: EtcdCluster, _ backup: EtcdBackup?, _ run: DrillRun, at now: Timestamp) -> State {
        let restore = copy.status.restore
        switch restore?.phase {
        case .succeeded: return compare(restore ?? ClusterRestoreStatus(), backup, run)
        case .failed: return fail(copy, backup, run)
        default: break
        }
        if copy.status.phase == .failed, let since = run.troubleTime, now - since >= patience {
            return fail(copy, backup, run)
        }
        if let start = run.startTime, now - start > limit {
            return .over(
                .unknown, reason: "TooSlow",
                message:
                    "\(run.backup) was not restored within \(limit.goText); the last state was: "
                    + "\(restore?.message ?? "unknown")")
        }
        return .underway
    }

    /// Whether an obstacle stops the restore at the moment.
    package static func hasFailed(_ copy: EtcdCluster) -> Bool { copy.status.phase == .failed }

    private static func fail(_ copy: EtcdCluster, _ backup: EtcdBackup?, _ run: DrillRun) -> State {
        let restored = copy.status.conditions[.restored]
        let condition = copy.status.restore == nil ? copy.status.conditions[.ready] : restored
        let reason = condition?.reason ?? "Unknown"
        let operation = copy.status.lastOperation
        let message = operation?.state == "Error" ? operation?.description ?? "" : condition?.message ?? ""
        guard backup != nil else {
            return .over(
                .unknown, reason: "BackupRemoved",
                message: "\(run.backup) was removed during the trial restore: \(message)")
        }
        return .over(
            faultsOfBackup.contains(reason) ? .failed : .unknown, reason: reason,
            message: "\(run.backup)\(run.copy.asOrigin): \(message)")
    }

    /// The restore has already compared every figure with the manifest; here they are compared with the backup's
    /// record.
    private static func compare(_ restore: ClusterRestoreStatus, _ backup: EtcdBackup?, _ run: DrillRun) -> State {
        if let backup {
            let own = restore.backupRevision ?? restore.revision
            var figures = [("revision", backup.status.revision, own)]
            // The figures after the replayed log are in no record; the restore computed them before and after starting
            // the members.
            if restore.backupRevision == nil {
                figures += [
                    ("keys", backup.status.keys, restore.keys), ("leases", backup.status.leases, restore.leases),
                    ("HashKV", backup.status.hashKV, restore.hashKV),
                ]
            }
            for (name, wanted, found) in figures {
                if let wanted, wanted != found { return differ(run, name, wanted, found) }
            }
        }
        if let wanted = run.revision, wanted != restore.revision {
            return differ(run, "revision", wanted, restore.revision)
        }
        let time: String = run.time.map { " as of \($0)" } ?? ""
        return .over(
            .passed, reason: "DrillPassed",
            message:
                "restored \(run.backup)\(restore.replayedText)\(time)\(run.copy.asOrigin): revision \(restore.revision ?? 0), "
                + "\((restore.keys ?? 0).counted("key")), \((restore.leases ?? 0).counted("lease")), HashKV \(restore.hashKV ?? 0)"
        )
    }

    private static func differ(_ run: DrillRun, _ figure: String, _ wanted: Int64, _ found: Int64?) -> State {
        .over(
            .failed, reason: "FiguresDiffer",
            message:
                "\(run.backup) was restored with \(figure) \(found.map { "\($0)" } ?? "unknown"), but its record has "
                + "\(wanted)")
    }

    /// The result of a trial restore that has ended, with its measurements.
    package static func result(
        _ verdict: DrillVerdict, _ reason: String, _ message: String, of run: DrillRun, _ copy: EtcdCluster?,
        at now: Timestamp
    ) -> DrillResult {
        var result = DrillResult()
        result.backup = run.backup
        result.copy = run.copy
        result.verdict = verdict
        result.reason = reason
        result.message = message
        result.startTime = run.startTime
        result.completionTime = now.wholeSeconds
        result.version = run.version
        (result.request, result.subject) = (run.request, run.subject)
        guard verdict == .passed, let restore = copy?.status.restore else { return result }
        result.backupRevision = restore.backupRevision
        result.revision = restore.revision
        result.keys = restore.keys
        result.leases = restore.leases
        result.hashKV = restore.hashKV
        result.size = restore.size
        result.recoveryTime = run.recordTime.map { Self.milliseconds(from: $0, to: now) }
        let order = [RestorePhase.fetching, .restoring, .starting, .proving].map(\.rawValue)
        for (index, phase) in order.enumerated() {
            guard let start = run.phases[phase] else { continue }
            let end = order[(index + 1)...].lazy.compactMap { run.phases[$0] }.first ?? now
            result.phases[phase] = milliseconds(from: start, to: end)
        }
        return result
    }

    private static func milliseconds(from start: Timestamp, to end: Timestamp) -> Duration {
        .milliseconds((max(.zero, end - start).nanoseconds + 500_000) / 1_000_000)
    }
}
