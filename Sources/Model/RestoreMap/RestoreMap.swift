/// What one storage holds of one history of a cluster.
package struct StorageContents: Sendable {
    package struct Backup: Sendable, Equatable {
        /// The name in the storage.
        package let name: String
        package let revision: Int64
        package let started: Timestamp
        package let finished: Timestamp
        package var etcdVersion: String = ""
        /// The revision after which the change log belongs to another history than this backup.
        package var logLimit: Int64 = .max

        package init(_ name: String, revision: Int64, started: Timestamp, finished: Timestamp) {
            (self.name, self.revision, self.started, self.finished) = (name, revision, started, finished)
        }
    }

    /// The revisions in one or more segments of the change log.
    package struct Segment: Sendable, Hashable {
        package let after: Int64
        package var through: Int64

        package init(after: Int64, through: Int64) { (self.after, self.through) = (after, through) }

        package func contains(_ revision: Int64) -> Bool { after < revision && revision <= through }

        /// Its revisions for people, such as "revisions 5 to 9".
        package var text: String { Self.text(of: [self]) }

        /// The revisions of some segments for people; only the last five are named.
        package static func text(of segments: [Segment]) -> String {
            let parts: [String] = segments.suffix(5).map {
                $0.after + 1 >= $0.through ? "\($0.through)" : "\($0.after + 1) to \($0.through)"
            }
            let isOne: Bool = segments.count == 1 && segments[0].after + 1 >= segments[0].through
            return (isOne ? "revision " : "revisions ") + (segments.count > 5 ? "..., " : "")
                + parts.joined(separator: ", ")
        }

        /// Joins the segments that follow or overlap each other.
        package static func runs(of segments: [Segment]) -> [Segment] {
            var runs: [Segment] = []
            for segment in segments.sorted(by: { $0.after < $1.after }) {
                if let last = runs.last, segment.after <= last.through {
                    runs[runs.count - 1].through = max(last.through, segment.through)
                } else {
                    runs.append(segment)
                }
            }
            return runs
        }
    }

    /// The backups with a readable manifest, also those among the faults.
    package var backups: [Backup] = []
    package var segments: [Segment] = []
    /// The backups and segments that cannot be used, and the changes whose times are unknown.
    package var faults: [RestoreGap] = []
    /// The time up to which no change followed a revision, by revision.
    package var completeTimes: [Int64: Timestamp] = [:]
    /// The highest revision that the storage is known to have held.
    package var storedRevision: Int64 = 0
    /// The etcd that must read the data; nil if any version will do.
    package var version: EtcdVersion?
    /// The versions that the hosts have or can fetch; nil if Lodestone does not run the etcd that reads the data.
    package var installed: [EtcdVersion]?

    package init() {}
}

