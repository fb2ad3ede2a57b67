extension EtcdError {
    /// The kinds of errors that a program can handle.
    public enum Code: String, Sendable, Hashable, CaseIterable {
        // Requests
        /// The key of the request is empty.
        case emptyKey
        /// The request requires an existing key, but the key does not exist.
        case keyNotFound
        /// A transaction writes a key twice, or writes and deletes it.
        case duplicateKey
        /// A transaction has more conditions or operations than the member accepts (`--max-txn-ops`).
        case tooManyOperations
        /// The request is larger than the member accepts (`--max-request-bytes`).
        case requestTooLarge
        /// The request is not valid for another reason.
        case invalidArgument

        // Revisions
        case compacted
        /// The member has not reached the revision yet.
        case futureRevision

        // Capacity
        /// The database reached its quota. The write may have been applied.
        case noSpace
        /// The member is too far behind in applying committed entries.
        case tooManyRequests
        /// The answer is larger than the call allows, or than gRPC can send.
        case answerTooLarge
        /// Another resource is exhausted.
        case resourceExhausted
        /// The call was not sent, because `HoldRule` objects to it.
        case spared

        // Leases
        /// The lease does not exist.
        case leaseNotFound
        /// A lease with this ID already exists.
        case leaseExists
        /// The time to live is longer than etcd accepts.
        case leaseTooLong

        // Members
        /// No member has this ID.
        case memberNotFound
        /// A member with this ID or peer URL already exists.
        case memberExists
        /// A peer URL is not valid.
        case invalidPeerURLs
        /// Too few members are running for a change of the membership.
        case notEnoughMembers
        /// The cluster is not healthy enough for a change of the membership.
        case unhealthyCluster
        /// The member is not a learner.
        case notLearner
        /// The learner has not caught up with the leader yet.
        case learnerNotReady
        /// The cluster already has the maximum number of learners.
        case tooManyLearners
        /// The member is a learner and does not support this call.
        case learner

        // Leadership
        /// The member has no leader.
        case noLeader
        /// Only the leader supports this call, and the member is not the leader.
        case notLeader
        /// The leader changed during the request.
        case leaderChanged
        /// The target member cannot become leader.
        case badLeaderTransferee

        // Authentication
        /// The call had no valid token.
        case unauthenticated
        /// The user name or the password is wrong.
        case wrongPassword
        /// The user does not have this permission.
        case permissionDenied
        /// Authentication is disabled, but the call requires it.
        case authNotEnabled
        /// The users, roles or permissions do not allow this call.
        case authPrecondition

        // Connection and server
        /// No answer arrived in time.
        case timeout
        /// The member could not be reached or cannot serve requests now.
        case unavailable
        /// The TLS verification of the client or the member failed.
        case untrusted
        case cancelled
        /// The cluster has the alarm CORRUPT, or the member reports data loss.
        case corrupt
        /// The etcd release does not support the call.
        case unimplemented
        /// The answer belongs to another cluster than earlier answers.
        case otherCluster
        /// Another member answers than the one that the call is for.
        case otherMember
        /// The answer does not follow the protocol.
        case malformedResponse
        /// The state of the member does not allow this call.
        case failedPrecondition
        /// Any other error. Only the message describes it.
        case unknown
    }
}

extension EtcdError.Code {
    /// Whether the error may disappear without any action.
    var isTransient: Bool {
        switch self {
        case .tooManyRequests, .noLeader, .leaderChanged, .timeout, .unavailable, .untrusted, .futureRevision, .spared:
            true
        default:
            false
        }
    }

    /// Whether this code shows that the member rejected the request before any change.
    ///
    /// Errors that occur in raft are excluded: after "leader changed" or "timed out" the proposal may still be applied,
    /// and "no space" can also follow a write that used the last space.
    var meansNotApplied: Bool {
        switch self {
        case .noSpace, .leaderChanged, .timeout, .unavailable, .untrusted, .cancelled, .corrupt, .resourceExhausted,
            .answerTooLarge, .malformedResponse, .unknown:
            false
        default:
            true
        }
    }

    /// Whether the error concerns only this member and not the cluster.
    var isAboutThisMember: Bool {
        switch self {
        case .learner, .noLeader, .futureRevision: true
        default: false
        }
    }

    /// Whether the watches of a failed stream fail as well.
    ///
    /// Otherwise they continue on another stream.
    var endsWatches: Bool {
        switch self {
        case .permissionDenied, .unauthenticated, .wrongPassword, .unimplemented, .invalidArgument, .malformedResponse:
            true
        default:
            false
        }
    }

    /// A short text for the code.
    var summary: String {
        switch self {
        case .emptyKey: "the key is empty"
        case .keyNotFound: "the key does not exist"
        case .duplicateKey: "a transaction changes one key twice"
        case .tooManyOperations: "the transaction has too many operations"
        case .requestTooLarge: "the request is too large"
        case .answerTooLarge: "the answer is too large"
        case .invalidArgument: "the request is not valid"
        case .compacted: "the revision is compacted"
        case .futureRevision: "the member has not reached the revision yet"
        case .noSpace: "the database has reached its quota"
        case .tooManyRequests: "the member is overloaded"
        case .resourceExhausted: "a resource is exhausted"
        case .spared: "the call would hold up the member"
        case .leaseNotFound: "the lease does not exist"
        case .leaseExists: "the lease already exists"
        case .leaseTooLong: "the TTL of the lease is too long"
        case .memberNotFound: "the member does not exist"
        case .memberExists: "the member already exists"
        case .invalidPeerURLs: "the peer URLs are not valid"
        case .notEnoughMembers: "too few members are running for this change"
        case .unhealthyCluster: "the cluster is not healthy"
        case .notLearner: "the member is not a learner"
        case .learnerNotReady: "the learner has not caught up with the leader"
        case .tooManyLearners: "the cluster already has the maximum number of learners"
        case .learner: "a learner does not support this request"
        case .noLeader: "the member has no leader"
        case .notLeader: "the member is not the leader"
        case .leaderChanged: "the leader changed"
        case .badLeaderTransferee: "the member cannot become leader"
        case .unauthenticated: "the call is not authenticated"
        case .wrongPassword: "the user name or password is wrong"
        case .permissionDenied: "permission is denied"
        case .authNotEnabled: "authentication is disabled"
        case .authPrecondition: "the users and roles of the cluster do not allow this change"
        case .timeout: "no answer in time"
        case .unavailable: "the member is not available"
        case .untrusted: "TLS failed"
        case .cancelled: "the call was cancelled"
        case .corrupt: "the cluster's data is corrupt"
        case .unimplemented: "this etcd release does not support the request"
        case .otherCluster: "another cluster answers at this endpoint"
        case .otherMember: "another member answers at this endpoint"
        case .malformedResponse: "the answer is not valid"
        case .failedPrecondition: "the member cannot do this now"
        case .unknown: "the call failed"
        }
    }

    /// The remedy for a person, if the message does not contain it.
    var remedy: String? {
        switch self {
        case .noSpace: "Compact, defragment and disarm the alarm NOSPACE, or raise --quota-backend-bytes."
        case .tooManyOperations: "Split the transaction or raise --max-txn-ops."
        case .requestTooLarge: "Split the request or raise --max-request-bytes."
        case .spared: "Raise spec.holdLimit of the EtcdCluster."
        case .compacted: "Start again from the newest revision."
        case .unauthenticated: "Set a user name and password."
        case .learnerNotReady: "Wait until the learner has caught up."
        default: nil
        }
    }
}
