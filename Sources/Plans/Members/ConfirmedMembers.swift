package import Model

/// The member list of a cluster, which a quorum has just confirmed, and which members serve.
package struct ConfirmedMembers: Sendable {
    package struct Entry: Sendable {
        package var id: MemberID
        package var name: String
        package var peerURLs: [String]
        package var isLearner: Bool
        /// Whether it reports its status.
        package var answers: Bool
        package var isServing: Bool
        /// Its applied log index; 0 if it is unknown.
        package var applied: UInt64

        package init(
            id: MemberID, name: String, peerURLs: [String], isLearner: Bool, answers: Bool, isServing: Bool,
            applied: UInt64
        ) {
            (self.id, self.name, self.peerURLs, self.isLearner) = (id, name, peerURLs, isLearner)
            (self.answers, self.isServing, self.applied) = (answers, isServing, applied)
        }
    }

    package var members: [Entry]
    /// The ID of the leader; `noMember` if it is unknown.
    package var leader: MemberID
    /// Whether the cluster rejects all writes because a database is full.
    package var isFull: Bool

    package init(members: [Entry], leader: MemberID, isFull: Bool = false) {
        (self.members, self.leader, self.isFull) = (members, leader, isFull)
    }

    /// The members with a vote.
    package var voters: [QuorumGuard.Voter] {
        members.filter { !$0.isLearner }.map { QuorumGuard.Voter(id: $0.id, name: $0.name, isServing: $0.isServing) }
    }

    var leaderAnswers: Bool { members.contains { $0.id == leader && $0.answers } }

    /// The member with the newest data, which leads instead of `member`; nil if that does not lead or no other one can.
    package func successor(of member: MemberID?, except wrong: [String] = []) -> Entry? {
        guard member == leader, leaderAnswers else { return nil }
        return members.filter { $0.id != leader && !$0.isLearner && $0.isServing && !wrong.contains($0.id.text) }
            .max { $0.applied < $1.applied }
    }
}
