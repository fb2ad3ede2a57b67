/// The objects in the directory of a change log, divided into the segments that count and the withdrawn ones.
///
/// A mark withdraws a segment in all its forms. The segment stays where it is, so this works under a lock too.
package struct LogListing: Sendable, Equatable {
    /// How the name of a mark begins; the name of its segment follows, without the suffix of the form.
    package static let markPrefix: String = "withdrawn-"
    /// What follows `.log` in the name of a segment that has the same revisions as a withdrawn one.
    static let again: String = ".again"

    package typealias Segment = SegmentIndex.Element

    package private(set) var segments: SegmentIndex = SegmentIndex()
    package private(set) var withdrawn: SegmentIndex = SegmentIndex()
    private var markObjects: [StoredObject] = []

    var marks: [Segment] {
        markObjects.compactMap { object in
            LogSegmentName(objectName: String((object.key.components.last ?? "").dropFirst(Self.markPrefix.count))).map
            { ($0, object) }
        }
    }

    /// Adds an object of the directory; `finish` must follow the last one.
    mutating func add(_ object: StoredObject) {
        if let name = LogSegmentName(key: object.key) {
            segments.add(name, object)
        } else if object.key.components.last?.hasPrefix(Self.markPrefix) ?? false {
            markObjects.append(object)
        }
    }

    mutating func finish() {
        segments.sort()
        let marks: [Segment] = marks
        guard !marks.isEmpty else { return }
        let names: Set<String> = Set(marks.compactMap(\.object.key.components.last))
        let revisions: Set<LogSegmentName> = Set(marks.map(\.name))
        func isMarked(_ segment: Segment) -> Bool {
            revisions.contains(segment.name) && names.contains(Self.mark(of: segment.object.key))
        }
        for segment in segments where isMarked(segment) { withdrawn.add(segment.name, segment.object) }
        segments.remove(where: isMarked)
    }

    /// The name of the mark for a segment.
    static func mark(of key: ObjectKey) -> String {
        let parts: [Substring] = (key.components.last ?? "").split(separator: ".")
        let kinds: ArraySlice<Substring> = parts.dropFirst(2).prefix {
            [again, StoredSegment.mergedMark].contains(".\($0)")
        }
        return markPrefix + (parts.prefix(2) + kinds).joined(separator: ".")
    }
}
