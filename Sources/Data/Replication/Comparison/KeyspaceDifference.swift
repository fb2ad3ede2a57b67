import Model

/// A key that differs between source and destination.
public struct KeyspaceDifference: Sendable, Hashable, CustomStringConvertible {
    public enum Kind: String, Sendable, Hashable, CaseIterable {
        /// The key is missing at the destination.
        case missing = "Missing"
        /// The key exists only at the destination.
        case unexpected = "Unexpected"
        case value = "ValueDiffers"
        /// The leases differ, or only one of the keys has a lease.
        case lease = "LeaseDiffers"
    }

    public let kind: Kind
    /// The name of the key at the source, or the matching name if the key exists only at the destination.
    public let key: [UInt8]
    /// The revision of the key's last change at the source; 0 if it is missing there.
    public let sourceRevision: Int64
    /// The revision of the key's last change at the destination; 0 if it is missing there.
    public let targetRevision: Int64

    /// The key and the difference.
    public var description: String {
        let name = EtcdKey(key).label
        return switch kind {
        case .missing: "\(name): missing at the destination (source revision \(sourceRevision))"
        case .unexpected: "\(name): exists only at the destination (revision \(targetRevision))"
        case .value:
            "\(name): different value (source revision \(sourceRevision), destination revision \(targetRevision))"
        case .lease:
            "\(name): different lease (source revision \(sourceRevision), destination revision \(targetRevision))"
        }
    }
}
