import Transport

/// The media types that a client accepts, in its order, with their parameters.
///
/// Quality values are ignored, because Kubernetes clients list the types in order of preference.
struct AcceptHeader {
    struct MediaType {
        let type: String
        let parameters: [String: String]
    }

    /// The types in the client's order.
    let types: [MediaType]

    init(_ request: HTTPServerRequest) {
        types = request.headers("accept").flatMap { $0.split(separator: ",") }.map { Self.mediaType($0) }
    }

    /// The forms in which clients can get records.
    enum Form {
        case record
        /// A table, like for `kubectl get`.
        case table
        /// Only the metadata (`PartialObjectMetadata`).
        case metadata
    }

    /// The first form in the client's list that this server has.
    ///
    /// - Throws: `.notAcceptable` if the client accepts only other forms.
    var form: Form {
        get throws(APIStatus) {
            for type in types {
                // Clients that prefer protobuf or text also understand JSON.
                guard let name = type.parameters["as"] else { return .record }
                guard type.type == "application/json" else { continue }
                let isCurrent = ["v1", nil].contains(type.parameters["v"])
                switch name {
                case "Table": return .table
                case "PartialObjectMetadata" where isCurrent, "PartialObjectMetadataList" where isCurrent:
                    return .metadata
                default: continue
                }
            }
            guard types.isEmpty else {
                throw APIStatus(
                    .notAcceptable,
                    "only the following media types are accepted: application/json, "
                        + "application/json;as=Table;v=v1;g=meta.k8s.io, "
                        + "application/json;as=PartialObjectMetadata;v=v1;g=meta.k8s.io, "
                        + "application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io")
            }
            return .record
        }
    }

    /// The version of aggregated discovery that the client accepts; nil for the old format.
    var discoveryVersion: String? {
        types.first { type in
            type.parameters["as"] == "APIGroupDiscoveryList" && type.parameters["g"] == "apidiscovery.k8s.io"
                && ["v2", "v2beta1"].contains(type.parameters["v"])
        }?.parameters["v"]
    }

    /// Parses one media type, such as `application/json;as=Table;v=v1`.
    static func mediaType(_ text: some StringProtocol) -> MediaType {
        let parts = text.split(separator: ";").map { trimmed($0) }
        var parameters: [String: String] = [:]
        for part in parts.dropFirst() {
            guard let equals = part.firstIndex(of: "=") else { continue }
            parameters[part[..<equals].lowercased()] = String(part[part.index(after: equals)...])
        }
        return MediaType(type: parts.first?.lowercased() ?? "", parameters: parameters)
    }

    private static func trimmed(_ text: some StringProtocol) -> String {
        String(text.drop { $0 == " " }.reversed().drop { $0 == " " }.reversed())
    }
}
