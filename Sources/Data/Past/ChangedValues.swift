import Archive
import Etcd
import Model

/// The values of some changed keys before and after their changes, from which pages with differences are served.
///
/// Reading them is a pass over the log and the backup. Each further pass therefore takes many times more keys, while a
/// single page copies only its own values.
struct ChangedValues: Sendable {
    private static let growth: Int = 16

    /// The first key, and the first key that follows; nil if none follows.
    private let start: [UInt8]
    private let end: [UInt8]?
    private let count: Int
    private let before: PastTable
    private let after: PastTable

    /// The number of keys for the pass that follows this one.
    var nextCount: Int { count * Self.growth }

    /// Reads the values of up to `most` changes from a key on.
    init(
        of changes: PastTable, from start: [UInt8], most: Int, in span: PastChanges.Span, _ session: PastSession
    ) async throws {
        var former: KeyFilter = KeyFilter(capacity: min(most, changes.count))
        var present: KeyFilter = former
        var (count, hasFormer, holders): (Int, Bool, Set<Int>) = (0, false, [])
        var cursor: PastTable.Cursor = try PastTable.Cursor(changes, from: start)
        while count < most, !cursor.isAtEnd {
            cursor.withRow { row in
                if row.trace.existed {
                    former.insert(row.key)
                    hasFormer = true
                }
                guard row.trace.exists else { return }
                present.insert(row.key)
                holders.insert(span.holder(of: row.trace.revision))
            }
            count += 1
            try cursor.advance()
        }
        (self.start, self.count, end) = (start, count, cursor.withRow { Array($0.key) })
        if hasFormer { await session.prepare(span.since.backup) }
        // The last write of a key is in the last segment that has the key.
        let segments: [LogSegmentName] = holders.sorted().map { span.segments[$0] }
        var sorter: KeySorter = session.sorter(for: .state)
        let isPresent: @Sendable (UnsafeRawBufferPointer) -> Bool = { [present] in present.mayContain($0) }
        try await session.replay(
            segments, LogSegment.Selection(isPresent), of: span.since, after: span.since.revision, through: span.until
        ) { sorter.add($0, keepsValue: true) }
        after = try sorter.finish()
        sorter = session.sorter(for: .state)
        if hasFormer {
            let isFormer: @Sendable (UnsafeRawBufferPointer) -> Bool = { [former] in former.mayContain($0) }
            try await session.replay(span.since, LogSegment.Selection(isFormer)) {
                if isFormer($0.key) { sorter.add($0, keepsValue: true) }
            }
        }
        before = try sorter.finish()
    }

    func covers(_ key: [UInt8]) -> Bool { !key.isBefore(start) && end.map(key.isBefore) ?? true }

    /// Adds the values to a page, and ends the page early at a key that is not covered, or after `budget` bytes.
    func add(to answer: inout StoredChanges, budget: Int) throws {
        let first: [UInt8] = answer.page.changes.first?.key.bytes ?? start
        var (old, new): (PastTable.Cursor, PastTable.Cursor) = (
            try PastTable.Cursor(before, from: first), try PastTable.Cursor(after, from: first)
        )
        var (count, size): (Int, Int) = (0, 0)
        for change in answer.page.changes {
            guard size < budget, covers(change.key.bytes) else { break }
            if ![.created, .transient].contains(change.change) {
                // A missing value would look like a created key.
                guard let value = try old.value(of: change.key.bytes) else {
                    throw KeyReadingError(
                        .compacted,
                        "the change log does not continue the backup \(answer.page.since.backup): it changes the key "
                            + "\(change.key), which does not exist at revision \(answer.page.since.revision)")
                }
                answer.before[change.key] = value
                size += value.count
            }
            if ![.deleted, .transient].contains(change.change), let value = try new.value(of: change.key.bytes) {
                answer.after[change.key] = value
                size += value.count
            }
            count += 1
        }
        if count < answer.page.changes.count { answer.page.hasMore = true }
        answer.page.changes.removeSubrange(count...)
    }
}

extension PastTable.Cursor {
    /// Advances to a key and returns its value; nil if the table does not have the key.
    fileprivate mutating func value(of key: [UInt8]) throws(ArchiveError) -> [UInt8]? {
        try skip { $0.isBefore(key) }
        return withRow { $0.key.equals(key) ? Array($0.value) : nil } ?? nil
    }
}
