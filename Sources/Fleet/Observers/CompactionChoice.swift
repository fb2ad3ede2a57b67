import Model

/// Decides whether the hashes of the members' last compaction replace new ones.
///
/// Such a hash covers all data up to the revision of the compaction, as it was on the disk during the compaction. It
/// does not cover newer writes, so it must at least cover all that were written before the last comparison.
///
/// The result then has the revision of the compaction and no key count. A comparison may wait for a compaction, for
/// about a quarter of its interval at most. If compactions do not keep up, the members compute a hash.
enum CompactionChoice: Sendable, Equatable {
    /// The hashes at this revision are compared; the first member computed its hash at `time`.
    case compare(revision: Int64, time: Timestamp)
    /// New hashes are about to come. The last comparison stays until the next observation.
    case wait
    /// The members must compute new hashes.
    case hash

    /// How far the clocks of the members may be ahead.
    private static let clockTolerance = Duration.seconds(5)

    /// Decides.
    ///
    /// - Parameters:
    ///   - compactions: The last compaction of each member.
    ///   - observation: The observation so far, with the last comparison.
    ///   - interval: How old the hashes may be.
    init(_ compactions: [MemberCompaction], _ observation: ConsistencyObservation, interval: Duration) {
        guard let comparedAt = observation.comparedAt, let last = observation.rounds.last else {
            self = .hash
            return
        }
        let now = observation.takenAt
        let maximumAge = min(interval, ConsistencyObservation.comparisonLifetime / 2)
        // The compaction of kube-apiserver that reaches the last comparison ends a little after 10 minutes.
        let mayWait = now - comparedAt < maximumAge * 5 / 4
        var revisions: Set<Int64> = []
        var ends: [Timestamp] = []
        for case .finished(let revision, let end) in compactions {
            revisions.insert(revision)
            ends.append(end)
        }
        guard ends.count == compactions.count, revisions.count == 1, let revision = revisions.first,
            let end = ends.min()
        else {
            self = mayWait ? .wait : .hash
            return
        }
        let isNew = end > comparedAt && now - end < maximumAge && end <= now + Self.clockTolerance
        if isNew, revision >= observation.pendingRevision ?? last.revision {
            self = .compare(revision: revision, time: min(end, now))
        } else {
            // Only compactions that have kept up so far are worth a wait.
            self = mayWait && observation.pendingRevision != nil ? .wait : .hash
        }
    }
}
