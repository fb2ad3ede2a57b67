package import Model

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
        let bytes: [UInt8] = Array(objectName.utf8)
        func number(at start: Int) -> Int64? {
            Int64(String(decoding: bytes[start..<(start + Self.digits)], as: UTF8.self))
        }
        guard bytes.count >= Self.length, bytes[Self.digits] == UInt8(ascii: "-"),
            bytes[(2 * Self.digits + 1)...].starts(with: Self.suffix.utf8), bytes[0] != UInt8(ascii: "-"),
            let after = number(at: 0), let through = number(at: Self.digits + 1), through > after
        else { return nil }
        self.init(after: after, through: through)
    }

    /// Reads the key of an object; nil if it is no segment in the directory of a log.
    init?(key: ObjectKey) {
        guard key.directory.last == ChangeLog.place else { return nil }
        self.init(objectName: key.components.last ?? "")
    }

    /// The object name without the suffix of its form.
    ///
    /// Leading zeros keep listings in order.
    public var description: String { "\(Self.text(of: after))-\(Self.text(of: through))\(Self.suffix)" }

    /// The length of each `description`.
    static let length: Int = 2 * digits + 1 + suffix.count

    static func text(of revision: Int64) -> String {
        let text: String = String(revision)
        return String(repeating: "0", count: max(0, digits - text.count)) + text
    }

    /// Orders by revision, as numbers.
    ///
    /// Of two segments with the same start the longer one comes last.
    public static func < (left: LogSegmentName, right: LogSegmentName) -> Bool {
        (left.after, left.through) < (right.after, right.through)
    }

    /// The same revisions, as the maps of a storage have them.
    package var revisions: StorageContents.Segment { StorageContents.Segment(after: after, through: through) }

    /// Whether it has all revisions of another segment.
    func contains(_ other: LogSegmentName) -> Bool { after <= other.after && other.through <= through }

    /// The last revision that segments reach from a revision without a gap.
    public static func reach(_ segments: [LogSegmentName], from start: Int64) -> Int64 {
        var reached = start
        for segment in segments.sorted() where segment.after <= reached { reached = max(reached, segment.through) }
        return reached
    }
}
