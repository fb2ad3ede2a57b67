import Kubernetes
import Manifests
import Model
import Transport

enum RequestBody {
    enum PatchType {
        /// JSON merge patch (RFC 7386).
        case merge
        /// Kubernetes' strategic merge patch. For our kinds it differs from a merge patch only in finalizers and
        /// owners, see
        /// ``StrategicMergePatch``.
        case strategic
        /// A list of operations (RFC 6902).
        case json
        /// Server-side apply: all fields that a manager wants to set.
        case apply
    }

    private static let patchTypes: [(name: String, type: PatchType)] = [
        ("application/json-patch+json", .json), ("application/merge-patch+json", .merge),
        ("application/apply-patch+yaml", .apply), ("application/strategic-merge-patch+json", .strategic),
    ]

    /// Parses the record of a POST or PUT.
    ///
    /// The content type decides about the format; the default is JSON, because `kubectl create --raw` sends none. A
    /// browser must send one: it asks this server first before it sends JSON for a page of another site.
    ///
    /// - Throws: an error for an unsupported format, an empty body, or an invalid document.
    static func document(_ request: HTTPServerRequest) throws(APIStatus) -> Value {
        guard !request.body.isEmpty else { throw APIStatus(.badRequest, "the request has no body") }
        switch contentType(request) {
        case "" where !request.isOfBrowser: return try json(request.body)
        case "application/json": return try json(request.body)
        case "application/yaml", "application/x-yaml", "text/yaml": return try yaml(request.body)
        case ObjectDecoder.mediaType: return try protobuf(request.body)
        case let other:
            throw APIStatus(
                .unsupportedMediaType,
                "the body of the request was in an unknown format - accepted media types include: application/json, "
                    + "application/yaml, \(ObjectDecoder.mediaType); not \(other.isEmpty ? "an empty one" : other)")
        }
    }

    /// Parses the question of a review, which all users may send; so it must be short.
    ///
    /// - Throws: the errors of ``document(_:)``; `.requestEntityTooLarge`.
    static func question(_ request: HTTPServerRequest) throws(APIStatus) -> Value {
        guard request.body.count <= 64 << 10 else {
            throw APIStatus(.requestEntityTooLarge, "the review is longer than 64 KiB; send only its spec")
        }
        return try document(request)
    }

    /// Returns the type of a PATCH.
    ///
    /// - Throws: `.unsupportedMediaType` for an unsupported type.
    static func patchType(_ request: HTTPServerRequest) throws(APIStatus) -> PatchType {
        let given = contentType(request)
        guard let known = patchTypes.first(where: { $0.name == given }) else {
            throw APIStatus(
                .unsupportedMediaType,
                "the body of the request was in an unknown format - accepted media types include: "
                    + patchTypes.map(\.name).joined(separator: ", ") + "; not \(given)")
        }
        return known.type
    }

    /// Parses the body of a PATCH: a list for a JSON patch, an object for all other types.
    ///
    /// - Throws: an error for an invalid document.
    static func patch(_ request: HTTPServerRequest, _ type: PatchType) throws(APIStatus) -> Value {
        let document: Value
        switch type {
        case .json: return try json(request.body)
        case .merge, .strategic: document = try json(request.body)
        case .apply:
            // Clients send JSON with the content type of YAML. JSON is valid YAML, except for a few characters in
            // texts.
            if let plain = try? json(request.body) {
                document = plain
            } else {
                document = try yaml(request.body)
            }
        }
        guard document.members != nil else {
            throw APIStatus(
                .badRequest,
                "\(type == .apply ? "an applied configuration" : "a merge patch") must be an object, not "
                    + document.typeName)
        }
        return document
    }

    /// Parses the options in the body of a DELETE; empty if there is no body.
    ///
    /// - Throws: an error for a body that is not an object.
    static func options(_ request: HTTPServerRequest) throws(APIStatus) -> Value {
        guard !request.body.isEmpty else { return [:] }
        let document =
            contentType(request) == ObjectDecoder.mediaType ? try protobuf(request.body) : try json(request.body)
        guard document.members != nil else {
            throw APIStatus(.badRequest, "the options of a deletion must be an object, not \(document.typeName)")
        }
        return document
    }

    private static func contentType(_ request: HTTPServerRequest) -> String {
        AcceptHeader.mediaType(request.header("content-type") ?? "").type
    }

    private static func json(_ bytes: [UInt8]) throws(APIStatus) -> Value {
        guard let text = String(utf8File: bytes) else {
            throw APIStatus(.badRequest, "the request body is not valid JSON: it is not UTF-8 text")
        }
        do {
            return try Value(json: text)
        } catch {
            throw APIStatus(.badRequest, "the request body is not valid JSON: \(error)")
        }
    }

    private static func protobuf(_ bytes: [UInt8]) throws(APIStatus) -> Value {
        do throws(ProtobufProblem) {
            return try ObjectDecoder.sent(bytes)
        } catch {
            guard case .unknownKind = error else {
                throw APIStatus(.badRequest, "the request body is not valid protobuf of Kubernetes: \(error)")
            }
            throw APIStatus(.unsupportedMediaType, "\(error)")
        }
    }

    private static func yaml(_ bytes: [UInt8]) throws(APIStatus) -> Value {
        let documents: [Value]
        do {
            documents = try YAML.documents(bytes)
        } catch {
            throw APIStatus(.badRequest, "the request body is not valid YAML: \(error)")
        }
        guard let document = documents.first, documents.count == 1 else {
            throw APIStatus(.badRequest, "the request body must contain one document, not \(documents.count)")
        }
        return document
    }
}
