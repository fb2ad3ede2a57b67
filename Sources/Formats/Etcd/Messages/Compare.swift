/// A condition of a transaction on one key, or on every key of a range.
public struct Compare: Sendable, Hashable {
    /// The relation between the key's property and the value.
    public enum Relation: Int, Sendable, Hashable {
        case equal = 0
        /// The property is greater than the value.
        case greater = 1
        /// The property is less than the value.
        case less = 2
        case notEqual = 3
    }

    /// The compared property of the key, with the value.
    public enum Target: Sendable, Hashable {
        /// The number of writes since the key's creation; 0 if the key does not exist.
        case version(Int64)
        /// The revision of the key's creation; 0 if the key does not exist.
        case createRevision(Int64)
        /// The revision of the key's last change; 0 if the key does not exist.
        case modRevision(Int64)
        case value([UInt8])
        /// The lease of the key; 0 for none.
        case lease(Int64)
    }

    public var range: KeyRange
    public var relation: Relation
    /// The property and the value.
    public var target: Target

    /// Creates a condition for every key of a range.
    public init(_ range: KeyRange, _ relation: Relation, _ target: Target) {
        self.range = range
        self.relation = relation
        self.target = target
    }

    public static func exists(_ key: [UInt8]) -> Compare { Compare(.key(key), .greater, .createRevision(0)) }

    /// Requires that a key does not exist.
    public static func isAbsent(_ key: [UInt8]) -> Compare { Compare(.key(key), .equal, .createRevision(0)) }

    /// Requires that a key was last changed at `revision`, so that the transaction can be safely repeated.
    public static func isUnchanged(_ key: [UInt8], since revision: Int64) -> Compare {
        Compare(.key(key), .equal, .modRevision(revision))
    }
}

extension Compare: EncodableMessage {
    func encode(to writer: inout ProtobufWriter) {
        writer.uint64(1, UInt64(relation.rawValue))
        // The target is a oneof field, so its value is always written. Without a zero value the server would find no
        // target.
        switch target {
        case .version(let number):
            writer.uint64(2, 0)
            writer.bytes(3, range.start)
            writer.int64(4, number, isRequired: true)
        case .createRevision(let revision):
            writer.uint64(2, 1)
            writer.bytes(3, range.start)
            writer.int64(5, revision, isRequired: true)
        case .modRevision(let revision):
            writer.uint64(2, 2)
            writer.bytes(3, range.start)
            writer.int64(6, revision, isRequired: true)
        case .value(let value):
            writer.uint64(2, 3)
            writer.bytes(3, range.start)
            writer.bytes(7, value, isRequired: true)
        case .lease(let id):
            writer.uint64(2, 4)
            writer.bytes(3, range.start)
            writer.int64(8, id, isRequired: true)
        }
        writer.bytes(64, range.encodedEnd)
    }
}
