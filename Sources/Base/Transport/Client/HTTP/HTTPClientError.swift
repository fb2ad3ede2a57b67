/// An error of an HTTP/1.1 request without a usable answer.
///
/// An answer with a status of 400 or higher is not an error.
public struct HTTPClientError: Error, Sendable, Hashable, CustomStringConvertible {
    public enum Kind: Sendable, Hashable {
        case cancelled
        /// No complete answer arrived in time.
        case deadlineExceeded
        /// The request is not valid.
        case invalidRequest
        /// The answer is longer than the limit of the request.
        case tooLong
        /// The connection could not be opened, or it broke.
        case unavailable
    }

    package enum ConnectFailure: Sendable, Hashable {
        /// The name of the host or of the proxy has no address.
        case unresolved
        /// Nothing has accepted the connection in time.
        case unanswered
    }

    /// Why a request is not valid.
    struct Invalid: Error {
        let sentence: String
    }

    public let kind: Kind
    public let message: String
    public let endpoint: String
    /// Whether the request reached the server.
    public let wasSent: Sent
    /// Whether the same request can be sent again without a second effect.
    public let isRetryable: Bool
    /// Whether the certificate of the server is not trusted, which a retry does not change.
    public private(set) var isUntrusted = false
    /// Why no TCP connection was made; nil for other errors.
    package private(set) var connectFailure: ConnectFailure?

    init(_ kind: Kind, _ message: String, endpoint: String, wasSent: Sent, isIdempotent: Bool) {
        self.kind = kind
        self.message = message
        self.endpoint = endpoint
        self.wasSent = wasSent
        isRetryable =
            switch kind {
            case .cancelled, .invalidRequest, .tooLong: false
            case .deadlineExceeded, .unavailable: wasSent == .no || isIdempotent
            }
    }

    init(_ failure: TransferFailure, _ outcome: TransferOutcome, endpoint: String, isIdempotent: Bool) {
        let kind: Kind =
            switch failure {
            case .cancelled: .cancelled
            case .library(code: 3, _): .invalidRequest
            case _ where failure.isDeadline: .deadlineExceeded
            default: .unavailable
            }
        self.init(
            kind, failure.sentence, endpoint: endpoint, wasSent: outcome.wasStarted ? .unknown : .no,
            isIdempotent: isIdempotent)
        switch failure {
        case .library(code: 60, _): isUntrusted = true
        case .library(code: 5, _), .library(code: 6, _): connectFailure = .unresolved
        case .library(code: 7, _), .library(code: 28, _), .deadlineWhileConnecting: connectFailure = .unanswered
        default: break
        }
    }

    init(_ invalid: Invalid, endpoint: String) {
        self.init(.invalidRequest, invalid.sentence, endpoint: endpoint, wasSent: .no, isIdempotent: false)
    }

    /// A sentence with the endpoint and the message.
    public var description: String {
        let doubt = wasSent == .unknown && !isRetryable && kind != .cancelled
        return "\(endpoint): \(message)\(doubt ? "; the request may have taken effect" : "")"
    }
}
