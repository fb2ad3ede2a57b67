import Transport

/// Decides what follows when an attempt at a member has failed.
///
/// Reads are repeated. A write is repeated only if the member provably did not process it.
enum Repetition: Equatable {
    /// The gateway sends the call again.
    case again
    /// The client gets this status.
    case end(CallStatus)

    enum Failure: Equatable {
        /// The request did not leave the gateway, or the member refused the stream.
        case unsent
        /// The connection or the stream broke after the request had left.
        case broken
        /// The member answered with this error.
        case answered(CallStatus)
    }

    /// Decides about a call.
    ///
    /// - Parameters:
    ///   - failure: How the attempt failed.
    ///   - kind: What the call does.
    ///   - hasAnswered: Whether a part of the answer has reached the client.
    ///   - hasBroken: Whether an earlier attempt broke. A read that exhausts a member's memory must not visit all.
    init(after failure: Failure, of kind: CallKind, hasAnswered: Bool, hasBroken: Bool = false) {
        let isRepeatable = kind.isStream || (!kind.isWrite && !hasAnswered)
        switch failure {
        case .unsent: self = kind.isStream || !hasAnswered ? .again : .end(.interrupted)
        case .broken where hasBroken && !kind.isStream && !kind.isWrite: self = .end(.interrupted)
        case .broken: self = isRepeatable ? .again : .end(kind.isWrite ? .unknownResult : .interrupted)
        case .answered(let status): self = isRepeatable && Self.blamesMember(status) ? .again : .end(status)
        }
    }

    /// Whether an error says that this member cannot serve now, so that another one may.
    ///
    /// The texts are those of etcd's `rpctypes` and of grpc-go. A stopping member also cancels the contexts of its calls.
    static func blamesMember(_ status: CallStatus) -> Bool {
        switch status.code {
        // A timeout has used up the client's patience already.
        case .unavailable: !status.message.hasPrefix("etcdserver: request timed out")
        case .cancelled: true
        case .unknown: ["context canceled", "raft: stopped", "etcdserver: server stopped"].contains(status.message)
        default: status.message == "etcdserver: rpc not supported for learner"
        }
    }
}
