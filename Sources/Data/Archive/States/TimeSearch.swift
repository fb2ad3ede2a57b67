import Etcd
package import Model

/// Finds the revision of a time in a change log, and reads little beyond it.
///
/// If the controller's clock was set back, later changes can have earlier times. To notice that, the search reads one more
/// segment, the last one that the storage had got at that time, and those in which a check has found a setback.
package struct TimeSearch {
    package enum Answer: Sendable, Equatable {
        case revision(Int64)
        /// The time can mean several revisions, which the sentence names.
        case doubt(String)
        /// The log ends with a revision before the time; no change followed it up to `covered`.
        case beyond(Int64, covered: Timestamp?)
    }

    /// The log after one backup, and what else is known about its times.
    struct Stretch {
        let index: SegmentIndex
        let start: Int64
        let end: Int64
        /// The backups of the same history, which show up to when the cluster had their revisions.
        var backups: [BackupManifest] = []
        var recorded: RecordedHistory = RecordedHistory()

        /// The time up to which no change followed a revision, by the backups and the recorder.
        func idleTime(at revision: Int64) -> Timestamp? {
            let reported: [Timestamp] = [recorded.progress, recorded.checked].compactMap(\.self).filter {
                $0.revision <= revision
            }.map(\.time)
            return (reported + backups.filter { $0.content.revision == revision }.map(\.started)).max()
        }

        fileprivate func covered(_ search: RevisionAtTime) -> Timestamp? {
            [search.covered, idleTime(at: search.last)].compactMap(\.self).max()
        }

        fileprivate func settles(_ search: RevisionAtTime) -> Bool {
            search.isPassed || covered(search).map { $0 >= search.time } ?? false
        }

        /// Where the log ends, as a clause.
        var ending: String {
            let next: Int64? = index.names.map(\.after).filter { $0 > end }.min()
            return (end == start ? "no change log follows revision \(end)" : "the change log ends at revision \(end)")
                + (next.map { ", and continues at revision \($0 + 1) after a gap" } ?? "")
        }

        /// The revision of a time, or the error with which a restore refuses it.
        func revision(at time: Timestamp, by answer: Answer, subject: String) throws(ArchiveError) -> Int64 {
            switch answer {
            case .revision(let revision): return revision
            case .doubt(let doubt):
                throw ArchiveError(.incomplete, subject, doubt, remedy: "use one of these revisions instead of a time")
            case .beyond(let end, let covered):
                let known: String = covered.map { " at \($0.wholeSeconds)" } ?? ""
                let next: BackupManifest? = backups.first { $0.content.revision > end }
                throw ArchiveError(
                    .incomplete, subject,
                    "it has revision \(end)\(known), so the changes from then to \(time) are missing: \(ending)",
                    remedy: "use revision \(end)"
                        + (next.map { ", or the backup \($0.name) of \($0.finished.wholeSeconds)" } ?? ""))
            }
        }
    }

    /// The times of the segments that were read, which a later search need not read again.
    var times: [LogSegmentName: SegmentTimes] = [:]
    /// The events that `observe` gets.
    package var selection: LogSegment.Selection = .times
    /// Receives each segment that is read.
    package var observe: (LogSegment) -> Void = { _ in }

    package init() {}

    mutating func find(_ time: Timestamp, in stretch: Stretch, of log: ChangeLog) async throws -> Answer {
        var search: RevisionAtTime = RevisionAtTime(time, from: stretch.start)
        let chain: [LogSegmentName] = stretch.index.chain(from: stretch.start, through: stretch.end) ?? []
        let reached: Int64 = try await read(chain, of: stretch, in: log, into: &search)
        if search.isPassed {
            let setbacks: [RestoreGap] = stretch.recorded.untimed.filter {
                $0.from ?? time < time && time < $0.to ?? time
            }
            let known: [LogSegmentName] = setbacks.compactMap { stretch.index.holder(of: $0.throughRevision) }
            let stored: [LogSegmentName] = [stretch.index.last(storedBy: time, upTo: stretch.end)].compactMap(\.self)
            for name in (known + stored).sorted() where name.through > reached {
                _ = try await read([name], of: stretch, in: log, into: &search, isRequired: known.contains(name))
            }
        }
        if let interlude = stretch.recorded.interludes.first(where: { $0.contains(time) }) {
            return .doubt("\(time) can mean revision \(search.last) or a later one: \(interlude.reason)")
        }
        if let doubt = search.doubt(besides: stretch.backups) { return .doubt(doubt) }
        // Changes after the end of the log are unknown, so an earlier state must not count as a success.
        return stretch.settles(search) ? .revision(search.last) : .beyond(stretch.end, covered: stretch.covered(search))
    }

    /// Adds segments up to the one after the time, and returns the last revision that was added.
    private mutating func read(
        _ names: [LogSegmentName], of stretch: Stretch, in log: ChangeLog, into search: inout RevisionAtTime,
        isRequired: Bool = false
    ) async throws -> Int64 {
        let time: Timestamp = search.time
        let known: [LogSegmentName: SegmentTimes] = times.filter {
            $0.value.isRegular && ($0.value.latest <= time || $0.value.earliest > time)
        }
        let reader: SegmentReader = SegmentReader(
            names.filter { known[$0] == nil }, in: stretch.index, of: log, selecting: selection)
        var reached: Int64 = stretch.start
        for name in names {
            let (wasPassed, last): (Bool, Int64) = (search.isPassed, search.last)
            if let own = known[name] {
                search.add(min(name.through, stretch.end), at: own.latest <= time ? own.earliest : own.latest)
            } else {
                do {
                    guard let segment = try await reader.next() else { break }
                    for entry in segment.entries where entry.change.revision <= stretch.end { search.add(entry) }
                    times[name] = SegmentTimes(segment)
                    observe(segment)
                } catch is ArchiveError where !isRequired && stretch.settles(search) {
                    // The state does not need this segment.
                    break
                }
            }
            (reached, search.covered) = (name.through, name.through <= stretch.end ? times[name]?.covered : nil)
            if wasPassed, search.last == last, !search.isCatchingUp { break }
        }
        return reached
    }
}
