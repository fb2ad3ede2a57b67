package import Model

/// Finds out what one storage really holds: a state machine that a job follows, and the simulation with models.
///
/// It fills the holes that the last check has found, and lists the storage. Then it reads the segments that are new or
/// rewritten, the objects that were bad, and those whose turn it is.
package struct StorageCheck: Sendable {
    package typealias Segment = StorageContents.Segment

    package enum Action: Sendable, Hashable {
        /// Copies the segments with these revisions from another storage (`done` if it has them all).
        case fill(Segment, donor: Int)
        /// Records these revisions again from etcd's history.
        case refill(Segment)
        /// Lists the storage and reads its manifests (`listed`).
        case list
        /// Reads the data of a backup, or only its beginning (`done`, `bad`).
        case readBackup(String, isWhole: Bool)
        /// Reads and verifies a segment (`read`, `bad`).
        case readSegment(Segment)
    }

    package enum Answer: Sendable {
        case done
        case listed(Listing)
        case read(Reading)
        /// The object cannot be used; `isTransient` says that the whole storage may be failing.
        case bad(GapCause, String, isTransient: Bool = false)
    }

    /// What a listing and the manifests show.
    package struct Listing: Sendable {
        /// The backups, the segments, and the faults of backups.
        package var contents: StorageContents = StorageContents()
        /// The backups from before the data was replaced by an older state, which are not promised.
        package var replaced: Set<String> = []
        /// The backups and the segments that doubted members have sent, which `contents` does not have.
        package var withdrawn: [RestoreGap] = []
        /// When the data of each backup was last written.
        package var modified: [String: Timestamp] = [:]
        /// The same for the segments of `CheckOrder.needsTime`.
        package var segmentTimes: [Segment: Timestamp] = [:]
        package var archivedBackups: Set<String> = []
        package var archivedSegments: Set<Segment> = []
        /// The objects of the segments.
        package var objects: [MergeOrder.Object] = []
        /// The names of the available keys.
        package var keys: [String] = []
        /// The times of the new segments that are listed as the recorder has stored them; their bytes are read in their turn.
        package var receipts: [Segment: Reading] = [:]
        /// For the segments that repeat others, the revision up to which restores read those others.
        package var repetitions: [Segment: Int64] = [:]
        /// What `contents` does not have for lack of a proof, as clauses.
        package var unproven: [String] = []
        /// The number of encrypted backups whose manifests are not authenticated.
        package var unauthenticated: Int = 0
        /// Whether deleted versions pile up; nil if that was not examined.
        package var isPiling: Bool?

        package init() {}
    }

    /// The times in a segment.
    package struct Reading: Sendable {
        /// When its changes were received, in the order of their revisions, without those that repeat a time.
        package var changes: [(revision: Int64, time: Timestamp)] = []
        /// The time up to which no later change had happened; nil if that is unknown.
        package var completeTime: Timestamp?
        /// The changes that were caught up, with the times between which they happened.
        package var caughtUp: [RestoreGap] = []

        package init() {}
    }

    /// How many segments from before the first check are read in one check.
    private static let backlog: Int = 500
    /// How far the clock of a storage may be behind that of the controller.
    static let clockSkew: Duration = .seconds(60)
    /// After so many transient errors in a row, the check fails.
    private static let mostFailures: Int = 5
    /// How many faults of the log are kept apart, of each kind.
    static let mostFaults: Int = 32

    package let order: CheckOrder
    private(set) var listing: Listing = Listing()
    /// The parts of the log that were filled, with their origin.
    private(set) var filled: [(revisions: Segment, origin: String)] = []
    private(set) var failure: String?
    /// The part of the log in which each segment was read at least once.
    private(set) var covered: Segment?
    private var queue: ArraySlice<Action>
    private var faults: [RestoreGap] = []
    private var completeTimes: [Int64: Timestamp] = [:]
    /// The first change of the segment that was read last; segments are read from the newest to the oldest.
    private var following: (revision: Int64, time: Timestamp)?
    private var failures: Int = 0

    package init(_ order: CheckOrder) {
        self.order = order
        let repairs: [Action] = order.former.holes.flatMap { fault -> [Action] in
            let hole: Segment = Segment(after: fault.afterRevision, through: fault.throughRevision)
            return order.donors.indices.map { .fill(hole, donor: $0) } + (order.refills ? [.refill(hole)] : [])
        }
        queue = (repairs + [.list])[...]
    }

    /// The next action; nil at the end.
    package var next: Action? { queue.first }

    /// The storage from which an action copies.
    package func donor(_ index: Int) -> BackupStorageSpec { order.donors[index] }

    /// Takes the result of the next action.
    package mutating func take(_ result: Result<Answer, any Error>) {
        guard let action = queue.popFirst() else { return }
        switch (action, result) {
        case (.fill(let hole, let index), .success(.done)):
            filled.append((hole, order.donors[index].location))
            queue = queue.drop { $0 == .refill(hole) || $0.isFill(of: hole) }
        case (.refill(let hole), .success(.done)): filled.append((hole, "the history of etcd"))
        // A hole that stays is followed by a new backup.
        case (.fill, _), (.refill, _): break
        case (_, .failure(let error)): (failure, queue) = ("\(error)", [])
        case (_, .success(.listed(let found))): plan(found)
        case (_, .success(.bad(let cause, let message, let isTransient))):
            failures = isTransient ? failures + 1 : 0
            guard failures < Self.mostFailures else {
                (failure, queue) = (message, [])
                return
            }
            note(cause, message, of: action)
        case (.readSegment(let segment), .success(.read(let reading))):
            failures = 0
            note(reading, of: segment)
        case (_, .success): failures = 0
        }
        while let segment = queue.first?.segment, let receipt = listing.receipts[segment] {
            queue.removeFirst()
            note(receipt, of: segment)
        }
    }

    /// What the storage holds.
    var contents: StorageContents {
        var contents: StorageContents = listing.contents
        let first: Int64 = contents.segments.map(\.after).min() ?? .max
        let known: [RestoreGap] = order.former.faults.filter {
            $0.cause == .timesUnknown && $0.throughRevision > first && !mayBeOfRepetition($0)
        }
        var all: [RestoreGap] = faults + known
        for index in all.indices where all[index].cause == .timesUnknown && all[index].isClockSetBack != true {
            // As in a restore, what was caught up has happened after the end of the segment before.
            all[index].from = [all[index].from, completeTimes[all[index].afterRevision]].compactMap(\.self).max()
        }
        contents.faults +=
            all.filter { !$0.backup.isEmpty } + Self.joining(all.filter { $0.cause == .timesUnknown })
            + Self.joining(all.filter { $0.backup.isEmpty && $0.cause != .timesUnknown })
        contents.completeTimes = completeTimes
        if let revision = order.recordedRevision, let time = order.recordedTime {
            contents.storedRevision = revision
            contents.completeTimes[revision] = max(time, completeTimes[revision] ?? time)
        }
        return contents
    }

    /// Whether times may seem unknown only because of a repetition, so that the segments are read again.
    private func mayBeOfRepetition(_ fault: RestoreGap) -> Bool {
        fault.cause == .timesUnknown
            && listing.repetitions.contains { fault.overlaps(after: $0.key.after, through: $0.value) }
    }

    // MARK: What is read

    private mutating func plan(_ found: Listing) {
        listing = found
        let bad: Set<String> = Set(found.contents.faults.map(\.backup))
        let backups: [StorageContents.Backup] = found.contents.backups.filter {
            !bad.contains($0.name) && (order.former.role == .copy || order.expected.contains($0.name))
        }.sorted { ($0.revision, $0.finished) > ($1.revision, $1.finished) }
        var actions: [Action] = segmentsToRead(newest: backups.first?.revision ?? 0).map(Action.readSegment)
        for backup in backups {
            let former: RestoreGap? = order.verified.contains(backup.name) ? nil : order.former.fault(of: backup.name)
            // Whichever backup is the newest has one turn each day.
            let isTurn: Bool =
                backup == backups.first
                ? order.isTurn(of: order.former.incarnation, every: CheckOrder.day)
                : former?.cause == .damaged
                    ? order.isTurn(of: backup.name, every: CheckOrder.day) : order.isTurn(of: backup)
            let isRewritten: Bool = former?.foundTime.map { found.modified[backup.name] ?? $0 >= $0 } ?? false
            if isTurn
                || former?.cause == .unreadable || former?.cause == .damaged && isRewritten
            {
                actions.append(.readBackup(backup.name, isWhole: true))
            } else if let former, former.cause == .damaged {
                faults.append(former)
            } else if found.archivedBackups.contains(backup.name) || former?.cause == .archived {
                actions.append(.readBackup(backup.name, isWhole: false))
            }
        }
        queue = actions[...]
    }

    /// The segments to read, newest first; `newest` is the revision of the newest backup.
    private mutating func segmentsToRead(newest: Int64) -> [Segment] {
        let all: [Segment] = listing.contents.segments.sorted { ($0.through, $0.after) > ($1.through, $1.after) }
        guard let end = all.first?.through else { return [] }
        let memory: StorageCheckStatus = order.former.checks
        let read: Segment = Segment(after: memory.readAfter ?? end, through: memory.readThrough ?? end)
        let backlog: [Segment] = Array(all.lazy.filter { $0.after < read.after }.prefix(Self.backlog))
        let start: Int64 = backlog.last?.after ?? read.after
        // Earlier segments may return with a mount, and what was known about their times is forgotten by then.
        covered = Segment(after: max(start, all.map(\.after).min() ?? start), through: end)
        let faulty: [RestoreGap] = order.former.faults.filter { $0.backup.isEmpty && $0.cause != .timesUnknown }
        // The last segment before a hole says up to which time the log is complete.
        let ends: Set<Int64> = Set(
            Segment.runs(of: all).map(\.through) + faulty.map(\.afterRevision)
                + listing.repetitions.filter { $0.value < $0.key.through }.values)
        let archived: Segment? = all.first(where: listing.archivedSegments.contains)
        let hasLostKey: Bool = !memory.keys.allSatisfy(listing.keys.contains)
        // A setback of the clock shows between a segment and the one before.
        let suspects: [Segment] =
            order.suspects + [Segment(after: start, through: read.after)]
            + order.former.faults.filter(mayBeOfRepetition).map {
                Segment(after: $0.afterRevision - 1, through: $0.throughRevision)
            }
        let rewritten: Set<Segment> = rewrittenSegments(in: read)
        let order: CheckOrder = order
        func needsBytes(_ segment: Segment) -> Bool {
            hasLostKey || ends.contains(segment.through) || segment == archived
                || suspects.contains { max($0.after, segment.after) < min($0.through, segment.through) }
                || faulty.contains { $0.overlaps(after: segment.after, through: segment.through) }
                || order.isTurn(
                    of: "\(segment.through)", every: segment.through > newest ? CheckOrder.day : CheckOrder.week)
        }
        listing.receipts = listing.receipts.filter { !needsBytes($0.key) }
        return all.filter { $0.through > read.through || rewritten.contains($0) || needsBytes($0) }
    }

    /// The segments in the part that was read which were written again since the last check, and so may be cut.
    private func rewrittenSegments(in read: Segment) -> Set<Segment> {
        guard let checked = order.former.checkedTime else { return [] }
        let times: [Segment: Timestamp] = listing.segmentTimes
        // The clock of the storage may be behind. Segments from just before that check are not newer than its last one.
        let last: Timestamp = times.first { $0.key.through == read.through }?.value ?? checked
        let since: Timestamp = min(checked, max(last, checked - Self.clockSkew))
        return Set(times.filter { $0.value > since && $0.key.after >= read.after }.keys)
    }

    // MARK: What is found

    private mutating func note(_ cause: GapCause, _ message: String, of action: Action) {
        if case .readBackup(let name, _) = action {
            let revision: Int64 = listing.contents.backups.first { $0.name == name }?.revision ?? 0
            return faults.append(RestoreGap(cause, message, ofBackup: name, revision: revision))
        }
        guard case .readSegment(let segment) = action else { return }
        // Retention may have removed it after the listing. Otherwise it is a hole like any other.
        guard cause != .missing else { return listing.contents.segments.removeAll { $0 == segment } }
        var fault: RestoreGap = RestoreGap(cause, message, after: segment.after, through: segment.through)
        if cause == .archived, listing.archivedSegments.contains(segment) {
            fault.afterRevision = listing.archivedSegments.map(\.after).min() ?? segment.after
        }
        // The rest of a part that still fails in the same way is not read again.
        for former in order.former.faults
        where !cause.isLoss && former.cause == cause && former.backup.isEmpty
            && former.overlaps(after: segment.after, through: segment.through)
        {
            fault.afterRevision = min(fault.afterRevision, former.afterRevision)
        }
        faults.append(fault)
        queue = queue.drop { $0.segment.map { $0.after >= fault.afterRevision } ?? false }
        if let before = listing.contents.segments.first(where: { $0.through == fault.afterRevision }),
            queue.first != .readSegment(before),
            cause.isLoss || fault.afterRevision < segment.after || listing.archivedSegments.contains(segment)
        {
            queue.insert(.readSegment(before), at: queue.startIndex)
        }
    }

    private mutating func note(_ reading: Reading, of segment: Segment) {
        let start: Int64 = listing.repetitions[segment] ?? segment.after
        guard start < segment.through else { return }
        completeTimes[segment.through] = reading.completeTime
        for var gap in reading.caughtUp where gap.throughRevision > start {
            if let to = gap.to, RestoreMap.hasTime(received: to, notBefore: gap.from) { continue }
            gap.afterRevision = max(gap.afterRevision, start)
            faults.append(gap)
            // Otherwise it would join an earlier catch-up, and the times between both would be promised no longer.
            let followsCatchUp: Bool = order.former.faults.contains {
                $0.cause == .timesUnknown && $0.throughRevision == start && gap.afterRevision == start
            }
            if followsCatchUp, let before = listing.contents.segments.first(where: { $0.through == start }),
                !queue.contains(.readSegment(before))
            {
                queue.insert(.readSegment(before), at: queue.startIndex)
            }
        }
        let changes: [(revision: Int64, time: Timestamp)] =
            reading.changes + [following].compactMap(\.self).filter { $0.revision == segment.through + 1 }
        for (earlier, later) in zip(changes, changes.dropFirst()) where earlier.time - later.time > RestoreMap.tolerance
        {
            var setback: RestoreGap = RestoreGap(
                .timesUnknown, "the controller's clock was set back", after: later.revision - 1, through: later.revision
            )
            (setback.from, setback.to) = (later.time - .seconds(1), earlier.time)
            setback.isClockSetBack = true
            faults.append(setback)
        }
        following = reading.changes.first
    }

    /// Joins the faults of the log that touch each other, and the oldest ones if there are too many.
    static func joining(_ faults: [RestoreGap]) -> [RestoreGap] {
        var joined: [RestoreGap] = []
        for fault in faults.sorted(by: { $0.afterRevision < $1.afterRevision }) {
            if let last = joined.last, last.cause == fault.cause, fault.afterRevision <= last.throughRevision,
                last.to ?? .epoch >= fault.from ?? .epoch
            {
                joined[joined.count - 1].include(fault)
            } else {
                joined.append(fault)
            }
        }
        while joined.count > mostFaults {
            let second: RestoreGap = joined.remove(at: 1)
            joined[0].include(second)
        }
        return joined
    }
}

extension StorageCheck.Action {
    fileprivate var segment: StorageCheck.Segment? { if case .readSegment(let segment) = self { segment } else { nil } }

    fileprivate func isFill(of hole: StorageCheck.Segment) -> Bool {
        if case .fill(hole, _) = self { true } else { false }
    }
}

extension RestoreGap {
    /// Extends it over a later one.
    fileprivate mutating func include(_ other: RestoreGap) {
        throughRevision = max(throughRevision, other.throughRevision)
        from = from.flatMap { own in other.from.map { min(own, $0) } }
        to = to.map { max($0, other.to ?? $0) }
    }
}

extension Timestamp {
    fileprivate static let epoch: Timestamp = Timestamp(secondsSinceEpoch: 0)
}
