import Model

/// What listings have shown of a long change log, in pages that take turns to be listed again.
///
/// The pages cover all segments that begin before some revision. The newer segments have no page, and are in each listing.
struct LogPages: Sendable {
    /// A segment that a plain request reads.
    struct Segment: Sendable {
        let name: LogSegmentName
        /// What follows `name` in the name of the object.
        let suffix: String
        let byteCount: Int
        let modified: Timestamp
        /// The hash of its ETag; nil if the server shows none.
        let tag: Int?
        let isArchived: Bool

        func object(in log: String) -> S3Listing.Object {
            S3Listing.Object(
                name: log + name.description + suffix, byteCount: byteCount, modified: modified, isArchived: isArchived)
        }
    }

    /// What a listing shows under the name of one segment.
    struct Row {
        /// The revision after which the segment begins.
        let start: Int64
        /// How many versions and delete markers the name has.
        let entryCount: Int
        /// Nil if the segment is deleted or hidden.
        let segment: Segment?
        /// Whether only a lock keeps it, which can end at any time.
        let isHidden: Bool
    }

    private struct Page {
        /// The start of the first segment that belongs to the next page.
        let end: Int64
        let segments: [Segment]
        var turn: ContinuousClock.Instant
        /// Whether the next listing includes it.
        var isOpen: Bool
    }

    /// The time between two turns of a page; with the interval of the checks, a loss is noticed within a day.
    static let period: Duration = .seconds(23 * 3600 + 1800)

    /// The entries of a page.
    private let capacity: Int
    private var pages: [Page] = []

    /// Creates no pages yet; an answer of `pageSize` entries must hold a page, and also show that it has ended.
    init(pageSize: Int) { capacity = max(1, pageSize * 9 / 10) }

    /// The segment of an object; nil unless it lies directly in the log whose names begin with `log`.
    static func segment(named name: String, in log: String) -> LogSegmentName? {
        guard name.utf8.starts(with: log.utf8) else { return nil }
        let rest: Substring.UTF8View = name.utf8.dropFirst(log.utf8.count)
        return rest.contains(UInt8(ascii: "/"))
            ? nil : LogSegmentName(objectName: String(decoding: rest, as: UTF8.self))
    }

    /// The starts of the segments that the next listing must show.
    var open: [Range<Int64>] {
        pages.indices.filter { pages[$0].isOpen }.map(starts(of:)) + [(pages.last?.end ?? 0)..<Int64.max]
    }

    /// The segments outside `open`.
    var remembered: some Sequence<Segment> { pages.filter { !$0.isOpen }.map(\.segments).joined() }

    /// Has the segments with some starts listed again.
    mutating func reopen(_ wanted: Range<Int64>) {
        for index in pages.indices where starts(of: index).overlaps(wanted) { pages[index].isOpen = true }
    }

    /// Opens the pages whose turn it is.
    mutating func takeTurns(at now: ContinuousClock.Instant) {
        for index in pages.indices {
            // A page keeps its place in the period, so the turns stay spread after a pause.
            while pages[index].turn <= now {
                pages[index].turn += Self.period
                pages[index].isOpen = true
            }
        }
    }

    /// Takes all rows that a listing of `open` has shown.
    mutating func take(_ rows: [Row], at now: ContinuousClock.Instant) {
        var rest: ArraySlice<Row> = rows.sorted { $0.start < $1.start }[...]
        var next: [Page] = []
        for page in pages {
            let own: ArraySlice<Row> = rest.prefix { $0.start < page.end }
            rest = rest.dropFirst(own.count)
            // A page without rows is dropped, and the following one covers its revisions.
            next += page.isOpen ? cut(own, upTo: page.end, turn: page.turn) : [page]
        }
        // At least one full page of the newest segments stays in each listing.
        let added: ArraySlice<Page> = cut(rest, upTo: .max, turn: now).dropLast(2)
        for (index, var page) in added.enumerated() {
            page.turn += Self.period * (index + 1) / added.count
            next.append(page)
        }
        pages = next
    }

    private func starts(of index: Int) -> Range<Int64> { (index == 0 ? 0 : pages[index - 1].end)..<pages[index].end }

    private func cut(_ rows: ArraySlice<Row>, upTo end: Int64, turn: ContinuousClock.Instant) -> [Page] {
        var pages: [Page] = []
        var rest: ArraySlice<Row> = rows
        while !rest.isEmpty {
            let own: ArraySlice<Row> = rest.prefix(countOfPage(in: rest))
            rest = rest.dropFirst(own.count)
            pages.append(
                Page(
                    end: rest.first?.start ?? end, segments: own.compactMap(\.segment), turn: turn,
                    isOpen: own.contains(where: \.isHidden)))
        }
        return pages
    }

    /// How many of the first rows make a page; those with the same start stay together.
    private func countOfPage(in rows: ArraySlice<Row>) -> Int {
        var entryCount: Int = 0
        var last: Int64?
        for (count, row) in rows.enumerated() {
            if entryCount >= capacity, row.start != last { return count }
            entryCount += row.entryCount
            last = row.start
        }
        return rows.count
    }
}

extension LogPages.Row {
    /// The row of a listed name; `chosen` is its version that counts.
    init(_ name: LogSegmentName, in log: String, _ history: ObjectHistory, chosen: ObjectHistory.Version?) {
        start = name.after
        entryCount = history.versions.count + history.deletions.count
        isHidden = chosen?.isCurrent == false
        guard let object = chosen?.object, !isHidden else {
            segment = nil
            return
        }
        let suffix: Substring.UTF8View = object.name.utf8.dropFirst(log.utf8.count + LogSegmentName.length)
        segment = LogPages.Segment(
            name: name, suffix: String(decoding: suffix, as: UTF8.self), byteCount: object.byteCount,
            modified: object.modified, tag: KnownObjects.hash(ofTag: object.tag), isArchived: object.isArchived)
    }
}
