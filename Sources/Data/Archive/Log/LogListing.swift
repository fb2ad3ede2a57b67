/// The objects in the directory of a change log, divided into the segments that count and the withdrawn ones.
///
/// A mark withdraws a segment in all its forms. The segment stays where it is, so this works under a lock too.
package struct LogListing: Sendable, Equatable {
    /// How the name of a mark begins; the name of its segment follows, without the suffix of the form.
    package static let markPrefix: String = "withdrawn-"
    /// What follows `.log` in the name of a segment that has the same revisions as a withdrawn one.
    static let again: String = ".again"

    package typealias Segment = SegmentIndex.Element

    package internal(set) var segments: SegmentIndex = SegmentIndex()
    package private(set) var withdrawn: SegmentIndex = SegmentIndex()
    /// The revisions of the marks that count, also of those whose segments are not listed.
    private(set) var countingMarks: [LogSegmentName] = []
    private var markObjects: [StoredObject] = []

    /// The segments that count and the withdrawn ones.
    var all: SegmentIndex {
        guard !withdrawn.isEmpty else { return segments }
        var all: SegmentIndex = segments
        for segment in withdrawn { all.add(segment.name, segment.object) }
        all.sort()
        return all
    }

    /// The marks and their proofs.
    var marks: [Segment] {
        markObjects.compactMap { object in Self.segment(of: object.key.components.last ?? "").map { ($0, object) } }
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
        let present: [Segment] = marks.filter { WithdrawalMarks.mark(of: $0.object.key) == $0.object.key }
        let names: Set<String> = Set(present.compactMap(\.object.key.components.last))
        withdraw(marked: names) { _, mark, _ in names.contains(mark) }
    }

    /// Divides the segments again, by the names of the marks that may count.
    ///
    /// `counts` gets the revisions and the name of each mark, and whether its segment is known to be unencrypted.
    mutating func withdraw(marked names: Set<String>, where counts: (LogSegmentName, String, Bool) -> Bool) {
        guard !names.isEmpty else { return }
        segments = all
        let revisions: Set<LogSegmentName> = Set(names.compactMap(Self.segment))
        let candidates: [Segment] = segments.filter { revisions.contains($0.name) }
        let plain: Set<String> = Set(candidates.map(\.object.key).filter { !ObjectSealer.isSealed($0) }.map(Self.mark))
        let sealed: Set<String> = Set(candidates.map(\.object.key).filter(ObjectSealer.isSealed).map(Self.mark))
        let counting: Set<String> = names.filter { mark in
            Self.segment(of: mark).map { counts($0, mark, plain.contains(mark) && !sealed.contains(mark)) } ?? false
        }
        let taken: [Segment] = candidates.filter { counting.contains(Self.mark(of: $0.object.key)) }
        countingMarks = counting.compactMap(Self.segment).sorted()
        withdrawn = SegmentIndex()
        for segment in taken { withdrawn.add(segment.name, segment.object) }
        let keys: Set<ObjectKey> = Set(taken.map(\.object.key))
        segments.remove { keys.contains($0.object.key) }
    }

    /// Takes some objects out of the listing.
    mutating func setAside(_ keys: Set<ObjectKey>) {
        segments.remove { keys.contains($0.object.key) }
        withdrawn.remove { keys.contains($0.object.key) }
    }

    private static func segment(of mark: String) -> LogSegmentName? {
        LogSegmentName(objectName: String(mark.dropFirst(markPrefix.count)))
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
