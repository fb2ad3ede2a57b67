/// The result of one request to a member: not sent, failed with a reason, or answered.
public enum Evidence<Answer: Sendable & Equatable>: Sendable, Equatable {
    /// The request was not sent, because an earlier one failed or made it unnecessary.
    case notAsked
    case failed(EvidenceFailure)
    case answered(Answer)

    /// The answer, if there is one.
    public var answer: Answer? {
        if case .answered(let answer) = self { answer } else { nil }
    }

    /// The failure, if the request was sent and failed.
    public var failure: EvidenceFailure? {
        if case .failed(let failure) = self { failure } else { nil }
    }

    /// The same result with another form of the answer.
    public func map<Other>(_ transform: (Answer) -> Other) -> Evidence<Other> {
        switch self {
        case .notAsked: .notAsked
        case .failed(let failure): .failed(failure)
        case .answered(let answer): .answered(transform(answer))
        }
    }
}

/// The reason why a request to a member failed.
public struct EvidenceFailure: Error, Sendable, Equatable, CustomStringConvertible {
    /// The classes of failure that lead to different findings.
    public enum Class: Sendable, Equatable {
        /// No connection could be made.
        case unreachable
        /// Another member of the cluster answers at the URL.
        case otherMember
        /// Connected, but no answer in time.
        case timeout
        /// The member has no leader, or lost its leader during the request.
        case noLeader
        /// Access was denied: certificate, user or password.
        case refused
        case compacted
        /// The member has not reached the requested revision yet.
        case futureRevision
        /// The member reports that its data is corrupt.
        case corrupt
        case other
    }

    public let failureClass: Class
    public let message: String
    /// Whether no connection was made because the host name has no address.
    package var isUnresolved: Bool = false

    public init(_ failureClass: Class, _ message: String) {
        self.failureClass = failureClass
        self.message = message
    }

    public var description: String { message }
}

public struct Timed<Answer: Sendable & Equatable>: Sendable, Equatable {
    public let answer: Answer
    /// The time from the request to the answer.
    public let duration: Duration

    public init(_ answer: Answer, _ duration: Duration) {
        self.answer = answer
        self.duration = duration
    }
}
