import Model

/// Decides which changes of a watch arrive too late to have the time of their arrival.
///
/// A member that hangs keeps its connections. Afterwards it sends what the others have written as if that were new, and
/// so does a network that has stalled. Only the revisions that members have reported meanwhile show the delay.
struct WatchLag {
    /// How long a watch may need for a revision that a member has reported.
    private static let limit: Duration = .seconds(2)
    /// Longer than a watch needs to leave a member that does not answer.
    private static let patience: Duration = .seconds(40)
    /// How much longer than their interval reports can take while the controller runs.
    private static let longestDelay: Duration = .seconds(10)

    /// The oldest and the newest report that the watch has not reached.
    private var awaited: [(revision: Int64, since: Timestamp)] = []
    /// Since when no member has answered, and the connection has brought no change.
    private var silence: Timestamp?
    private var lateThrough: Int64 = 0
    private var lastArrival: Timestamp?
    /// The time of the last report or arrival.
    private var lastNote: Timestamp?
    /// How often the watch has moved since the last arrival, and when it did so last.
    private var moves: (count: Int, last: Timestamp)?
    /// How often members are asked for their revision; nil if they are not.
    var interval: Duration?

    /// Whether a change has just arrived, so that the watched member is not cut off.
    func isFlowing(at time: Timestamp) -> Bool { lastArrival.map { $0 <= time && time - $0 <= Self.limit } ?? false }

    /// Whether the watch has completed no revision of those that members have had for long.
    func isOverdue(at time: Timestamp) -> Bool {
        awaited.first.map { time - max($0.since, lastArrival ?? $0.since) > Self.patience } ?? false
    }

    /// Whether it has not even received a part of them; `quiet` is the time since the last bytes of any change.
    func isStuck(at time: Timestamp, quietFor quiet: Duration? = nil) -> Bool {
        isOverdue(at: time) && quiet.map { $0 > Self.patience } ?? true
    }

    /// Whether the watch must move now, because it brings nothing of what is awaited; true counts as a move.
    ///
    /// Each move without an arrival doubles the time, so that a large answer can cross a slow network. A member
    /// that has confirmed a moved watch gets much longer: it reads the changes now, and the next one would begin again.
    mutating func takeMove(at time: Timestamp, quietFor quiet: Duration? = nil, isConfirmed: Bool = false) -> Bool {
        guard let since = awaited.first?.since else { return false }
        let count: Int = moves?.count ?? 0
        let silent: Duration = time - max(since, lastArrival ?? since, moves?.last ?? since)
        let doublings: Int = min(count, 6) + (isConfirmed && count > 0 ? 3 : 0)
        guard min(silent, quiet ?? silent) >= RecorderPace.silence * (1 << doublings) else { return false }
        moves = (count + 1, time)
        return true
    }

    /// Takes the revision of a member, nil if none has answered, and the last one that the watch has received.
    ///
    /// - Returns: the revision that the cluster has reached at least, which is higher if that member is behind.
    mutating func note(reported: Int64?, received: Int64, at time: Timestamp) -> Int64? {
        let since: Timestamp = noteActivity(at: time)
        silence = reported == nil ? silence ?? since : nil
        guard let reported else { return nil }
        if reported > awaited.last?.revision ?? received { awaited = awaited.prefix(1) + [(reported, since)] }
        return awaited.last?.revision ?? reported
    }

    /// Notes a new connection, which asks its member for what it has missed.
    mutating func noteConnection() { (silence, lastNote) = (nil, nil) }

    /// Takes the arrival of the changes up to a revision.
    ///
    /// - Returns: the revision up to which changes are late; 0 if none has been.
    mutating func noteArrival(of revision: Int64, at time: Timestamp) -> Int64 {
        let since: Timestamp = noteActivity(at: time)
        if time - (awaited.first?.since ?? silence ?? since) > Self.limit {
            lateThrough = max(revision, awaited.last?.revision ?? 0)
        }
        (silence, lastArrival, moves) = (nil, time, nil)
        awaited.removeAll { $0.revision <= revision }
        return lateThrough
    }

    /// Returns the present time, or the start of a pause that has just ended.
    ///
    /// While the controller or its machine is suspended, changes wait in the connection, and no report shows that.
    private mutating func noteActivity(at time: Timestamp) -> Timestamp {
        defer { lastNote = time }
        guard let lastNote, let interval, time - lastNote > interval + Self.longestDelay else { return time }
        return lastNote
    }
}
