import Etcd
import Model

/// Reads and changes the owner references of a stored object, in protobuf or JSON; all else stays.
package enum StoredOwners {
    /// The numbers of `Unknown.raw`, of `metadata`, of `ownerReferences`, and of two fields of a reference.
    private enum Number: Int {
        case metadata = 1
        case body = 2
        case ownerUID = 4
        case ownerVersion = 5
        case owners = 13
    }

    /// The uids of the owners; empty if the value is no object, or is encrypted.
    package static func uids(in value: [UInt8]) -> [String] {
        guard value.starts(with: StorageDecoder.mark) else {
            return (references(inJSON: value)?.array ?? []).compactMap { $0["uid"]?.string }
        }
        return references(inProtobuf: value).flatMap { contents(.ownerUID, of: $0) }
            .map { String(decoding: $0, as: UTF8.self) }
    }

    /// The object with another `apiVersion` in the references to some uids; nil if the value is no object.
    package static func setting(versions: [String: String], in value: [UInt8]) -> [UInt8]? {
        editingMetadata(of: value) { metadata in
            editing(.owners, of: metadata) { reference in
                let uid = String(decoding: contents(.ownerUID, of: reference[...]).first ?? [], as: UTF8.self)
                guard let version = versions[uid] else { return [reference] }
                return editing(.ownerVersion, of: reference) { _ in [Array(version.utf8)] }.map { [$0] }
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
            editing(.owners, of: metadata) { _ in [] }
        } json: { metadata in
            metadata["ownerReferences"] = Value?.none
        }
    }

    /// An object without owners, with the references of another value; nil if their formats differ.
    package static func adding(ownersOf original: [UInt8], to value: [UInt8]) -> [UInt8]? {
        guard original.first == value.first else { return nil }
        return editingMetadata(of: value) { metadata in
            var writer = ProtobufWriter()
            for reference in references(inProtobuf: original) { writer.bytes(Number.owners.rawValue, Array(reference)) }
            return metadata + writer.bytes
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
        contents(.body, of: value.dropFirst(StorageDecoder.mark.count)).flatMap { contents(.metadata, of: $0) }
            .flatMap { contents(.owners, of: $0) }
    }

    private static func contents(_ number: Number, of message: ArraySlice<UInt8>) -> [ArraySlice<UInt8>] {
        var (fields, found) = (ProtobufFields(message), [ArraySlice<UInt8>]())
        while let field = try? fields.next() {
            if field.number == number.rawValue, case .bytes(let content) = field.content { found.append(content) }
        }
        return found
    }

    private static func editingMetadata(
        of value: [UInt8], protobuf: ([UInt8]) -> [UInt8]?, json: (inout Value) -> Void
    ) -> [UInt8]? {
        guard value.starts(with: StorageDecoder.mark) else {
            guard var document = document(value), var metadata = document["metadata"] else { return nil }
            json(&metadata)
            document["metadata"] = metadata
            return document.jsonBytes
        }
        let envelope = editing(.body, of: Array(value.dropFirst(StorageDecoder.mark.count))) { body in
            editing(.metadata, of: body) { protobuf($0).map { [$0] } }.map { [$0] }
        }
        return envelope.map { StorageDecoder.mark + $0 }
    }

    /// A message in which each field with a number is replaced by some contents; nil if a part cannot be read.
    private static func editing(_ number: Number, of message: [UInt8], _ change: ([UInt8]) -> [[UInt8]]?) -> [UInt8]? {
        var (fields, writer) = (ProtobufFields(message[...]), ProtobufWriter())
        do {
            while let field = try fields.next() {
                switch field.content {
                case .number(let value): writer.uint64(Int(field.number), value, isRequired: true)
                case .bytes(let old):
                    let contents: [[UInt8]]? = field.number == number.rawValue ? change(Array(old)) : [Array(old)]
                    guard let contents else { return nil }
                    for content in contents { writer.bytes(Int(field.number), content, isRequired: true) }
                case .skipped: return nil
                }
            }
        } catch {
            return nil
        }
        return writer.bytes
    }
}
