public import Model

extension EtcdClient {
    /// The members of the cluster.
    ///
    /// - Parameters:
    ///   - linearizable: whether the member requests the latest list from the leader. Otherwise it returns its own
    ///     view, which is useful for comparing members. Before etcd 3.5 it always returns its own view.
    ///   - timeout: the time limit of the call.
    /// - Returns: the list, in no particular order.
    /// - Throws: `EtcdError`, with `learner` from a learner.
    public func memberList(
        linearizable: Bool = true, timeout: Duration? = nil
    ) async throws(EtcdError) -> EtcdMemberList {
        try await call(.memberList, timeout: timeout) { $0.bool(1, linearizable) }
    }

    /// Adds a member with the given peer URLs, as a learner or as a voting member.
    ///
    /// A voting member that does not start immediately counts against the quorum. Add learners and promote them
    /// instead.
    ///
    /// - Throws: `EtcdError` with `notEnoughMembers` or `unhealthyCluster` if the cluster would lose its quorum,
    ///   `memberExists` if a peer URL is in use, `tooManyLearners`.
    public func memberAdd(
        peerURLs: [String], isLearner: Bool, timeout: Duration? = nil
    ) async throws(EtcdError) -> EtcdMemberAddition {
        try await call(.memberAdd, timeout: timeout) { writer in
            for url in peerURLs { writer.string(1, url) }
            writer.bool(2, isLearner)
        }
    }

    /// Removes a member permanently.
    ///
    /// Its data directory can never be used in this cluster again.
    @discardableResult
    public func memberRemove(_ id: MemberID, timeout: Duration? = nil) async throws(EtcdError) -> EtcdMemberList {
        try await call(.memberRemove, timeout: timeout) { $0.uint64(1, id.rawValue) }
    }

    /// Promotes a learner to a voting member.
    ///
    /// etcd rejects this only while the learner has less than nine tenths of the leader's log. In an old cluster it can
    /// still be far behind, so compare the applied indexes first.
    ///
    /// - Throws: `EtcdError` with `learnerNotReady`, or `notLearner` if it is already a voting member.
    @discardableResult
    public func memberPromote(_ id: MemberID, timeout: Duration? = nil) async throws(EtcdError) -> EtcdMemberList {
        try await call(.memberPromote, timeout: timeout) { $0.uint64(1, id.rawValue) }
    }

    /// Changes the peer URLs of a member.
    ///
    /// Before etcd 3.5.31 and 3.6.12 this also promotes a learner (etcd PR 21737), so never call it for a learner.
    @discardableResult
    public func memberUpdate(
        _ id: MemberID, peerURLs: [String], timeout: Duration? = nil
    ) async throws(EtcdError) -> EtcdMemberList {
        try await call(.memberUpdate, timeout: timeout) { writer in
            writer.uint64(1, id.rawValue)
            for url in peerURLs { writer.string(2, url) }
        }
    }
}
