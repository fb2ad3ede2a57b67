/// Decides when a recorder must check that the members still have the history of its log.
///
/// Only a member that restarts can get other data. That ends the connection of the watch. Behind a proxy that hides this,
/// it shows as a missing answer, or as a position that does not continue the last one.
struct HistoryDoubt {
    /// The first segment after a restart can still end with a write from before it, which the second check reads.
    private static let checks: Int = 2

    private var position: RaftPosition?
    private var connections: Int = 0
    private var dueChecks: Int = HistoryDoubt.checks

    private var hasBegun: Bool = false
    /// Whether the members may have restarted since the recorder began.
    private(set) var wasInterrupted: Bool = false

    /// Whether the last stored write must be confirmed before the next segment is stored.
    var isOpen: Bool { dueChecks > 0 }

    /// Takes the position of a member, nil if none has answered, and how often the watch has connected.
    mutating func note(_ present: RaftPosition?, connections: Int) {
        defer {
            (position, self.connections) = (present, connections)
            hasBegun = true
        }
        if let present, let position, present.continues(position), connections == self.connections { return }
        dueChecks = Self.checks
        wasInterrupted = hasBegun
    }

    /// Notes that the members were asked for the last stored change, and that no change waits.
    mutating func noteSettled() { dueChecks = 0 }

    /// Notes that a member has a write, and that the next check concerns a later one.
    mutating func noteConfirmed() { dueChecks = max(0, dueChecks - 1) }
}
