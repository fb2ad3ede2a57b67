/// Decides how changed rights are read, so that a storm of changes costs a member little and is still noted in a minute.
///
/// Only a snapshot has the passwords, and it takes one request for any number of users. Where snapshots are slow, a *survey*
/// asks for the users and roles in between.
struct RightsPace {
    enum Reading: Equatable {
        case snapshot
        case survey
    }

    /// What the last note lacks.
    enum Lack {
        case nothing
        case passwords
        /// A change that the auth revision shows.
        case change
        /// A change that only a snapshot can show, because the members hide their auth revision.
        case possibleChange
    }

    /// The time between two questions to the members.
    let interval: Duration
    private var isInSnapshot: Bool = false
    /// Whether the last snapshot has taken so long that the next one is late.
    private var isSlow: Bool = false
    private var nextSnapshot: ContinuousClock.Instant?
    private var nextSurvey: ContinuousClock.Instant?

    init(interval: Duration) { self.interval = interval }

    /// The reading that begins now; nil if none is needed or allowed.
    mutating func begin(for lack: Lack, at now: ContinuousClock.Instant) -> Reading? {
        guard lack != .nothing else { return nil }
        if !isInSnapshot, nextSnapshot ?? now <= now {
            isInSnapshot = true
            return .snapshot
        }
        return lack == .change && (isInSnapshot || isSlow) && nextSurvey ?? now <= now ? .survey : nil
    }

    /// Notes the end of a reading, also of one that has failed.
    ///
    /// Each kind begins at most in every second round. Snapshots take at most a tenth of the time, and surveys half of it.
    mutating func end(_ reading: Reading, begun: ContinuousClock.Instant, at now: ContinuousClock.Instant) {
        switch reading {
        case .snapshot:
            isInSnapshot = false
            isSlow = (now - begun) * 10 > interval * 1.9
            nextSnapshot = begun + max(interval * 1.9, (now - begun) * 10)
        case .survey: nextSurvey = begun + max(interval * 1.9, (now - begun) * 2)
        }
    }
}
