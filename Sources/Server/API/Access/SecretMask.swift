import Model
import Store

/// Masks the values of Secrets for users who may not see them.
///
/// A mask that is written back means the stored value.
///
/// So these users can read, edit and write a Secret without seeing or destroying its values.
///
/// The mask is the same in records, lists, tables, watches, responses to writes and the annotation of `kubectl apply`.
/// JSON patches apply to the masked record, so they can neither copy nor test a value.
enum SecretMask {
    /// The text that replaces every value, in base64 like all values of Secrets.
    ///
    /// It is the same for every value, so it reveals nothing, not even the length.
    static let mask = Base64.encode(Array(text.utf8))
    /// The mask decoded, in the length that `kubectl describe` shows.
    private static let text: String = Secret.mask
    static let annotation: String = ObjectMeta.lastAppliedKey

    /// Masks the values of a Secret, also in the annotation in which `kubectl apply` stores its last configuration.
    static func masked(_ document: Value) -> Value {
        var result = document
        for field in ["data", "stringData"] {
            // Values of any type are masked: a malformed document must not reveal them either.
            guard let values = document[field], !values.isVacant else { continue }
            guard let members = values.members else {
                result[field] = nil
                continue
            }
            var hidden = Value.Members()
            for key in members.keys {
                hidden.append(key, .string(field == "data" ? mask : text))
            }
            result[field] = .object(hidden)
        }
        if let memory = document[path: "metadata", "annotations"]?[annotation] {
            result.setAnnotation(annotation, .string(masked(memory: memory, by: masked)))
        }
        return result
    }

    static func masked(_ record: Record) -> Record {
        Record(id: record.id, revision: record.revision, document: masked(record.document))
    }

    /// Replaces the masks in a document by the stored values.
    ///
    /// - Parameters:
    ///   - document: The document from a user who sees only masks.
    ///   - stored: The stored Secret; nil for a new one.
    /// - Returns: The document to store; or the field with a mask that has no stored value.
    static func unmasked(_ document: Value, stored: Value?) -> Result<Value, UnknownMask> {
        var result = document
        var unknown: FieldPath?
        for (field, sign) in [("data", mask), ("stringData", text)] {
            guard let members = document[field]?.members else { continue }
            var values = Value.Members()
            for (key, value) in members {
                guard value == .string(sign) else {
                    values.append(key, value)
                    continue
                }
                guard let own = stored?[path: "data", key] else {
                    unknown = unknown ?? FieldPath([.member(field), .member(key)])
                    continue
                }
                // `stringData` would be encoded again, but the stored value already is, so it goes into `data`.
                if field == "data" {
                    values.append(key, own)
                } else {
                    var data = result["data"] ?? [:]
                    data[key] = own
                    result["data"] = data
                }
            }
            result[field] = .object(values)
        }
        if let memory = document[path: "metadata", "annotations"]?[annotation]?.string {
            let own = stored?[path: "metadata", "annotations"]?[annotation]
            switch unmasked(memory: memory, stored: own, values: stored?["data"]) {
            case .success(let text): result.setAnnotation(annotation, text)
            case .failure(let failure): unknown = unknown ?? failure.path
            }
        }
        if let unknown { return .failure(UnknownMask(path: unknown)) }
        return .success(result)
    }

    /// The error for a mask without a stored value.
    struct UnknownMask: Error, Equatable {
        let path: FieldPath

        var message: String {
            "\(path) is a mask, but no value is stored for it; set the value itself"
        }
    }

    // MARK: The last-applied annotation

    static func masked(memory: Value, by mask: (Value) -> Value) -> String {
        guard let text = memory.string, let document = try? Value(json: Array(text.utf8)), document.members != nil
        else { return "" }
        return String(decoding: mask(document).jsonBytes, as: UTF8.self)
    }

    private static func unmasked(
        memory: String, stored: Value?, values data: Value?
    ) -> Result<Value?, UnknownMask> {
        // The annotation is unchanged, so the stored text is used, whatever it is.
        if let stored, memory == masked(memory: stored, by: masked) { return .success(stored) }
        guard let document = try? Value(json: Array(memory.utf8)), document.members != nil else {
            return .success(.string(memory))
        }
        let own = stored?.string.flatMap { try? Value(json: Array($0.utf8)) }
        var result = document
        for (field, sign) in [("data", mask), ("stringData", text)] {
            guard let members = document[field]?.members else { continue }
            var values = Value.Members()
            for (key, value) in members {
                guard value == .string(sign) else {
                    values.append(key, value)
                    continue
                }
                guard let kept = own?[field]?[key] ?? (field == "data" ? data?[key] : nil) else {
                    return .failure(
                        UnknownMask(path: FieldPath("metadata.annotations").appending(annotation)))
                }
                values.append(key, kept)
            }
            result[field] = .object(values)
        }
        guard result != document else { return .success(.string(memory)) }
        return .success(.string(String(decoding: result.jsonBytes, as: UTF8.self)))
    }
}

extension Value {
    fileprivate mutating func setAnnotation(_ name: String, _ value: Value?) {
        var metadata = self["metadata"] ?? [:]
        var annotations = metadata["annotations"] ?? [:]
        annotations[name] = value
        metadata["annotations"] = annotations
        self["metadata"] = metadata
    }
}
