import Model

/// Decides how soon a destination is refilled, when repeated refills are reported, and when they are forgotten.
///
/// A refill is necessary if the source compacted required changes, if changes are missing, or if another client writes
/// to the destination. Each of these can end at any time, so refilling is retried until it succeeds. Each refill reads
/// the whole source and quarantines the files of the one before it, so the delay grows.
///
/// The first refill begins at once, the next ones after 10 s, 20 s, 40 s and so on up to half an hour. Only the newest
/// former copy stays in quarantine. From the third refill on, the condition `Steady` is False; the count ends when the
/// destination has been equal for an hour.
enum MigrationRefill {
    /// The number of refills from which on the condition Steady is False, which the report shows.
    static let limit: Int64 = 3
    /// The maximum delay between two refills.
    static let longestPause = Duration.seconds(1800)
    /// How long source and destination must be equal before earlier refills are forgotten.
    static let calm = Duration.seconds(3600)

    /// The delay before a refill; the first one starts at once.
    static func pause(before refill: Int64) -> Duration {
        guard refill > 1 else { return .zero }
        return Backoff(first: .seconds(10), cap: longestPause).delay(afterFailures: refill - 1)
    }

    /// Whether source and destination have been equal for an hour, so that earlier refills do not matter.
    static func isStable(_ status: EtcdMigrationStatus, at now: Timestamp) -> Bool {
        guard let proven = status.conditions[.proven], proven.status == .true, let since = proven.lastTransitionTime
        else { return false }
        return now - since >= calm
    }

    /// The condition Steady; nil if the destination was never refilled.
    static func condition(_ status: EtcdMigrationStatus) -> Condition? {
        guard status.refills > 0 || status.conditions[.steady] != nil else { return nil }
        let times = status.refills == 1 ? "once" : "\(status.refills) times"
        guard status.refills >= limit, !status.phase.isOver else {
            return Condition(
                .steady, .true, reason: status.refills > 0 ? "FilledAnew" : "Steady",
                message: status.refills > 0
                    ? "the destination was refilled \(times); the last reason: \(status.reseedReason)"
                    : "no refill since the destination was last equal to the source for an hour")
        }
        let next = status.nextFillTime.map { "; the next refill is due at \($0)" } ?? ""
        return Condition(
            .steady, .false, reason: "FilledAnewRepeatedly",
            message:
                "the destination was refilled \(times) since it was last equal to the source for an hour; "
                + "the last reason: \(status.reseedReason)\(next)")
    }
}
