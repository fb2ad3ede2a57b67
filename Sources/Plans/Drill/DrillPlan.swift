package import Model

/// Decides when the next trial restore of a cluster is due, and what the earlier ones prove: a pure function.
package struct DrillPlan {
    /// The delays after trial restores that were not possible.
    static let retries: Backoff = Backoff(first: .seconds(300), cap: .seconds(3600))
    /// The delay after a failed trial restore, before a newer backup is tried.
    static let afterFailure = Duration.seconds(60)
    /// The delays after trial restores that found no keys again, as in a cluster that only holds locks.
    static let repetitions: Backoff = Backoff(first: .seconds(10), cap: .seconds(3600))
    /// How long a result remains valid if no trial restores are scheduled.
    static let trust = Duration.seconds(30 * 86400)

    private static let never = Timestamp(secondsSinceEpoch: .max / 2_000_000_000)

    /// The schedule; nil if no trial restores are scheduled.
    let policy: DrillPolicy?
    /// The results so far.
    let status: ClusterDrillStatus

    package init(_ policy: DrillPolicy?, _ status: ClusterDrillStatus?) {
        self.policy = policy
        self.status = status ?? ClusterDrillStatus()
    }

    /// When the next scheduled trial restore is due; nil if none is scheduled or no backup exists.
    package func due(newest: EtcdBackup?, at now: Timestamp) -> Timestamp? {
        guard let policy, !policy.suspend, let newest else { return nil }
        guard let last = status.history.first, let end = last.completionTime, !end.isAhead(of: now) else {
            return now
        }
        switch last.verdict {
        case .passed where last.lapse != nil:
            let empty: Int = status.history.prefix { $0.lapse != nil && $0.keys == 0 }.count
            return empty > 1
                ? min(end + Self.repetitions.delay(afterFailures: empty - 1), next(after: end, by: policy)) : now
        case .passed: return status.proof == nil ? now : next(after: end, by: policy)
        case .failed:
            // A newer backup may be good; it is tried at once, without waiting for the schedule.
            let isNewer = newest.metadata.name != last.backup && (newest.status.completionTime ?? end) > end
            return isNewer ? end + Self.afterFailure : next(after: end, by: policy)
        case .unknown:
            let inARow = status.history.prefix { $0.verdict == .unknown }.count
            return end + Self.retries.delay(afterFailures: inARow)
        }
    }

    private func next(after end: Timestamp, by policy: DrillPolicy) -> Timestamp {
        if let interval = policy.interval { return end + interval }
        guard let line = policy.schedule, let schedule = try? CronLine(line) else { return Self.never }
        return schedule.next(after: end) ?? Self.never
    }

    /// When the last successful trial restore becomes too old: after two missed ones in a row.
    package var staleTime: Timestamp? {
        guard let end = status.lastSuccess?.completionTime else { return nil }
        guard let policy else { return end + Self.trust }
        return next(after: next(after: end, by: policy), by: policy)
    }

    /// Whether backups can be restored, by the trial restores so far; nil if none is scheduled and none was made.
    package func condition(at now: Timestamp) -> Condition? {
        guard policy != nil || !status.history.isEmpty else { return nil }
        let latest = status.history.first
        let unable = latest.flatMap { $0.verdict == .unknown ? $0 : nil }
        let note = unable.map { "; the last trial restore was not possible: \($0.message)" } ?? ""
        guard let proof = status.proof else {
            return Condition(
                .drilled, .unknown, reason: unable?.reason ?? "NoneYet",
                message: unable.map { "the trial restore was not possible: \($0.message)" }
                    ?? status.outdatedSuccess ?? "no trial restore was made yet")
        }
        // A later attempt without a result does not clear a failure.
        if proof.verdict == .failed {
            return Condition(.drilled, .false, reason: "DrillFailed", message: proof.message + note)
        }
        let age = proof.completionTime.map { (now - $0).ageText } ?? ""
        if let unable {
            return Condition(
                .drilled, .unknown, reason: unable.reason, message: "\(proof.message), \(age) ago\(note)")
        }
        if let staleTime, now > staleTime {
            return Condition(
                .drilled, .unknown, reason: "DrillOverdue",
                message: "the last trial restore is \(age) old: \(proof.message)")
        }
        return Condition(.drilled, .true, reason: "DrillPassed", message: proof.message)
    }
}
