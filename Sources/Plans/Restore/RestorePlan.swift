package import Model

/// Decides the next action of a restore: a pure function of the stored phase and the state of its work.
///
/// Each phase is stored before its work starts, and its work can be repeated from the start. So after a crash at any
/// moment, the next controller repeats the stored phase, with the same result.
package enum RestorePlan {
    /// The state of the current phase's work.
    package enum Work: Equatable {
        /// The work has not started.
        case none
        /// The work is running, or waits for other restores.
        case underway
        case done
        case failed(RestoreFailure)
        /// The controller is stopping, or the record is being deleted.
        case interrupted
    }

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

    /// The next action; a cluster that a migration fills starts to serve when the migration requires it.
    ///
    /// With `opensInPlace`, the verified members continue to run and get clients.
    package static func next(
        in phase: RestorePhase, _ work: Work, failures: Int64, isMigration: Bool = false, opensInPlace: Bool = false
    ) -> Action {
        switch (phase, work) {
        case (.succeeded, _), (.failed, _): .nothing
        case (_, .failed(let failure)): next(after: failure, in: phase, failures: failures)
        case (.pending, _): .choose
        case (_, .none), (_, .interrupted): .begin
        case (_, .underway): .wait
        case (.fetching, .done): .advance(.restoring)
        case (.restoring, .done): .advance(.starting)
        case (.starting, .done): .advance(isMigration ? .following : opensInPlace ? .succeeded : .proving)
        case (.following, .done): .wait
        case (.opening, .done): .advance(.opening)
        case (.proving, .done): .advance(.succeeded)
        }
    }

    private static func next(after failure: RestoreFailure, in phase: RestorePhase, failures: Int64) -> Action {
        switch failure.course {
        case .over: .giveUp(failure)
        // The copy is fetched again only after every second failure, as it may be intact, and only before members have
        // run.
        case .fetchAgain where phase == .restoring && failures % 2 == 0: .advance(.fetching)
        case .again, .fetchAgain: .retry(failure, after: wait(after: failures))
        }
    }

    /// The delay doubles after each failure, up to a minute.
    package static func wait(after failures: Int64) -> Duration {
        Backoff(first: .seconds(1), cap: .seconds(60)).delay(afterFailures: failures + 1)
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
