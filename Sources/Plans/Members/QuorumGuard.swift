package import Model

/// Proves that a quorum survives a change: a pure function of a member list that was just confirmed.
package enum QuorumGuard {
    package struct Voter: Equatable, Sendable {
        package var id: MemberID
        package var name: String
        package var isServing: Bool

        package init(id: MemberID, name: String, isServing: Bool) {
            (self.id, self.name, self.isServing) = (id, name, isServing)
        }
    }

    /// Checks that the others can serve while a member is stopped.
    ///
    /// The only member of a cluster may be stopped, because there is no other way to change it.
    package static func checkStop(of member: MemberID, among voters: [Voter]) throws(ChangeRefusal) {
        guard voters.count > 1, let stopped = voters.first(where: { $0.id == member }) else { return }
        let serving = voters.count { $0.id != member && $0.isServing }
        let quorum = voters.count / 2 + 1
        guard serving < quorum else { return }
        throw ChangeRefusal(
            reason: "QuorumAtRisk",
            description: "\(stopped.name) is not stopped: \(serving) of the other \(voters.count - 1) voting members "
                + "serve, and \(quorum) are needed")
    }

    /// Checks that a member may be defragmented, which takes it away for some seconds.
    ///
    /// While the cluster rejects all writes because a database is full, the quorum may pause: without the
    /// defragmentation the writes would never be accepted again.
    package static func checkDefragmentation(of member: MemberID, among voters: [Voter], isFull: Bool)
        throws(ChangeRefusal)
    {
        guard !isFull else { return }
        try checkStop(of: member, among: voters)
    }

    /// Checks that the others have a quorum of their own after a member is removed.
    package static func checkRemoval(of member: MemberID, among voters: [Voter]) throws(ChangeRefusal) {
        guard let removed = voters.first(where: { $0.id == member }) else { return }
        let rest = voters.filter { $0.id != member }
        let (serving, quorum) = (rest.count(where: \.isServing), rest.count / 2 + 1)
        guard !rest.isEmpty, serving >= quorum else {
            throw ChangeRefusal(
                reason: "QuorumAtRisk",
                description: "\(removed.name) is not removed: \(serving) of the other \(rest.count) voting members "
                    + "serve, and \(quorum) are needed")
        }
    }
}
