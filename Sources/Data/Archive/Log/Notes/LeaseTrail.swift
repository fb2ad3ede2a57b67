import Etcd

/// Selects the notes about leases that count for one state.
///
/// These are the notes of the recorded segments from its backup to its revision. A lease that was granted just before the
/// end of the last segment is noted in the next one, which therefore counts too. Of a merged segment, only those parts
/// count, so that merging changes no state.
struct LeaseTrail {
    /// The leases of the state, as far as the added segments show them.
    private(set) var leases: ReplayedLeases = ReplayedLeases()
    private let end: Int64
    private var reached: Int64
    private var isComplete: Bool = false

    /// Follows the log from the revision of a backup to that of the state.
    init(after base: Int64, through end: Int64) { (reached, self.end) = (base, end) }

    /// The notes that count in the next segment.
    mutating func notes(in segment: LogSegment) -> [LogSegment.LeaseNote] {
        var notes: [LogSegment.LeaseNote] = []
        for part in segment.parts where part.name.through > reached && !isComplete {
            isComplete = reached >= end
            if !isComplete || part.name.after == reached { notes += segment.leases[part.leases] }
            reached = part.name.through
        }
        return notes
    }

    /// Applies the notes that count in the next segment to `leases`.
    mutating func add(_ segment: LogSegment) {
        for note in notes(in: segment) { leases.take(note, at: end) }
    }
}

extension ReplayedLeases {
    /// Applies a note of the log to the state at a revision.
    ///
    /// Notes must come in the order in which they were made.
    fileprivate mutating func take(_ note: LogSegment.LeaseNote, at revision: Int64) {
        guard note.revision <= revision else {
            // This note was made later. It describes a lease without an earlier note, unless a later lease reused the
            // ID.
            if let seconds = note.timeToLive, timesToLive[note.id] == nil { timesToLive[note.id] = seconds }
            return
        }
        if note.isCensus {
            granted = []
            ended = []
            isComplete = true
            return
        }
        timesToLive[note.id] = note.timeToLive
        if note.timeToLive == nil {
            granted.remove(note.id)
            ended.insert(note.id)
        } else {
            // The ID of an ended lease can be granted again.
            granted.insert(note.id)
            ended.remove(note.id)
        }
    }
}
