package import Model

/// A segment of a change log as a listing shows it.
package struct StoredSegment: Sendable {
    /// What follows `.log` in the name of a merged segment.
    static let mergedMark: String = ".merged"

    package let object: StoredObject
    /// The last component of its key.
    package let name: String
    package let revisions: StorageContents.Segment

    /// Reads the name of an object; nil if it is not a segment.
    package init?(_ object: StoredObject) {
        guard let name = object.key.components.last, let segment = LogSegmentName(objectName: name) else { return nil }
        self.init(object, segment)
    }

    package init(_ object: StoredObject, _ segment: LogSegmentName) {
        (self.object, name) = (object, object.key.components.last ?? "")
        revisions = segment.revisions
    }

    static func isMerged(_ key: ObjectKey) -> Bool {
        key.components.last?.utf8.drop { $0 != UInt8(ascii: ".") }.starts(with: (".log" + mergedMark).utf8) ?? false
    }

    package var isMerged: Bool { Self.isMerged(object.key) }
    package var isSealed: Bool { ObjectSealer.isSealed(object.key) }
}
