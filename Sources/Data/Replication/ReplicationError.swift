import Archive
public import Etcd

/// An error while data is copied from one cluster to another or verified there.
public struct ReplicationError: Error, Sendable, Equatable, CustomStringConvertible {
    /// The kind of the failure.
    ///
    /// Callers decide on the code, never on the text.
    public enum Code: Sendable, Equatable {
        /// A cluster did not answer in time.
        case unavailable
        /// A cluster rejected a request, for example because of permissions, its quota or the request size.
        case refused
        /// The source compacted changes that are still needed.
        case compacted
        /// The source skipped a revision, which a healthy etcd never does.
        case gap
        /// Another client wrote to the destination, or the destination was replaced.
        case diverged
        /// The source has a revision that no transaction can repeat safely.
        case unrepeatable
        /// The source no longer has the history that was copied from it: it lost its data, or another cluster answers.
        case replaced
        /// The source and the destination differ where they must be equal.
        case different
        /// The destination already has keys in the target ranges.
        case conflict
        /// The recorded changes could not be stored on or read from the local disk.
        case spool
        /// The operation is not supported with these clusters.
        case unsupported
    }

    public let code: Code
    /// The cluster, endpoint or file that has the problem, as messages name it.
    public let subject: String
    /// The problem, as a clause without a full stop.
    public let detail: String
    /// The remedy, as a clause without a full stop.
    public let remedy: String

    public init(_ code: Code, _ subject: String, _ detail: String, remedy: String) {
        self.code = code
        self.subject = subject
        self.detail = detail
        self.remedy = remedy
    }

    /// A sentence with the subject, the problem and the remedy.
    public var description: String { "\(subject): \(detail); \(remedy)." }

    /// Whether a retry may succeed without any action by a person.
    public var isRetryable: Bool { code == .unavailable || code == .spool }
}

extension ReplicationError {
    /// Converts the error of a request to etcd.
    public init(_ error: EtcdError, _ subject: String) {
        let code: Code =
            switch error.code {
            case .compacted: .compacted
            case _ where error.isRetryable || error.mayRetryElsewhere: .unavailable
            default: .refused
            }
        self.init(
            code, subject, "\(error)".trimmingFullStop,
            remedy: code == .unavailable ? "the operation is retried" : "check the log of the cluster's members")
    }

    init(_ failure: SnapshotFailure) {
        let code: Code =
            switch failure.kind {
            case .unavailable: .unavailable
            case .refused: .refused
            case .noSpace: .spool
            }
        self.init(code, failure.member, failure.detail, remedy: failure.remedy)
    }

    /// Converts the error of a `ChangeFeed` that a comparison reads.
    init(ofFeed error: any Error, _ subject: String) {
        switch error {
        case let error as EtcdError: self.init(error, subject)
        case let error as SnapshotFailure: self.init(error)
        default: self.init(.unavailable, subject, "its watch has ended", remedy: "the comparison is retried")
        }
    }
}

extension String {
    fileprivate var trimmingFullStop: String { hasSuffix(".") ? String(dropLast()) : self }
}
