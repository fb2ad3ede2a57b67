import Threads
public import Etcd
public import Model

/// A point in time to restore a cluster to: a revision, a time, or the latest state.
public enum PointInTime: Sendable, Hashable, CustomStringConvertible {
    case revision(Int64)
    /// The state at a time of the controller's clock.
    case time(Timestamp)
    /// The latest recorded state.
    case latest

    /// The point in time as messages name it.
    public var description: String {
        switch self {
        case .revision(let revision): "revision \(revision)"
        case .time(let time): "\(time)"
        case .latest: "the latest revision"
        }
    }
}

extension ChangeLog {
    /// Creates the database of a point in time from a snapshot and the change log after it.
    ///
    /// - Parameters:
    ///   - point: the wanted state. For a time before the end of the snapshot, use an older backup: the changes within
    ///     the snapshot have no times.
    ///   - snapshot: the plain database file of a backup of this incarnation of the cluster.
    ///   - path: the path of the new file, which must not exist.
    ///   - bump: how much higher the revision of the new database is. All earlier revisions are compacted.
    ///   - known: the progress of the recorder, which shows up to when no change followed the end of the log. It is
    ///     ignored if the log does not reach its revision.
    ///   - progress: receives the replayed part of the log, from 0 to 1.
    /// - Returns: the revision of the new database.
    /// - Throws: `ArchiveError` with the code `incomplete` if the log does not reach the point. For the latest state
    ///   this includes a log that continues after a gap, because the state before the gap is not the latest one.
    ///   `DatabaseError`. After an error there is no file at `path`.
    public func rebuild(
        _ point: PointInTime, from snapshot: DatabaseFile, to path: String, bumpedBy bump: Int64 = 0,
        knownThrough known: ChangeLogRecorder.Progress? = nil, progress: @Sendable (Double) -> Void = { _ in }
    ) async throws -> Int64 {
        try await rebuild(
            point, from: snapshot, at: try snapshot.summary().revision, to: path, bumpedBy: bump, knownThrough: known,
            progress: progress)
    }

    /// Creates the database from a snapshot whose revision is known.
    func rebuild(
        _ point: PointInTime, from snapshot: DatabaseFile, at base: Int64, to path: String, bumpedBy bump: Int64,
        knownThrough known: ChangeLogRecorder.Progress?, progress: @Sendable (Double) -> Void,
        check: (LogSegment) throws -> Void = { _ in }
    ) async throws -> Int64 {
        let index: SegmentIndex = if let planned { planned } else { try await index() }
        let end = try await revision(at: point, base, index, knownThrough: known)
        guard end >= base else {
            throw ArchiveError(
                .incomplete, "the change log of \(cluster)",
                "it can only add changes, and the backup at revision \(base) is newer than revision \(end)",
                remedy: "start from an older backup")
        }
        guard let route = LogRoute(from: base, to: end, in: index) else {
            throw ArchiveError(
                .incomplete, "the change log of \(cluster)",
                "from the backup at revision \(base) it reaches \(LogSegmentName.reach(index.names, from: base)), not \(end)"
            )
        }
        var replay = try DatabaseReplay(of: snapshot, at: end, to: path, bumpedBy: bump)
        var leases = ReplayedLeases()
        var trail: LeaseTrail = LeaseTrail(after: base, through: end)
        let reader: SegmentReader = SegmentReader(route.segments, in: index, of: self)
        while let segment = try await reader.next() {
            defer { progress(Double(min(segment.name.through, end) - base) / Double(end - base)) }
            try check(segment)
            for entry in segment.entries { try replay.add(entry.change) }
            for note in trail.notes(in: segment) { leases.take(note, at: end) }
        }
        if let next = route.following, let segment = try? await SegmentReader([next], in: index, of: self).next() {
            for note in trail.notes(in: segment) { leases.take(note, at: end) }
        }
        _ = try replay.finish(leases: leases)
        return end
    }

    /// The revision of a point in time, from the segments after the revision of a backup.
    func revision(
        at point: PointInTime, _ base: Int64, _ index: SegmentIndex, knownThrough known: ChangeLogRecorder.Progress?
    ) async throws -> Int64 {
        let names: [LogSegmentName] = index.names
        switch point {
        case .revision(let revision): return revision
        case .latest:
            let end = LogSegmentName.reach(names, from: base)
            if let behind = names.first(where: { $0.after > end }) { throw gap(behind: end, before: behind) }
            return end
        case .time(let time):
            var stretch: TimeSearch.Stretch = TimeSearch.Stretch(
                index: index, start: base, end: LogSegmentName.reach(names, from: base))
            stretch.recorded.progress = known
            let answer: TimeSearch.Answer = try await BlockingTask.run { [stretch] in
                var search: TimeSearch = TimeSearch()
                return try await search.find(time, in: stretch, of: self)
            }
            return try stretch.revision(at: time, by: answer, subject: "the change log of \(cluster)")
        }
    }

    private func gap(behind end: Int64, before segment: LogSegmentName) -> ArchiveError {
        ArchiveError(
            .incomplete, "the change log of \(cluster)",
            "it has a gap: revision \(segment.after + 1) follows revision \(end)",
            remedy: "start from a newer backup, or restore revision \(end)")
    }
}

extension LogSegment {
    /// The time up to which no later change had happened; nil if the segment may end in the middle of a catch-up.
    package var completeTime: Timestamp? {
        guard let last = entries.last, last.isCaughtUp, time <= last.time else { return time }
        return nil
    }
}

extension ReplayedLeases {
    /// Applies a note of the log to the state at a revision.
    ///
    /// Notes must come in the order in which they were made.
    mutating func take(_ note: LogSegment.LeaseNote, at revision: Int64) {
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
