import Model

/// Reads and changes the owner references of a stored object, in protobuf or JSON; all else stays.
package enum StoredOwners {
    /// The uids of the owners; empty if the value is no object, or is encrypted.
    package static func uids(in value: [UInt8]) -> [String] {
        guard value.starts(with: ObjectDecoder.mark) else {
            return (references(inJSON: value)?.array ?? []).compactMap { $0["uid"]?.string }
        }
        return references(inProtobuf: value).flatMap { ObjectBytes.contents(.ownerUID, of: $0) }
            .map { String(decoding: $0, as: UTF8.self) }
    }

    /// The object with another `apiVersion` in the references to some uids; nil if the value is no object.
    package static func setting(versions: [String: String], in value: [UInt8]) -> [UInt8]? {
        editingMetadata(of: value) { metadata in
            ObjectBytes.editing(.owners, of: metadata) { reference in
                let uid = String(decoding: ObjectBytes.contents(.ownerUID, of: reference).first ?? [], as: UTF8.self)
                guard let version = versions[uid] else { return [Array(reference)] }
                return ObjectBytes.editing(.ownerVersion, of: reference) { _ in [Array(version.utf8)] }.map { [$0] }
            }
        } json: { metadata in
            let references = (metadata["ownerReferences"]?.array ?? []).map { reference -> Value in
                guard let version = versions[reference["uid"]?.string ?? ""] else { return reference }
                return reference.merging(patch: ["apiVersion": .string(version)])
            }
            metadata["ownerReferences"] = .array(references)
        }
    }

    /// The object without owner references; nil if the value is no object.
    package static func removingOwners(from value: [UInt8]) -> [UInt8]? {
        editingMetadata(of: value) { metadata in
            ObjectBytes.editing(.owners, of: metadata) { _ in [] }
        } json: { metadata in
            metadata["ownerReferences"] = Value?.none
        }
    }

    /// An object without owners, with the references of another value; nil if their formats differ.
    package static func adding(ownersOf original: [UInt8], to value: [UInt8]) -> [UInt8]? {
        guard original.first == value.first else { return nil }
        return editingMetadata(of: value) { metadata in
            Array(metadata) + references(inProtobuf: original).flatMap { ObjectBytes.field(.owners, Array($0)) }
        } json: { metadata in
            metadata["ownerReferences"] = references(inJSON: original)
        }
    }

    private static func document(_ value: [UInt8]) -> Value? {
        value.first == UInt8(ascii: "{") ? try? Value(exactJSON: value) : .none
    }

    private static func references(inJSON value: [UInt8]) -> Value? {
        document(value)?[path: "metadata", "ownerReferences"]
    }

    private static func references(inProtobuf value: [UInt8]) -> [ArraySlice<UInt8>] {
        ObjectBytes.metadata(of: value).flatMap { ObjectBytes.contents(.owners, of: $0) }
    }

    private static func editingMetadata(
        of value: [UInt8], protobuf: (ArraySlice<UInt8>) -> [UInt8]?, json: (inout Value) -> Void
    ) -> [UInt8]? {
        if value.starts(with: ObjectDecoder.mark) { return ObjectBytes.editingMetadata(of: value, protobuf) }
        guard var document = document(value), var metadata = document["metadata"] else { return nil }
        json(&metadata)
        document["metadata"] = metadata
        return document.jsonBytes
    }
}
