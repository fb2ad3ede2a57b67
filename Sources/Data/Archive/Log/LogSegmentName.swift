/// The revisions in a segment of a change log: all revisions after one revision, up to and including another.
public struct LogSegmentName: Sendable, Hashable, Comparable, CustomStringConvertible {
    /// The revision before the first one in the segment.
    public let after: Int64
    /// The last revision in the segment.
    public let through: Int64

    private static let suffix = ".log"
    private static let digits = 19

    /// Creates the name for at least one revision.
    public init(after: Int64, through: Int64) {
        self.after = after
        self.through = through
    }

    /// Reads the last component of an object's key, in any form; nil if the object is not a segment.
    package init?(objectName: String) {
        let stem = objectName.prefix { $0 != "." }
        let parts = stem.split(separator: "-", omittingEmptySubsequences: false)
        guard parts.count == 2, parts.allSatisfy({ $0.count == Self.digits }), let after = Int64(parts[0]),
            let through = Int64(parts[1]), after >= 0, through > after,
            objectName.dropFirst(stem.count).hasPrefix(Self.suffix)
        else { return nil }
        self.init(after: after, through: through)
    }

    /// The object name without the suffix of its form.
    ///
    /// Leading zeros keep listings in order.
    public var description: String {
        func filled(_ number: Int64) -> String {
            let text = String(number)
            return String(repeating: "0", count: max(0, Self.digits - text.count)) + text
        }
        return "\(filled(after))-\(filled(through))\(Self.suffix)"
    }

    /// Orders by revision, as numbers.
    ///
    /// Of two segments with the same start the longer one comes last.
    public static func < (left: LogSegmentName, right: LogSegmentName) -> Bool {
        (left.after, left.through) < (right.after, right.through)
    }

    /// Whether it has all revisions of another segment.
    func contains(_ other: LogSegmentName) -> Bool { after <= other.after && other.through <= through }

    /// The segment that begins after a revision, or else one in which a part may; `segments` are in order.
    static func following(_ revision: Int64, among segments: [LogSegmentName]) -> LogSegmentName? {
        segments.first { $0.after == revision } ?? segments.first { $0.after < revision && revision < $0.through }
    }

    /// The segments to read, in order, to get from one revision to another.
    ///
    /// They may overlap.
    ///
    /// - Returns: nil if no segment contains one of the revisions between them.
    package static func chain(
        _ segments: [LogSegmentName], from start: Int64, through end: Int64
    ) -> [LogSegmentName]? {
        var chain: [LogSegmentName] = []
        var reached = start
        let sorted = segments.sorted()
        // Each segment is read once, because the log of some weeks has hundreds of thousands.
        var index = 0
        var farthest: LogSegmentName?
        while reached < end {
            // Of all segments that continue from here, take the one that reaches farthest.
            while index < sorted.count, sorted[index].after <= reached {
                if sorted[index].through > farthest?.through ?? start { farthest = sorted[index] }
                index += 1
            }
            guard let next = farthest, next.through > reached else { return nil }
            chain.append(next)
            reached = next.through
        }
        return chain
    }

    /// The last revision that segments reach from a revision without a gap.
    public static func reach(_ segments: [LogSegmentName], from start: Int64) -> Int64 {
        var reached = start
        for segment in segments.sorted() where segment.after <= reached { reached = max(reached, segment.through) }
        return reached
    }
}
