import Model

@testable import Plans

/// The two clusters of a migration and its recorded changes: all that outlives the controller.
///
/// Both clusters have one history, so a revision stands for the data.
final class MigrationClusters {
    let life: Life
    /// The stored migration; nil once it is deleted.
    var migration: EtcdMigration?

    var sourceRecord: EtcdCluster?
    var sourceRevision: Int64 = 100
    var isSourceUp = true
    /// The revision up to which the source has dropped its history.
    var compacted: Int64 = 0
    /// Whether the alarm of the freeze is active.
    var isFrozen = false
    /// Whether a delayed request has raised the active alarm.
    var isFrozenLate = false
    /// When requests for the alarm arrive that their senders have given up.
    var delayedAlarms: [Timestamp] = []

    var destinationRecord: EtcdCluster?
    /// The revision of the source that the destination has; 0 without data.
    var copied: Int64 = 0
    var isDestinationUp = true
    private var isResting = false
    private var snapshot: Int64 = 0

    /// The recorded revisions, after the lower bound, for each filling.
    var spools: [Int64: ClosedRange<Int64>] = [:]

    init(in life: Life) { self.life = life }

    var restore: ClusterRestoreStatus? { destinationRecord?.status.restore }
    var sourceTakesWrites: Bool { isSourceUp && !isFrozen }

    /// Whether the members of the destination answer, at private or final addresses.
    var destinationAnswers: Bool {
        guard isDestinationUp, let record = destinationRecord else { return false }
        guard record.spec.restore != nil else { return true }
        return !isResting && (restore?.phase == .following || restore?.isOpen == true && restore?.phase != .failed)
    }

    func requireSource() throws {
        guard sourceRecord != nil else { throw MigrationFailure("ClusterMissing", "the source has no record", .again) }
        guard isSourceUp else { throw MigrationFailure("ClusterUnavailable", "the source does not answer", .again) }
    }

    func requireDestination() throws {
        guard destinationAnswers else {
            throw MigrationFailure("ClusterUnavailable", "the destination does not answer", .again)
        }
    }

    func lift() { (isFrozen, isFrozenLate) = (false, false) }

    /// Lets the delayed requests arrive whose time has come.
    func deliverAlarms() {
        guard isSourceUp, delayedAlarms.contains(where: { $0 <= life.now }) else { return }
        delayedAlarms.removeAll { $0 <= life.now }
        guard !isFrozen else { return }
        life.count("late alarm", "a delayed request freezes the source")
        (isFrozen, isFrozenLate) = (true, true)
    }

    /// One pass of a destination that is restored from the source, by the real ``MigrationOrder``.
    ///
    /// - Returns: Whether its phase has changed, which wakes the migration.
    func reconcileDestination() -> Bool {
        guard isDestinationUp, destinationRecord?.spec.restore != nil else { return false }
        let former = restore ?? ClusterRestoreStatus()
        var next = former
        switch MigrationOrder.next(former, migration) {
        case .wait: break
        case .proceed: proceed(&next)
        case .begin(let seeding): (next.phase, next.seeding) = (.fetching, seeding)
        case .startOver: (next.phase, next.isOpen, copied) = (.pending, false, 0)
        case .rest: isResting = true
        case .replace(let seeding):
            isResting = true
            guard isSourceUp else { break }
            (next.phase, next.seeding, next.isOpen, snapshot) = (.restoring, seeding, false, sourceRevision)
        case .follow, .stayOpen: isResting = false
        case .open: next.phase = .opening
        case .close: (next.phase, next.isOpen) = (.starting, false)
        case .serve: next.phase = .succeeded
        case .giveUp: next.phase = .failed
        }
        destinationRecord?.status.restore = next
        guard next.phase != former.phase || next.isOpen != former.isOpen else { return false }
        life.note("the destination is \(next.phase.rawValue)\(next.isOpen ? " and open" : "") at revision \(copied)")
        return true
    }

    private func proceed(_ restore: inout ClusterRestoreStatus) {
        switch restore.phase {
        case .fetching where isSourceUp: (restore.phase, snapshot) = (.restoring, sourceRevision)
        case .restoring: (restore.phase, copied) = (.starting, snapshot)
        case .starting: (restore.phase, isResting) = (.following, false)
        case .opening: (restore.isOpen, isResting) = (true, false)
        default: break
        }
    }
}
