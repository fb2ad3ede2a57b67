public import Transport

public struct EtcdError: Error, Sendable, Hashable, CustomStringConvertible {
    public let code: Code
    /// The message of etcd, or a description of the connection problem.
    public let message: String
    public let endpoint: String
    /// Whether the request reached the member, as far as the client knows.
    public let wasSent: Sent
    /// Whether the request can be applied twice without harm.
    public let isIdempotent: Bool
    /// The revision up to which history is compacted, with `Code.compacted` if etcd reports it.
    public let compactRevision: Int64?

    public init(
        _ code: Code, _ message: String, endpoint: String, wasSent: Sent = .yes, isIdempotent: Bool = false,
        compactRevision: Int64? = nil
    ) {
        self.code = code
        self.message = message
        self.endpoint = endpoint
        self.wasSent = wasSent
        self.isIdempotent = isIdempotent
        self.compactRevision = compactRevision
    }

    /// Whether a retry, here or at another member, may succeed and does no harm.
    ///
    /// It may succeed if the error is temporary. It does no harm if the request certainly had no effect, because it was
    /// not sent or the member rejected it before proposing it. It also does no harm if the request can be applied
    /// twice.
    public var isRetryable: Bool {
        code.isTransient && (isIdempotent || hadNoEffect)
    }

    /// Whether the request certainly changed nothing.
    public var hadNoEffect: Bool {
        wasSent == .no || (wasSent == .yes && code.meansNotApplied)
    }

    /// Whether the same request may succeed at another member without harm.
    public var mayRetryElsewhere: Bool {
        isRetryable || (hadNoEffect && code.isAboutThisMember)
    }

    /// The endpoint, the error, a possible effect of the request, and the remedy.
    public var description: String {
        let doubt = wasSent == .unknown && !isIdempotent ? " The request may have taken effect." : ""
        let remedy = code.remedy.map { " \($0)" } ?? ""
        return "etcd at \(endpoint): \(code.summary): \(message).\(doubt)\(remedy)"
            .replacing("..", with: ".")
    }
}
