import Model

/// The reason why a request to the controller failed.
enum APIError: Error, Sendable, Equatable, CustomStringConvertible {
    /// The controller rejected the request and sent a reason.
    case refused(APIRejection)
    /// The controller cannot be reached: no kubeconfig, no connection, no answer in time, or no trusted certificate.
    case unreachable(String)
    /// The server sent a response that no Lodestone controller sends.
    case unintelligible(String)
    /// The controller is too old for this command.
    case outdated(OutdatedProgram)

    /// The error for an answer that this command cannot use.
    static func unreadable(_ cause: String) -> APIError {
        .unintelligible("cannot read an answer of the controller; upgrade lodestone to its version (\(cause.inert))")
    }

    /// The message, with a remedy where one is known.
    var description: String {
        switch self {
        case .refused(let status) where status.code == 401:
            "the controller rejected the credentials of \(status.caller.isEmpty ? "the kubeconfig" : status.caller): "
                + "they may be expired, revoked or from another controller; choose another kubeconfig with "
                + "--kubeconfig FILE (\(status.message))"
        case .refused(let status) where status.code == 403:
            "not allowed: \(status.message)\(Self.hint(for: status))"
        case .refused(let status): status.message
        case .unreachable(let sentence), .unintelligible(let sentence): sentence
        case .outdated(let controller): controller.description
        }
    }

    /// The remedy for users who have rights in single namespaces only.
    private static func hint(for status: APIRejection) -> String {
        let kinds = RegisteredKind.all.map(\.kind).filter(\.isNamespaced)
        guard status.message.contains("at the cluster scope"),
            kinds.contains(where: { status.message.contains("resource \"\($0.plural)\"") })
        else { return "" }
        return "; if you have rights in one namespace only, add -n NAMESPACE"
    }

    /// Whether the record does not exist.
    var isNotFound: Bool { status?.code == 404 }

    /// Whether the user lacks the right.
    var isForbidden: Bool { status?.code == 403 }

    /// Whether the record has changed since it was read.
    var isConflict: Bool { status?.code == 409 && status?.reason != "AlreadyExists" }

    /// Whether the record no longer has the value that a JSON patch tests.
    var isFailedTest: Bool { status?.code == 422 && status?.message.hasSuffix("test failed") ?? false }

    /// Whether a record with this name exists already.
    var isAlreadyExists: Bool { status?.code == 409 && status?.reason == "AlreadyExists" }

    /// Whether the requested revision was compacted.
    var isExpired: Bool { status?.code == 410 }

    /// Whether the same request can succeed later without any action by the user.
    ///
    /// The controller does not answer, limits the requests of the user, or cannot reach the store.
    var isTemporary: Bool {
        if case .unreachable = self { return true }
        return [429, 503].contains(status?.code)
    }

    /// The `Status` object of the server, if the server rejected the request.
    var status: APIRejection? {
        if case .refused(let status) = self { status } else { nil }
    }

    /// The exit code of a command that fails with this error.
    var exitCode: ExitCode {
        switch self {
        case .unreachable: .unreachable
        case .refused, .unintelligible, .outdated: .failure
        }
    }
}
