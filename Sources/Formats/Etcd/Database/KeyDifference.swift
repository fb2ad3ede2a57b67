/// A key that differs between two databases.
public struct KeyDifference: Sendable, Equatable {
    public enum Kind: String, Sendable, CaseIterable {
        /// The key exists only in the first database.
        case onlyInFirst
        /// The key exists only in the second database.
        case onlyInSecond
        /// The key exists in both databases with different values.
        case changed
    }

    public let key: [UInt8]
    public let kind: Kind
    /// The revision of the key's last write.
    ///
    /// If both databases have the key, it is the revision in the second one.
    public let modRevision: Int64
    /// The size of that value in bytes.
    public let valueSize: Int

    init(_ record: DatabaseRecord, _ kind: Kind) {
        key = Array(record.content.key)
        self.kind = kind
        modRevision = record.content.modRevision
        valueSize = record.content.value.count
    }
}
