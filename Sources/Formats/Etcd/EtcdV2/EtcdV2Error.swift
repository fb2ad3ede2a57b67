import Model
import Transport

/// An error of a request to etcd's v2 store.
public struct EtcdV2Error: Error, Sendable, Hashable, CustomStringConvertible {
    /// The kinds of errors that a program can handle.
    public enum Code: Sendable, Hashable {
        /// The node does not exist (etcd error 100).
        case keyNotFound
        /// Changes from the requested index on were deleted: the store keeps the last 1,000 (etcd error 401).
        case indexCleared
        /// The user has no permission, or the name or the password is wrong (etcd error 110).
        case unauthorized
        /// The member has no v2 store: it runs without `--enable-v2`, or its release does not have one.
        case disabled
        /// The member cannot answer because the cluster has no leader (etcd errors 300 and 301).
        case noLeader
        /// No answer arrived in time.
        case timeout
        /// The member could not be reached.
        case unavailable
        case cancelled
        /// The answer is longer than the limit.
        case tooLong
        /// The answer does not follow the protocol.
        case malformedResponse
        /// Another error of etcd, with its number.
        case other(Int)
    }

    public let code: Code
    /// The message of etcd, or a description of the connection problem.
    public let message: String
    public let endpoint: String

    public init(_ code: Code, _ message: String, endpoint: String) {
        self.code = code
        self.message = message
        self.endpoint = endpoint
    }

    /// Whether the same request may succeed later or at another member.
    public var isTransient: Bool {
        switch code {
        case .noLeader, .timeout, .unavailable: true
        default: false
        }
    }

    public var description: String { "etcd v2 at \(endpoint): \(message)" }
}

extension EtcdV2Error {
    /// Converts the error of an HTTP request.
    init(_ error: HTTPClientError) {
        let code: Code =
            switch error.kind {
            case .cancelled: .cancelled
            case .deadlineExceeded: .timeout
            case .invalidRequest: .malformedResponse
            case .tooLong: .tooLong
            case .unavailable: .unavailable
            }
        self.init(code, error.message, endpoint: error.endpoint)
    }

    /// Reads an error answer.
    init(status: Int, body: [UInt8], endpoint: String) {
        let document = try? Value(json: body)
        guard let number = document?["errorCode"]?.integer else {
            // Without --enable-v2 the path does not exist, and the answer of the Go server is not a JSON document.
            switch status {
            case 404:
                self.init(.disabled, "the member does not serve the v2 store", endpoint: endpoint)
            case 401:
                self.init(.unauthorized, "the user name or password is wrong", endpoint: endpoint)
            default:
                self.init(
                    status >= 500 ? .unavailable : .malformedResponse, "the answer has the status \(status)",
                    endpoint: endpoint)
            }
            return
        }
        let code: Code =
            switch number {
            case 100: .keyNotFound
            case 110: .unauthorized
            case 300, 301: .noLeader
            case 401: .indexCleared
            default: .other(Int(number))
            }
        let words = [document?["message"]?.string, document?["cause"]?.string].compactMap { $0 }
        self.init(code, words.filter { !$0.isEmpty }.joined(separator: ": "), endpoint: endpoint)
    }
}
