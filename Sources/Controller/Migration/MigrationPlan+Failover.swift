import Model
import Plans

/// Decides how the destination takes over from a lost source.
///
/// First it gets all changes that are recorded on this machine. While the destination is being refilled, its former
/// copy is used, unless the new one no longer needs the source.
extension MigrationPlan {
    /// The next step of a failover before the destination opens.
    static func failingOver(_ migration: EtcdMigration, _ facts: MigrationFacts) -> Step {
        guard migration.spec.method.restoresDestination else { return .failOver }
        guard let restore = facts.restore else { return .wait("the destination has not started yet") }
        guard restore.seeding == migration.status.seeding else {
            return facts.recording == .none ? .useCopy(restore.seeding) : .endFormer
        }
        // After a failed cut-over, the members may still run at their final addresses.
        guard restore.phase == .following || restore.isOpen else {
            return .wait("starting the destination, \(restore.progress)%: \(restore.message)")
        }
        return afterRecorded(migration, facts, .advance(.opening))
    }

    /// The next step of a failover while the destination is being filled; nil if the filling still needs the source.
    static func failingOverEarly(_ migration: EtcdMigration, _ facts: MigrationFacts) -> Step? {
        guard migration.spec.method == .exact, let restore = facts.restore else { return nil }
        switch restore.phase {
        // A complete copy.
        case .following, .opening:
            return restore.seeding == migration.status.seeding
                ? .advance(.replaying) : failingOver(migration, facts)
        // The snapshot is on this machine.
        case .restoring, .starting:
            return .wait("filling the destination, \(restore.progress)%: \(restore.message)")
        case .pending, .fetching, .proving, .succeeded, .failed: return nil
        }
    }

    /// Applies the recorded changes before `step`.
    static func afterRecorded(_ migration: EtcdMigration, _ facts: MigrationFacts, _ step: Step) -> Step {
        guard migration.spec.method == .exact else { return facts.following == .none ? step : .endFormer }
        // Two replications would write to the same destination.
        guard facts.following == .none, !facts.isFormerFollowing, facts.recording == .none else { return .endFormer }
        switch facts.recovery {
        case .none: return .applyRecorded
        case .underway: return .wait("applying the recorded changes of the source")
        case .done: return step
        case .failed(let failure):
            // If the changes do not fit, the destination serves without them; if it does not answer, it is waited for.
            let isFinal = failure.course != .again || failure.reason != "ClusterUnavailable"
            return isFinal && migration.status.failures >= 3 ? step : .retry(failure)
        }
    }

    /// Whether a completed migration lifts the freeze of its source.
    ///
    /// After a failover, both clusters may have changes that the other one lacks, so a person decides which one takes
    /// writes. A source with other keys stays in use.
    static func releasesSource(_ spec: EtcdMigrationSpec, _ status: EtcdMigrationStatus) -> Bool {
        spec.cutover.source != .frozen && (!status.hasFailedOver || !spec.selection.isEmpty)
    }

    /// The next step while the source is frozen after a failover, or is about to be.
    static func keepingFrozen(_ status: EtcdMigrationStatus, _ facts: MigrationFacts) -> Step {
        switch facts.freeze {
        case .none: .freezeSource
        case .underway: .idle
        case .done(.frozen(let revision)): .takeLateWrites(revision: revision, status.lateWrites)
        // The source has users or another alarm, which it did not have when it was checked.
        case .failed(let failure) where failure.course == .over: thaw(facts)
        case .done, .failed: .rest
        }
    }

    /// The lag at which the source is frozen, by the time that the cut-over has waited for a smaller one.
    ///
    /// The destination catches up at least as fast as the source made the changes, so this is also the longest time
    /// that it adds to the pause.
    static func lag(after waited: Duration) -> Duration { min(.milliseconds(500), .milliseconds(50) + waited / 10) }

    /// The longest lag with which a cut-over begins.
    static let longestLag = Duration.seconds(1)

    /// How long the source's revision must not change if only a person stops its writers.
    ///
    /// Clients that renew a key every ten seconds must be noticed.
    static func rest(within pause: Duration) -> Duration { min(.seconds(12), pause / 2) }
}
