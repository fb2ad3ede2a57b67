import Etcd
import Model

/// What a recorder needs to know about the part of a log that it continues.
struct LogEnd {
    /// The last write; nil if the last segments contain none.
    private(set) var lastWrite: KeyValue?
    /// A time at which no later change had happened; nil if the log shows none.
    private(set) var time: Timestamp?

    /// Reads the segments that end with a revision.
    ///
    /// - Throws: `ArchiveError` if a segment cannot be read.
    init(of log: ChangeLog, at revision: Int64) async throws {
        let index: SegmentIndex = try await log.index(.segments(upTo: revision))
        let names: [LogSegmentName] = index.names
        var end: Int64 = revision
        // While a cluster is idle, leases may end, and some segments contain only deletions.
        for _ in 0..<10 where lastWrite == nil {
            guard let name = names.last(where: { $0.through == end }), let object = index.object(of: name) else {
                return
            }
            let segment: LogSegment = try await log.read(name, at: object.key)
            if end == revision, let last = segment.entries.last {
                // More changes of the same catch-up may have happened before its time.
                time = last.isCaughtUp && segment.time <= last.time ? last.notBefore : segment.time
            }
            lastWrite =
                segment.entries.reversed().lazy.compactMap { entry in
                    entry.change.events.last { $0.kind == .put }?.keyValue
                }.first
            end = name.after
        }
    }
}
