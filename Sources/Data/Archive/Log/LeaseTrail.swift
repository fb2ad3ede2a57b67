/// Selects the notes about leases that count for one state.
///
/// These are the notes of the recorded segments from its backup to its revision. A lease that was granted just before the
/// end of the last segment is noted in the next one, which therefore counts too. Of a merged segment, only those parts
/// count, so that merging changes no state.
package struct LeaseTrail {
    private let end: Int64
    private var reached: Int64
    private var isComplete: Bool = false

    /// Follows the log from the revision of a backup to that of the state.
    package init(after base: Int64, through end: Int64) { (reached, self.end) = (base, end) }

    /// The notes that count in the next segment.
    package mutating func notes(in segment: LogSegment) -> [LogSegment.LeaseNote] {
        var notes: [LogSegment.LeaseNote] = []
        for part in segment.parts where part.name.through > reached && !isComplete {
            isComplete = reached >= end
            if !isComplete || part.name.after == reached { notes += segment.leases[part.leases] }
            reached = part.name.through
        }
        return notes
    }

    /// The segment whose notes may still count after those that lead to the state.
    package func next(among segments: SegmentIndex) -> LogSegmentName? {
        isComplete ? nil : segments.holder(of: reached + 1)
    }
}