/// What a storage restores, and why it does not restore the rest: a pure function of its contents.
///
/// The status of a cluster, and with it the report, retention and trial restores, have this map of each storage. A restore
/// draws it from its own listing.
///
/// A backup that has all changes of a `TimesUnknown` gap ends it, unless they came through a way back or the clock was
/// set back. While a member holds different data, all idle time since the last change is unknown after a crash, because
/// that member may only have seemed idle. A missing backup keeps its part of the log for as long as retention would
/// keep that backup, or until its record is deleted.
///
/// A backup of a copy that lacks its data, is beyond retention and is kept only by object lock shows only as a gap.
package struct RestoreMap: Sendable {
    package typealias Backup = StorageContents.Backup

    /// Times that differ by no more are not distinguished.
    package static let tolerance: Duration = .seconds(1)

    /// Whether a change that was caught up has a known time: it arrived soon after the earliest time it can have.
    package static func hasTime(received: Timestamp, notBefore: Timestamp?) -> Bool {
        notBefore.map { received - $0 <= tolerance } ?? false
    }

    /// The faults of the contents, and the backups that the version of etcd cannot read.
    package let faults: [RestoreGap]
    /// The highest revision that the storage has or had.
    package let end: Int64
    private let contents: StorageContents
    private let runs: [StorageContents.Segment]
    /// The backups without a fault, oldest first.
    private let usable: [Backup]

    package init(_ contents: StorageContents) {
        let faults: [RestoreGap] = contents.faults + contents.backups.compactMap { Self.objection(to: $0, contents) }
        let names: Set<String> = Set(faults.map(\.backup))
        (self.contents, self.faults, runs) = (contents, faults, StorageContents.Segment.runs(of: contents.segments))
        usable = contents.backups.filter { !names.contains($0.name) }.sorted {
            ($0.revision, $0.finished) < ($1.revision, $1.finished)
        }
        let revisions: [Int64] = contents.backups.map(\.revision) + runs.map(\.through) + faults.map(\.throughRevision)
        end = revisions.reduce(contents.storedRevision, max)
    }

    /// An older etcd cannot read the data of a newer one.
    private static func objection(to backup: Backup, _ contents: StorageContents) -> RestoreGap? {
        guard let own = EtcdVersion(backup.etcdVersion) else { return nil }
        func reads(_ reader: EtcdVersion) -> Bool { (reader.major, reader.minor) >= (own.major, own.minor) }
        func gap(_ problem: String) -> RestoreGap {
            RestoreGap(
                .newerVersion, "the backup \(backup.name) was taken from etcd \(own), whose data \(problem)",
                ofBackup: backup.name, revision: backup.revision)
        }
        if let reader = contents.version, !reads(reader) { return gap("etcd \(reader) cannot read") }
        guard let installed = contents.installed, !installed.contains(where: reads) else { return nil }
        var missing: RestoreGap = gap("no installed etcd can read")
        missing.missingVersion = backup.etcdVersion
        return missing
    }

    // MARK: Revisions

    /// Why a backup cannot be used; nil if it can.
    package func fault(of backup: String) -> RestoreGap? { faults.first { $0.backup == backup } }

    /// The last revision that the change log gives after a backup, also if the backup itself has a fault.
    package func reach(behind backup: String) -> Int64? {
        contents.backups.first { $0.name == backup }.map(reach(behind:))
    }

    private func reach(behind backup: Backup) -> Int64 {
        let own: Int64 = backup.revision
        var last: Int64 = runs.first { $0.after <= own && own < $0.through }?.through ?? own
        for fault in faults where fault.backup.isEmpty && fault.cause != .timesUnknown && fault.throughRevision > own {
            last = min(last, fault.afterRevision)
        }
        return max(own, min(last, backup.logLimit))
    }

    /// The revisions that no segment has, after one revision, up to and including another.
    package func holes(after: Int64, through: Int64) -> [StorageContents.Segment] {
        var (holes, reached): ([StorageContents.Segment], Int64) = ([], after)
        for run in runs where run.through > reached && run.after < through {
            if run.after > reached { holes.append(StorageContents.Segment(after: reached, through: run.after)) }
            reached = run.through
        }
        return reached < through ? holes + [StorageContents.Segment(after: reached, through: through)] : holes
    }

    // MARK: Spans and gaps

    /// The spans and the gaps between them, oldest first; a last gap without an end means that the latest state is lost.
    package var parts: (spans: [RestoreSpan], gaps: [RestoreGap]) {
        var (spans, gaps): ([RestoreSpan], [RestoreGap]) = ([], [])
        for stretch in stretches {
            if let gap = gap(after: spans.last, before: stretch) { gaps.append(gap) }
            divide(stretch, &spans, &gaps)
        }
        if let gap = gap(after: spans.last, before: nil) { gaps.append(gap) }
        return (spans, gaps)
    }

    /// The spans as they would be if all times were known.
    private var stretches: [RestoreSpan] {
        var stretches: [RestoreSpan] = []
        for backup in usable {
            var stretch: RestoreSpan = RestoreSpan()
            if let last = stretches.last, backup.revision <= last.lastRevision {
                stretch = stretches.removeLast()
            } else {
                (stretch.backup, stretch.firstRevision) = (backup.name, backup.revision)
                // The member took the snapshot at an unknown time between the start and the end of the backup.
                stretch.from = backup.finished.nextWholeSecond
            }
            stretch.lastRevision = max(stretch.lastRevision, reach(behind: backup))
            let complete: Timestamp = contents.completeTimes[stretch.lastRevision] ?? backup.started
            stretch.to = max(stretch.to, complete.wholeSeconds, backup.started.wholeSeconds)
            stretches.append(stretch)
        }
        return stretches
    }

    /// Divides a stretch at the changes whose times are unknown.
    private func divide(_ stretch: RestoreSpan, _ spans: inout [RestoreSpan], _ gaps: inout [RestoreGap]) {
        var rest: RestoreSpan = stretch
        func cut(out part: RestoreGap, from: Timestamp, to: Timestamp) {
            var (earlier, gap): (RestoreSpan, RestoreGap) = (rest, part)
            earlier.lastRevision = max(rest.firstRevision, gap.afterRevision)
            earlier.to = min(rest.to, from.wholeSeconds)
            (rest.firstRevision, rest.from) = (min(gap.throughRevision, rest.lastRevision), to.nextWholeSecond)
            (gap.from, gap.to) = (earlier.to, rest.from)
            spans.append(earlier)
            gaps.append(gap)
        }
        for var gap in faults.filter({ $0.cause == .timesUnknown }).sorted(by: { $0.afterRevision < $1.afterRevision })
        where gap.overlaps(after: rest.firstRevision, through: rest.lastRevision) {
            // A change is later than the start of every backup that lacks it.
            let starts: [Timestamp] = usable.filter { $0.revision <= gap.afterRevision }.map(\.started)
            var from: Timestamp = starts.reduce(gap.from ?? Timestamp(secondsSinceEpoch: 0), max)
            guard let received = gap.to, received - from > Self.tolerance else { continue }
            let to: Timestamp = min(received, max(from, backupTime(after: gap, in: rest) ?? received))
            guard to > rest.from else { continue }
            for (first, last) in standstills(in: gap)
            where (rest.firstRevision...rest.lastRevision).contains(first.revision) && from < first.finished
                && first.finished < to
            {
                var part: RestoreGap = gap
                part.throughRevision = first.revision
                if first.revision > rest.firstRevision { cut(out: part, from: from, to: first.finished) }
                (gap.afterRevision, from) = (first.revision, min(last.started, to))
            }
            if gap.afterRevision < gap.throughRevision { cut(out: gap, from: from, to: to) }
        }
        spans.append(rest)
    }

    /// The time from which a restore starts with a backup that has all changes of a gap, and so does not need their times.
    private func backupTime(after gap: RestoreGap, in span: RestoreSpan) -> Timestamp? {
        // After a setback, these times have also passed once before the backup.
        guard gap.isClockSetBack != true, let next = usable.first(where: { $0.revision >= gap.throughRevision }),
            next.revision <= span.lastRevision
        else { return nil }
        // A restore does not pass over an older backup that was still running.
        return contents.backups.filter { $0.revision < next.revision }.map(\.finished).reduce(next.finished, max)
    }

    /// Two backups of one revision show that nothing changed between them, as during a hibernation.
    private func standstills(in gap: RestoreGap) -> [(first: Backup, last: Backup)] {
        let inside: [Backup] = usable.filter { gap.afterRevision < $0.revision && $0.revision <= gap.throughRevision }
        return Dictionary(grouping: inside, by: \.revision).sorted { $0.key < $1.key }.compactMap { _, same in
            guard let first = same.first, let last = same.last, first.finished.nextWholeSecond <= last.started else {
                return nil
            }
            return (first, last)
        }
    }

    /// The gap between two spans, before the first or after the last; nil if nothing is lost there.
    private func gap(after span: RestoreSpan?, before next: RestoreSpan?) -> RestoreGap? {
        let (after, through): (Int64, Int64) = (span?.lastRevision ?? 0, next?.firstRevision ?? end)
        let inside: [RestoreGap] = faults.filter { fault in
            guard fault.cause != .timesUnknown, fault.overlaps(after: after, through: through) else { return false }
            // Segments before the oldest backup are of no use, and neither is a second backup of the next revision.
            return fault.backup.isEmpty ? span != nil : next == nil || fault.throughRevision < through
        }
        guard after < through, span != nil || !inside.isEmpty else { return nil }
        let first: RestoreGap? = inside.min { $0.afterRevision < $1.afterRevision }
        var gap: RestoreGap = first ?? RestoreGap(.notRecorded, "no change log has these changes")
        gap.afterRevision = span?.lastRevision ?? gap.afterRevision
        (gap.throughRevision, gap.from, gap.to) = (through, span?.to, next?.from)
        return gap
    }
}
