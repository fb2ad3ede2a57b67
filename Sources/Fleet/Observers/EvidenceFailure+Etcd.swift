import Etcd
import Model
import Transport

extension EvidenceFailure {
    init(_ error: EtcdError) {
        let failureClass: Class =
            switch error.code {
            case .timeout: .timeout
            case .noLeader, .leaderChanged: .noLeader
            case .untrusted, .unauthenticated, .wrongPassword, .permissionDenied, .authNotEnabled, .authPrecondition:
                .refused
            case .compacted: .compacted
            case .futureRevision: .futureRevision
            case .corrupt: .corrupt
            case .otherMember: .otherMember
            case .unavailable: error.wasSent == .no ? .unreachable : .other
            default: .other
            }
        // The finding already names the member and its URL.
        let isOfConnection = error.code == .unavailable || error.code == .timeout
        self.init(
            failureClass, isOfConnection ? Self.ownWords(of: error.message) : error.message + Self.missingRight(error))
    }

    /// Creates the failure for a connection that could not be opened.
    init(connecting error: HTTPClientError) {
        self.init(.unreachable, Self.ownWords(of: error.message))
        isUnresolved = error.connectFailure == .unresolved
    }

    /// A message without the text of a library in brackets at its end, which repeats it with an address or a duration.
    private static func ownWords(of message: String) -> String {
        guard message.hasSuffix(")"), let bracket = message.firstRange(of: " (") else { return message }
        return String(message[..<bracket.lowerBound])
    }

    /// The right that a request needs.
    ///
    /// Status, HashKV and the member list need the role root in many releases.
    private static func missingRight(_ error: EtcdError) -> String {
        switch error.code {
        case .permissionDenied:
            " (the user, or the common name of the client certificate, must be an etcd user with the role root)"
        // The common name of a client certificate is no etcd user.
        case .authPrecondition:
            " (the common name of the client certificate must be an etcd user with the role root)"
        case .unauthenticated: " (the cluster requires an etcd user with the role root)"
        default: ""
        }
    }

    /// Sends a request; its error becomes a failure.
    static func catching<Answer: Sendable>(
        _ body: () async throws(EtcdError) -> Answer
    ) async -> Result<Answer, EvidenceFailure> {
        do {
            return .success(try await body())
        } catch {
            return .failure(EvidenceFailure(error))
        }
    }
}

extension Evidence {
    /// Sends a request; its error becomes a failure.
    static func asking(_ body: () async throws(EtcdError) -> Answer) async -> Evidence {
        do {
            return .answered(try await body())
        } catch {
            return .failed(EvidenceFailure(error))
        }
    }
}

extension EtcdError {
    /// Whether the member knows who sent the request and denies it.
    ///
    /// The error is another one if the common name of a client certificate is no etcd user (`user name not found`).
    var isMissingRight: Bool { code == .permissionDenied || code == .authPrecondition }
}
