/// Which segments of change logs a listing shows; it always shows all other objects.
///
/// A log can fill hundreds of pages, which a bucket can skip.
public struct ListingScope: Sendable {
    package static let all: ListingScope = ListingScope(starts: 0..<Int64.max)
    package static let withoutSegments: ListingScope = ListingScope(starts: 0..<0)

    /// The revisions after which the wanted segments begin, in order.
    private let ranges: [Range<Int64>]
    /// The incarnation whose log is wanted, or nil for all; a listing may show only the first segments of the others.
    var incarnation: String?

    init(starts: Range<Int64>) { self.init(ranges: [starts]) }

    init(ranges: [Range<Int64>]) { self.ranges = ranges.filter { !$0.isEmpty } }

    /// The segments that have a revision, or earlier ones.
    static func segments(upTo revision: Int64) -> ListingScope { ListingScope(starts: 0..<max(0, revision)) }

    var hasSegments: Bool { !ranges.isEmpty }

    func includes(_ key: ObjectKey) -> Bool {
        ranges == Self.all.ranges || LogSegmentName(key: key).map(includes) ?? true
    }

    func includes(_ segment: LogSegmentName) -> Bool { ranges.contains { $0.contains(segment.after) } }

    /// The name after which a listing continues that has come to a name; nil if nothing can be skipped.
    func skip(after name: String) -> String? {
        let path: [Substring] = name.split(separator: "/")
        let parts: [Substring] = Array(path.suffix(2))
        let isOther: Bool = incarnation.map { path.dropLast(2).last != $0[...] } ?? false
        guard parts.count == 2, parts[0] == ChangeLog.place, let segment = LogSegmentName(objectName: String(parts[1])),
            isOther || !includes(segment)
        else { return nil }
        let start: Int64? = ranges.first { segment.after < $0.lowerBound }?.lowerBound
        // A letter follows all digits, and this one comes before the marks.
        return name.dropLast(parts[1].count) + (start.map(LogSegmentName.text(of:)) ?? "A")
    }
}
