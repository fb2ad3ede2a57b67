import Archive
import Etcd
import Model

/// Whether the change log shows that a cluster still writes, although no majority answers this node.
///
/// The log of a lost cluster can grow too. Its last changes arrive late, and after an outage of the storage they arrive in
/// several parts.
package enum LogGrowth: Equatable {
    case ended
    case undecided
    case continues

    /// The time between two readings: the longest pause of a log with the usual interval, and the time to store a segment.
    package static let window: Duration = RecorderPace.longestPause(at: ChangeLogPolicy().interval) + .seconds(2)

    /// Judges the last revision of the log at each reading, oldest first.
    package init(readings: [Int64], _ facts: NodeFacts) {
        let grew: [Bool] = zip(readings, readings.dropFirst()).map(!=)
        // The second window is left to the late changes, so it proves nothing.
        guard let last = readings.last, let hasGrown = grew.last, grew.count != 2 else {
            self = .undecided
            return
        }
        let onDisk: Int64? = facts.disk.identity?.cluster == facts.stored?.cluster ? facts.disk.reach : nil
        // New changes may follow those that this node has, so only a quiet window ends the wait.
        // A disk whose revision is unknown explains no change.
        let mayBeLate: Bool = grew.count == 1 || RevisionOrder(of: onDisk, to: last).hasReached
        self = !hasGrown ? .ended : mayBeLate ? .undecided : .continues
    }
}
