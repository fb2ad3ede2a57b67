import Model

extension FindingCode {
    /// A member is listed as a voter, but its metrics have shown that it is a learner.
    static let memberWithoutVote: FindingCode = "MemberWithoutVote"
}

/// Finds the members that the member list counts for the quorum, and raft does not.
struct VoteJudge {
    let findings: [Finding]

    init(_ observation: HealthObservation, of cluster: EtcdCluster?, _ remedies: Remedies) {
        let listed: [MemberHealth] = observation.members.filter { !$0.isLearner }
        let names: [String] = listed.filter { $0.lacksVote(in: cluster?.status) && !observation.isForeign($0) }
            .map(\.name)
        let voters: Int = listed.count - names.count
        let spare: Int = max(0, voters - 1) / 2
        findings = names.map { name in
            Finding(
                .memberWithoutVote, .warning, members: [name],
                "\(name) is listed as a voter, but it is a learner by its metric etcd_server_is_learner; only "
                    + "\(voters) of \(listed.count) listed voters can vote, and the cluster survives the loss of "
                    + "\(spare == 0 ? "none" : String(spare)) of them",
                remedy: "Do not stop another member. etcd cannot promote \(name). \(remedies.replace([name]))")
        }
    }
}
