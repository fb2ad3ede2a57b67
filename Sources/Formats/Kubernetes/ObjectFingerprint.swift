package import Model

/// What two stored objects have in common if they are the same: their identity, and their content without the resource
/// version, which an API server derives from etcd.
///
/// It needs no table of the kind, and is made for every key of a comparison, so it decodes only the identity.
package struct ObjectFingerprint: Sendable, Equatable {
    package enum Content: Sendable, Equatable {
        case protobuf([UInt8])
        /// The order of members does not matter.
        case json(Value)
    }

    package let name: String
    package let namespace: String
    package let uid: String
    package let generation: Int64
    package let content: Content

    /// Reads a stored value; nil if it is encrypted or damaged, has an unknown format or has no name.
    package init?(stored value: [UInt8]) {
        guard let (metadata, content) = Self.protobuf(value) ?? Self.json(value),
            let name = metadata["name"]?.string, !name.isEmpty
        else { return nil }
        self.name = name
        namespace = metadata["namespace"]?.string ?? ""
        uid = metadata["uid"]?.string ?? ""
        generation = metadata["generation"]?.integer ?? 0
        self.content = content
    }

    private static func protobuf(_ value: [UInt8]) -> (metadata: Value, content: Content)? {
        guard value.starts(with: ObjectDecoder.mark) else { return nil }
        let metadata: ArraySlice<UInt8> = ObjectBytes.metadata(of: value).reduce(into: []) { $0 += $1 }
        let rest: [UInt8]? = ObjectBytes.editingMetadata(of: value) { metadata in
            ObjectBytes.editing(.resourceVersion, of: metadata) { _ in [] }
        }
        guard let rest, let identity = try? ObjectDecoder(reading: .strict).members(of: metadata, "ObjectIdentity")
        else { return nil }
        return (.object(identity), .protobuf(rest))
    }

    private static func json(_ value: [UInt8]) -> (metadata: Value, content: Content)? {
        guard value.first == UInt8(ascii: "{"), var document = try? Value(json: value),
            let metadata = document["metadata"]
        else { return nil }
        document["metadata"]?["resourceVersion"] = nil
        return (metadata, .json(document))
    }
}
