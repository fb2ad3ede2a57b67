extension MemberStatus {
    /// Updates the status with the results of a member's probes; values without a new result stay unchanged.
    public mutating func update(from member: MemberHealth) {
        name = member.name
        endpoint = member.endpoint
        if let id = member.id?.text, id != self.id {
            self.id = id
            keyCount = nil
        }
        foreignClusterID = nil
        otherMemberAnswers = nil
        let isServing = member.isServing
        if isServing, !member.acceptsOnlyTLS { oneWayStarts = nil }
        guard let sample = member.status.answer?.answer else {
            role = member.isLearner ? .learner : .unknown
            guard !isServing else {
                // The member serves but rejects a Status.
                phase = .running
                message = member.status.failure?.message ?? ""
                return
            }
            phase = member.connection.answer == nil ? .unreachable : .unhealthy
            let failure: EvidenceFailure? = member.connection.failure ?? member.status.failure
            if failure?.failureClass == .otherMember { otherMemberAnswers = true }
            message = failure?.message ?? ""
            return
        }
        role = member.isLearner ? .learner : sample.leader == sample.memberID ? .leader : .follower
        version = sample.version
        dbSize = ByteCount(sample.dbSize)
        dbSizeInUse = ByteCount(sample.dbSizeInUse)
        // A member that has gone back has other data.
        keyCount = member.keyCount ?? (sample.revision < revision ?? 0 ? nil : keyCount)
        revision = sample.revision
        raftTerm = Int64(clamping: sample.raftTerm)
        raftIndex = Int64(clamping: sample.raftIndex)
        raftAppliedIndex = Int64(clamping: sample.raftAppliedIndex)
        phase = isServing ? .running : .unhealthy
        message = isServing ? "" : (member.serializableRead.failure ?? member.linearizableRead.failure)?.message ?? ""
        if !isServing { role = member.isLearner ? .learner : .unknown }
    }
}
