import Manifests
public import Model
import Store

/// An API error in the format of Kubernetes (`meta/v1 Status`).
public struct APIStatus: Error, Sendable, Equatable, CustomStringConvertible {
    /// The reasons, with the names of Kubernetes; clients check these names, not the message.
    public enum Reason: String, Sendable {
        /// The request is not valid.
        case badRequest = "BadRequest"
        /// The request has no valid credentials.
        case unauthorized = "Unauthorized"
        /// The user does not have the required right.
        case forbidden = "Forbidden"
        /// The record or the path does not exist.
        case notFound = "NotFound"
        /// The path does not support this method.
        case methodNotAllowed = "MethodNotAllowed"
        /// The client accepts only other forms of the response.
        case notAcceptable = "NotAcceptable"
        /// A record with this name already exists.
        case alreadyExists = "AlreadyExists"
        /// The record is not in the state that the request expects.
        case conflict = "Conflict"
        /// The history no longer holds the requested revision.
        case expired = "Expired"
        /// The request exceeds a limit on size or work.
        case requestEntityTooLarge = "RequestEntityTooLarge"
        /// The format of the body is not supported.
        case unsupportedMediaType = "UnsupportedMediaType"
        /// The record is not valid.
        case invalid = "Invalid"
        /// The client exceeds a rate limit.
        case tooManyRequests = "TooManyRequests"
        case internalError = "InternalError"
        case serviceUnavailable = "ServiceUnavailable"
        /// An event did not happen within the time limit.
        case timeout = "Timeout"

        /// The HTTP status code of the reason.
        public var code: Int {
            switch self {
            case .badRequest: 400
            case .unauthorized: 401
            case .forbidden: 403
            case .notFound: 404
            case .methodNotAllowed: 405
            case .notAcceptable: 406
            case .alreadyExists, .conflict: 409
            case .expired: 410
            case .requestEntityTooLarge: 413
            case .unsupportedMediaType: 415
            case .invalid: 422
            case .tooManyRequests: 429
            case .internalError: 500
            case .serviceUnavailable: 503
            case .timeout: 504
            }
        }
    }

    /// The record and the fields that an error concerns.
    public struct Details: Sendable, Equatable {
        public var name = ""
        /// The API group; empty for the core kinds.
        public var group = ""
        /// The kind's plural, or the kind itself for invalid records, as in Kubernetes.
        public var kind = ""
        public var causes: [FieldProblem] = []
        /// The fields that other managers own.
        package var conflicts: [FieldConflict] = []
        /// The number of seconds to wait before a retry.
        public var retryAfterSeconds: Int?
    }

    /// The reason, for programs.
    public let reason: Reason
    /// A description of the error, for people.
    public let message: String
    /// The record and the fields that the error concerns.
    public let details: Details?
    /// The token with which a client may continue an expired list.
    var continuation: String?

    public init(_ reason: Reason, _ message: String, details: Details? = nil) {
        self.reason = reason
        self.message = Self.limited(message)
        self.details = details
    }

    /// The most problems that an error lists, as in Kubernetes.
    static let problemLimit: Int = 100

    /// Returns a message with at most a heading and `problemLimit` lines.
    private static func limited(_ message: String) -> String {
        guard message.utf8.count > ErrorLimit.lineLength else { return message }
        return ErrorLimit.lines(of: message, atMost: problemLimit + 1).joined(separator: "\n")
    }

    public var description: String { message }

    public var document: Value {
        var members: Value.Members = [
            "kind": "Status", "apiVersion": "v1", "metadata": [:], "status": "Failure", "message": .string(message),
            "reason": .string(reason.rawValue),
        ]
        if let continuation {
            members["metadata"] = ["continue": .string(continuation)]
        }
        if let details {
            members["details"] = details.document
        }
        members["code"] = .integer(Int64(reason.code))
        return .object(members)
    }

    /// Creates the error for a request that was rejected before it was read, from its HTTP status code.
    init(status: Int, _ message: String) {
        let reason: Reason =
            switch status {
            case 413: .requestEntityTooLarge
            case 503: .serviceUnavailable
            case 500: .internalError
            default: .badRequest
            }
        self.init(reason, message)
    }

    static let clientLeft: APIStatus = APIStatus(.serviceUnavailable, "the client left before the answer")

    /// The error for an unknown path.
    static let unknownPath = APIStatus(.notFound, "the server could not find the requested resource")

    /// The error for a method that the path does not support.
    static let methodNotAllowed = APIStatus(
        .methodNotAllowed, "the server does not allow this method on the requested resource")
}

extension APIStatus.Details {
    /// Creates details for a record, with the plural of its kind.
    init(_ kind: Kind, name: String) {
        self.init(name: name, group: kind.group, kind: kind.plural)
    }

    var document: Value {
        var members = Value.Members()
        for (key, value) in [("name", name), ("group", group), ("kind", kind)] where !value.isEmpty {
            members[key] = .string(ErrorLimit.shortened(value))
        }
        let limit: Int = APIStatus.problemLimit
        var all: [(reason: String, message: String, field: String)] = causes.prefix(limit).map {
            ($0.reason.rawValue, $0.message, $0.path.description)
        }
        if causes.count > limit {
            all.append(
                (
                    FieldProblem.Reason.invalid.rawValue,
                    "\((causes.count - limit).counted("more problem is", "more problems are")) not listed", ""
                ))
        }
        // Every owner stays in the list, because a client forces an apply if all conflicts are its own.
        for conflict in conflicts { all += conflict.causes.prefix(limit) }
        if !all.isEmpty {
            members["causes"] = .array(
                all.map { reason, message, field in
                    [
                        "reason": .string(reason), "message": .string(ErrorLimit.shortened(message)),
                        "field": .string(ErrorLimit.shortened(field)),
                    ]
                })
        }
        if let retryAfterSeconds {
            members["retryAfterSeconds"] = .integer(Int64(retryAfterSeconds))
        }
        return .object(members)
    }
}

extension APIStatus {
    /// The refusal of a request over a limit.
    static func tooMany(_ reason: String, _ seconds: Int) -> APIStatus {
        var details = Details()
        details.retryAfterSeconds = seconds
        return APIStatus(.tooManyRequests, "\(reason); retry in \(seconds) s", details: details)
    }
}

extension APIStatus {
    /// Returns the error for an invalid option of a list or watch, in the words of Kubernetes.
    static func badListOption(
        _ option: FieldPath, _ reason: FieldProblem.Reason, _ problem: String
    ) -> APIStatus {
        let message = reason == .forbidden ? "Forbidden: \(problem)" : problem
        return APIStatus(
            .invalid, "ListOptions.meta.k8s.io \"\" is invalid: \(option): \(message)",
            details: Details(
                group: "meta.k8s.io", kind: "ListOptions", causes: [FieldProblem(option, reason, message)]))
    }

    /// Returns the error for a list whose revision is no longer in the history.
    ///
    /// - Parameter continuation: The place from which the client may continue at the newest revision; nil for a first
    ///   page.
    /// - Returns: The error.
    static func expiredList(at continuation: ContinueToken?) -> APIStatus {
        guard let continuation else {
            return APIStatus(.expired, "The resourceVersion for the provided list is too old.")
        }
        var status = APIStatus(
            .expired,
            "The provided continue parameter is too old to display a consistent list result. You can start a new list "
                + "without the continue parameter, or use the continue token in this response to retrieve the "
                + "remainder of the results. Continuing with the provided token results in an inconsistent list - "
                + "objects that were created, modified, or deleted between the time the first chunk was returned and "
                + "now may show up in the list.")
        status.continuation = continuation.inconsistent.text
        return status
    }
}
