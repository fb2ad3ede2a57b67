import Kubernetes
import Manifests
import Model

/// The value of a key, decoded as far as its format is known.
struct StoredValue {
    /// What the value is, such as "Pod (v1), Kubernetes protobuf".
    let type: String
    /// The value as a document; nil if it is none.
    let document: Value?
    /// Whether the value is or may be a Secret of Kubernetes.
    let isSecret: Bool
    private let bytes: [UInt8]

    init(_ bytes: [UInt8], of key: [UInt8]) {
        self.bytes = bytes
        // The key decides, so that a value in an unknown format is masked too.
        let isNamedSecret = Self.contains(Array("/secrets/".utf8), in: key[...])
        if bytes.starts(with: ObjectDecoder.mark) {
            do throws(ProtobufProblem) {
                let object = try ObjectDecoder.stored(bytes)
                type = "\(object.kind) (\(object.apiVersion)), Kubernetes protobuf"
                document = object.document
                isSecret = isNamedSecret || object.kind == "Secret"
            } catch {
                type = "damaged Kubernetes protobuf (\(error))"
                document = nil
                isSecret = isNamedSecret || Self.contains(Array("Secret".utf8), in: bytes.prefix(64))
            }
        } else if let encryption = KubernetesEncryption(bytes) {
            type = "encrypted by Kubernetes" + (encryption.description.isEmpty ? "" : " (\(encryption))")
            (document, isSecret) = (nil, isNamedSecret)
        } else if let first = bytes.first, first == UInt8(ascii: "{") || first == UInt8(ascii: "["),
            let value = try? Value(exactJSON: bytes)
        {
            document = value
            let kind = value["kind"]?.string
            type = kind.map { "\($0) (\(value["apiVersion"]?.string ?? "no version")), JSON" } ?? "JSON"
            isSecret = isNamedSecret || kind == "Secret"
        } else {
            type = Self.isText(bytes) ? "text" : "bytes"
            document = nil
            isSecret = isNamedSecret || Self.contains(Array("\"kind\":\"Secret\"".utf8), in: bytes[...])
        }
    }

    /// The value in a form; nil if all of it is masked.
    ///
    /// - Throws: `.badRequest` if the value has no such form.
    func content(as format: KeyFormat, isRevealed: Bool) throws(APIStatus) -> [UInt8]? {
        let isMasked = isSecret && !isRevealed
        guard format != .raw else { return isMasked ? nil : bytes }
        guard let shown = shownDocument(isRevealed: isRevealed) else {
            throw APIStatus(.badRequest, "format: the value is \(type) and has no fields; use raw")
        }
        return Array((format == .yaml ? shown.yaml : shown.prettyJSON + "\n").utf8)
    }

    /// The document, masked if it is a Secret; nil if the value is no document.
    func shownDocument(isRevealed: Bool) -> Value? {
        isSecret && !isRevealed ? document.map { Self.masked($0) } : document
    }

    // MARK: Masking

    /// The text in place of every masked value.
    ///
    /// It is no base64, so that kubectl rejects a masked Secret that is applied by mistake.
    private static let mask: Value = "(masked)"

    /// Keeps only what describes a Secret: its names, kind and type, and the names of its values.
    private static func masked(_ document: Value) -> Value {
        guard let members = document.members else { return mask }
        var result = Value.Members()
        for (name, value) in members {
            switch name {
            case "apiVersion", "kind", "type", "immutable": result.append(name, value)
            case "metadata":
                var metadata = value
                // Tools store whole objects in annotations, for example the configuration that was last applied.
                if let annotations = value["annotations"] { metadata["annotations"] = masked(values: annotations) }
                result.append(name, metadata)
            default: result.append(name, masked(values: value))
            }
        }
        return .object(result)
    }

    private static func masked(values: Value) -> Value {
        guard let members = values.members else { return mask }
        var result = Value.Members()
        for name in members.keys { result.append(name, mask) }
        return .object(result)
    }

    // MARK: Formats

    /// Whether bytes are text without control characters.
    private static func isText(_ bytes: [UInt8]) -> Bool {
        bytes.allSatisfy { $0 >= 0x20 && $0 != 0x7F || [0x09, 0x0A, 0x0D].contains($0) }
            && String(validating: bytes, as: UTF8.self) != nil
    }

    private static func contains(_ word: [UInt8], in bytes: ArraySlice<UInt8>) -> Bool {
        guard bytes.count >= word.count else { return false }
        return (bytes.startIndex...bytes.endIndex - word.count).contains { start in
            bytes[start] == word[0] && bytes[start...].starts(with: word)
        }
    }
}
