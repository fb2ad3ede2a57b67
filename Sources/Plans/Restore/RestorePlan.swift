package import Model

/// Decides the next action of a restore: a pure function of the stored phase and the state of its work.
///
/// Each phase is stored before its work starts, and its work can be repeated from the start. So after a crash at any
/// moment, the next controller repeats the stored phase, with the same result.
package enum RestorePlan {
    package typealias Work = JobState<RestoreProgress, RestoreResult>

    package enum Action: Equatable {
        /// Choose the backup, and store the choice.
        case choose
        /// Start the work of the phase.
        case begin
        /// Wait and check again.
        case wait
        /// Store the next phase.
        case advance(RestorePhase)
        /// Report the failure, and repeat the phase after a delay.
        case retry(RestoreFailure, after: Duration)
        /// Report the failure, and start no member.
        case giveUp(RestoreFailure)
        /// Do nothing: the restore has ended.
        case nothing
    }

    private static let backoff: Backoff = Backoff(first: .seconds(1), cap: .seconds(60))

    /// The next action; a cluster that a migration fills starts to serve when the migration requires it.
    ///
    /// With `opensInPlace`, the verified members continue to run and get clients. `isRaised` is true after a failover.
    package static func next(
        in phase: RestorePhase, _ work: Work, failures: Int64, isMigration: Bool = false, isRaised: Bool = false,
        opensInPlace: Bool = false
    ) -> Action {
        switch (phase, work) {
        case (.succeeded, _), (.failed, _): .nothing
        case (_, .failed(let error)): next(after: error, in: phase, failures: failures, isRaised: isRaised)
        case (.pending, _): .choose
        case (_, .absent), (_, .cancelled): .begin
        case (_, .waiting), (_, .running): .wait
        case (.fetching, .succeeded): .advance(.restoring)
        case (.restoring, .succeeded): .advance(.starting)
        case (.starting, .succeeded): .advance(isMigration ? .following : opensInPlace ? .succeeded : .proving)
        case (.following, .succeeded): .wait
        case (.opening, .succeeded): .advance(.opening)
        case (.proving, .succeeded): .advance(.succeeded)
        }
    }

    private static func next(after error: any Error, in phase: RestorePhase, failures: Int64, isRaised: Bool) -> Action
    {
        var failure: RestoreFailure = error as? RestoreFailure ?? RestoreFailure(delayedBy: error)
        // After a failover, this is the only copy of the data: it is neither given up nor fetched again.
        if isRaised { failure.course = .again }
        return switch failure.course {
        case .over: .giveUp(failure)
        // The copy is fetched again only after every second failure, as it may be intact, and only before members have
        // run.
        case .fetchAgain where phase == .restoring && failures % 2 == 0: .advance(.fetching)
        case .again, .fetchAgain: .retry(failure, after: backoff.delay(afterFailures: failures + 1))
        }
    }

    /// The progress of the whole restore in percent, from the completed part of a phase.
    package static func percent(_ phase: RestorePhase, _ part: Double) -> Int64 {
        let (start, end): (Double, Double) =
            switch phase {
            case .pending: (0, 0)
            case .fetching: (0, 45)
            case .restoring: (45, 75)
            case .starting: (75, 90)
            case .following, .opening: (90, 90)
            case .proving: (90, 99)
            case .succeeded, .failed: (100, 100)
            }
        return Int64(start + (end - start) * min(1, max(0, part)))
    }
}
