internal import Etcd

/// Why the copy can no longer follow the source, so that both clusters must be compared.
///
/// It is handled internally.
enum CopyInterruption: Error, Sendable, Hashable {
    /// Required history was compacted, at the source or at the destination.
    case compacted
    /// The watch skipped a revision.
    case gap
    /// A lease expired at the destination but exists at the source, so its keys may have been deleted.
    case leasesLost
}

extension ReplicationError {
    /// Creates the error of a request that can be safely repeated, which the request itself does not show.
    init(doubtful error: EtcdError, _ subject: String) {
        let plain = ReplicationError(error, subject)
        switch error.code {
        case .timeout, .unavailable, .noLeader, .leaderChanged, .tooManyRequests:
            self.init(.unavailable, subject, plain.detail, remedy: "the operation is retried")
        default:
            self = plain
        }
    }
}
