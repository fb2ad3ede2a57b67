import Model
import Store
import Transport

/// The parameters of a list: `limit`, `continue`, `resourceVersion` and `resourceVersionMatch`.
///
/// They follow the rules of Kubernetes (apimachinery's `ValidateListOptions`, the storage's `GetList`).
struct ListParameters {
    /// How the revision of a list relates to the requested resource version.
    enum Match: String {
        /// Exactly that version.
        case exact = "Exact"
        /// That version or a newer one.
        case notOlderThan = "NotOlderThan"
    }

    /// The largest number of records; nil for all.
    let limit: Int?
    let continuation: ContinueToken?
    /// The revision that the list must have; nil for the newest.
    let revision: Int64?

    /// Reads the query of a list.
    ///
    /// - Parameters:
    ///   - request: The request.
    ///   - newest: The newest revision.
    /// - Throws: an error for invalid parameters or combinations, and for resource versions in the future.
    init(_ request: HTTPServerRequest, newest: Int64) throws(APIStatus) {
        limit = try Self.limit(request)
        let given = try request.resourceVersion()
        let match = try Self.match(request)
        if let token = request.query("continue"), !token.isEmpty {
            guard request.query("resourceVersionMatch")?.isEmpty ?? true else {
                throw .badListOption(
                    "resourceVersionMatch", .forbidden, "resourceVersionMatch is forbidden when continue is provided")
            }
            guard given == nil else {
                throw APIStatus(.badRequest, "specifying resource version is not allowed when using continue")
            }
            guard let known = ContinueToken(token) else {
                throw APIStatus(.badRequest, "continue key is not valid: \"\(token)\" is not a token of this server")
            }
            (continuation, revision) = (known, nil)
            return
        }
        continuation = nil
        guard let given else {
            revision = nil
            return
        }
        guard given <= newest else {
            // Kubernetes clients recognise the reason Expired, and list again without a version. Kubernetes itself
            // responds with 504, because one of its servers may be behind another; here, waiting would not help.
            throw APIStatus(
                .expired,
                "resourceVersion \(given) is newer than the newest revision of this store (\(newest)); "
                    + "list again without resourceVersion")
        }
        // Without resourceVersionMatch, a first page with a version has exactly that version, as in Kubernetes.
        revision = match == .exact || match == nil && limit != nil ? given : nil
    }

    private static func limit(_ request: HTTPServerRequest) throws(APIStatus) -> Int? {
        guard let text = request.query("limit"), !text.isEmpty else { return nil }
        guard let limit = Int(text), limit >= 0 else {
            throw APIStatus(.badRequest, "limit must be a number of records, not \"\(text)\"")
        }
        return limit == 0 ? nil : limit
    }

    private static func match(_ request: HTTPServerRequest) throws(APIStatus) -> Match? {
        guard request.query("sendInitialEvents") == nil else {
            throw .badListOption("sendInitialEvents", .forbidden, "sendInitialEvents is forbidden for list")
        }
        guard let text = request.query("resourceVersionMatch"), !text.isEmpty else { return nil }
        let version = request.query("resourceVersion") ?? ""
        guard !version.isEmpty else {
            throw .badListOption(
                "resourceVersionMatch", .forbidden,
                "resourceVersionMatch is forbidden unless resourceVersion is provided")
        }
        guard let match = Match(rawValue: text) else {
            throw .badListOption(
                "resourceVersionMatch", .unsupported,
                "Unsupported value: \"\(text)\": supported values: \"Exact\", \"NotOlderThan\"")
        }
        guard match != .exact || version != "0" else {
            throw .badListOption(
                "resourceVersionMatch", .forbidden,
                "resourceVersionMatch \"Exact\" is forbidden for resourceVersion \"0\"")
        }
        return match
    }
}
