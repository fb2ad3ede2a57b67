import Etcd
import Model

/// What a recorder needs to know about the part of a log that it continues.
struct LogEnd {
    private(set) var tail: StoredTail = StoredTail()
    /// A time at which no later change had happened; nil if the log shows none.
    private(set) var time: Timestamp?

    /// Reads the segments that end with a revision.
    ///
    /// - Throws: `ArchiveError` if a segment cannot be read.
    init(of log: ChangeLog, at revision: Int64) async throws {
        try await self.init(of: log, at: revision, among: try await log.index(.segments(upTo: revision)))
    }

    init(of log: ChangeLog, at revision: Int64, among index: SegmentIndex) async throws {
        let names: [LogSegmentName] = index.names
        var end: Int64 = revision
        // While a cluster is idle, leases may end, and some segments contain only deletions.
        for _ in 0..<10 where !tail.hasWrite {
            guard let name = names.last(where: { $0.through == end }), let object = index.object(of: name) else {
                return
            }
            let segment: LogSegment = try await log.read(name, at: object.key)
            if end == revision, let last = segment.entries.last {
                // More changes of the same catch-up may have happened before its time.
                time = last.isCaughtUp && segment.time <= last.time ? last.notBefore : segment.time
            }
            var earlier: StoredTail = StoredTail()
            for change in segment.entries.map(\.change) {
                // Only the last write and the last event matter.
                for event in [change.events.writes.last, change.events.last].compactMap(\.self) {
                    // A stored deletion has only its key.
                    var pair: KeyValue = event.keyValue
                    pair.modRevision = change.revision
                    earlier.add(pair, isDeletion: event.kind != .put)
                }
            }
            tail = earlier.followed(by: tail)
            end = name.after
        }
    }
}
