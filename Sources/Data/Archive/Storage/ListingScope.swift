/// Which segments of change logs a listing shows; it always shows all other objects.
///
/// A log can fill hundreds of pages, which a bucket can skip.
public struct ListingScope: Sendable {
    package static let all: ListingScope = ListingScope(starts: 0..<Int64.max)
    package static let withoutSegments: ListingScope = ListingScope(starts: 0..<0)

    /// The revisions after which the wanted segments begin.
    let starts: Range<Int64>

    /// The segments that have a revision, or earlier ones.
    static func segments(upTo revision: Int64) -> ListingScope { ListingScope(starts: 0..<max(0, revision)) }

    func includes(_ key: ObjectKey) -> Bool {
        starts == Self.all.starts || LogSegmentName(key: key).map { starts.contains($0.after) } ?? true
    }

    /// The name after which a listing continues that has come to a name; nil if nothing can be skipped.
    func skip(after name: String) -> String? {
        let parts: [Substring] = name.split(separator: "/").suffix(2)
        guard parts.count == 2, parts[0] == ChangeLog.place, let segment = LogSegmentName(objectName: String(parts[1])),
            !starts.contains(segment.after)
        else { return nil }
        // A letter follows all digits, and this one comes before the marks.
        let next: String = segment.after < starts.lowerBound ? LogSegmentName.text(of: starts.lowerBound) : "A"
        return name.dropLast(parts[1].count) + next
    }
}
