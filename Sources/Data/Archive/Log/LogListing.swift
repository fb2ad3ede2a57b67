/// The objects in the directory of a change log, divided into the segments that count and the withdrawn ones.
///
/// A mark withdraws a segment in all its forms. The segment stays where it is, so this works under a lock too.
package struct LogListing {
    /// How the name of a mark begins; the name of its segment follows, without the suffix of the form.
    package static let markPrefix: String = "withdrawn-"
    /// What follows `.log` in the name of a segment that has the same revisions as a withdrawn one.
    static let again: String = ".again"

    package typealias Segment = (name: LogSegmentName, object: StoredObject)

    package private(set) var segments: [Segment] = []
    package private(set) var withdrawn: [Segment] = []
    private(set) var marks: [Segment] = []

    init(_ objects: some Sequence<StoredObject>) {
        for object in objects {
            let name: String = object.key.components.last ?? ""
            if let segment = LogSegmentName(objectName: name) {
                segments.append((segment, object))
            } else if name.hasPrefix(Self.markPrefix),
                let segment = LogSegmentName(objectName: String(name.dropFirst(Self.markPrefix.count)))
            {
                marks.append((segment, object))
            }
        }
        guard !marks.isEmpty else { return }
        let names: Set<String> = Set(marks.compactMap(\.object.key.components.last))
        let revisions: Set<LogSegmentName> = Set(marks.map(\.name))
        func isMarked(_ segment: Segment) -> Bool {
            revisions.contains(segment.name) && names.contains(Self.mark(of: segment.object.key))
        }
        withdrawn = segments.filter(isMarked)
        segments.removeAll(where: isMarked)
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
