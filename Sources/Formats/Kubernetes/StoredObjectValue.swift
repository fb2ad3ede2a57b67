package import Model

/// A Kubernetes object that was decoded from its value in etcd, which is protobuf or JSON.
package struct StoredObjectValue: Sendable {
    /// The object as kubectl shows it.
    package let document: Value
    /// The fields of the protobuf that have no name here, such as `spec.#44`.
    package var unknownFields: [String] { isProtobuf ? Self.unknownFields(in: document, at: "") : [] }
    private let isProtobuf: Bool

    /// Decodes a value; nil if it is encrypted, damaged or no object.
    package init?(_ bytes: [UInt8]) {
        if bytes.starts(with: ObjectDecoder.mark) {
            guard let object = try? ObjectDecoder.stored(bytes) else { return nil }
            (document, isProtobuf) = (object.document, true)
        } else {
            guard bytes.first == UInt8(ascii: "{"), let value = try? Value(exactJSON: bytes) else { return nil }
            (document, isProtobuf) = (value, false)
        }
        guard !kind.isEmpty, !apiVersion.isEmpty, document["metadata"] != nil else { return nil }
    }

    /// The kind, such as `Deployment`.
    package var kind: String { document["kind"]?.string ?? "" }
    /// The group and the version, such as `apps/v1`.
    package var apiVersion: String { document["apiVersion"]?.string ?? "" }

    private static func unknownFields(in value: Value, at path: String) -> [String] {
        if let items = value.array { return items.flatMap { unknownFields(in: $0, at: path) } }
        return (value.members ?? [:]).flatMap { name, member in
            name.utf8.first == UInt8(ascii: "#") ? [path + name] : unknownFields(in: member, at: "\(path)\(name).")
        }
    }
}
