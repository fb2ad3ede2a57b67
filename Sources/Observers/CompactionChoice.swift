import Model

/// Decides whether the hashes of the members' last compaction replace new ones.
///
/// Such a hash covers all data up to the revision of the compaction, as it was on the disk during the compaction. It
/// does not cover newer writes, so later compactions must reach them soon.
enum CompactionChoice: Sendable, Equatable {
    /// The hashes at this revision are compared; the first member computed its hash at `time`.
    case compare(revision: Int64, time: Timestamp, pending: PendingWrites)
    /// The members are compacting. The last comparison stays, and the next observation gets the new hashes.
    case wait
    /// The members must compute new hashes.
    case hash

    /// Decides.
    ///
    /// - Parameters:
    ///   - compactions: The last compaction of each member.
    ///   - observation: The observation so far, with the last comparison.
    ///   - interval: How old the hashes may be.
    init(_ compactions: [MemberCompaction], _ observation: ConsistencyObservation, interval: Duration) {
        let now = observation.takenAt
        // Writes wait longer than one interval, because kube-apiserver compacts to a revision that is 5 minutes old.
        let patience = interval * 3 / 2
        var revisions: Set<Int64> = []
        var ends: [Timestamp] = []
        for case .finished(let revision, let end) in compactions {
            revisions.insert(revision)
            ends.append(end)
        }
        // An end in the future comes from a clock that is ahead.
        guard ends.count == compactions.count, revisions.count == 1, let revision = revisions.first,
            let time = ends.min(), time <= now
        else {
            self = observation.comparedAt.map { now - $0 < patience } ?? false ? .wait : .hash
            return
        }
        guard now - time < interval, observation.comparedAt.map({ $0 < time }) ?? true,
            let newest = observation.brackets.last?.after.answer
        else {
            self = .hash
            return
        }
        let pending =
            observation.pendingWrites.flatMap { $0.revision > revision ? $0 : nil }
            ?? PendingWrites(revision: newest, since: now)
        self = now - pending.since < patience ? .compare(revision: revision, time: time, pending: pending) : .hash
    }
}
