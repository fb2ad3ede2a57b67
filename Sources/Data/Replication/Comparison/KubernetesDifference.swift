import Model

/// An object that differs between source and destination.
public struct KubernetesDifference: Sendable, Hashable, CustomStringConvertible {
    public enum Kind: String, Sendable, Hashable, CaseIterable {
        /// The object is missing at the destination.
        case missing = "Missing"
        /// The object exists only at the destination.
        case unexpected = "Unexpected"
        /// The uid differs, so it is a different object with the same name.
        case identity = "OtherIdentity"
        case generation = "GenerationDiffers"
        /// Another part of the object differs.
        case content = "ContentDiffers"
        /// The bytes differ, and at least one of the objects cannot be decoded.
        case bytes = "BytesDiffer"
    }

    public let kind: Kind
    /// The resource and the namespace of the object.
    public let place: KubernetesPlace
    /// The name of the key at the source.
    public let key: [UInt8]

    /// The key and the difference.
    public var description: String {
        let name = EtcdKey(key).label
        return switch kind {
        case .missing: "\(name): missing at the destination"
        case .unexpected: "\(name): exists only at the destination"
        case .identity: "\(name): different object with the same name (the uid differs)"
        case .generation: "\(name): different generation"
        case .content: "\(name): different content"
        case .bytes: "\(name): different bytes, which cannot be decoded"
        }
    }
}
