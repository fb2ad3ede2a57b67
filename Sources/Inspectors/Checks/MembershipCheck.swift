package import Model

extension FindingCode {
    /// A member was added but has never started.
    package static let memberNeverStarted: FindingCode = "MemberNeverStarted"
    /// An even number of members vote, which tolerates no more failures than one less.
    static let votersEven: FindingCode = "VotersEven"
}

/// Finds members that never started, and even numbers of voting members.
struct MembershipCheck: Check {
    let name = "membership"
    let summary = "members that were added but never started, and even numbers of voting members"
    let causedByWork: Set<FindingCode> = [.memberNeverStarted, .votersEven]

    func judge(_ evidence: CheckupEvidence, _ limits: CheckLimits) -> CheckOpinion {
        let lists = evidence.observation.members.compactMap(\.list.answer)
        // A member that is cut off may still have an old list.
        guard let list = lists.max(by: { $0.count < $1.count }) else {
            return .unknown("no member sent its member list")
        }
        var findings: [Finding] = []
        // A member of `spec.learners` has no name while it copies the data, and has findings of its own.
        let learnerURLs = evidence.cluster?.status.learners.map(\.peerURL) ?? []
        let ghosts = list.filter {
            $0.name.isEmpty && $0.clientURLs.isEmpty && !$0.peerURLs.contains(where: learnerURLs.contains)
        }
        let voters = list.count { !$0.isLearner }
        if !ghosts.isEmpty {
            let names = ghosts.map(\.id.text)
            let counts = ghosts.contains { !$0.isLearner } ? " but counts for the quorum" : ""
            let hasQuorum: Bool = evidence.samples.contains { $0.status.leader != .noMember }
            findings.append(
                Finding(
                    .memberNeverStarted, .warning, members: names,
                    "member \(names.listed) (\(ghosts.flatMap(\.peerURLs).listed)) was added and never started\(counts)",
                    remedy: evidence.remedies.startAdded(names, hasQuorum: hasQuorum)))
        } else if voters % 2 == 0 {
            findings.append(
                Finding(
                    .votersEven, .info,
                    "the number of voting members is even: \(voters) members vote; the cluster tolerates no more failures than with \(voters - 1)",
                    remedy: "Add or remove one member."))
        }
        let learners = list.count - voters
        return CheckOpinion(
            "\(voters) voting \(voters == 1 ? "member" : "members")"
                + (learners == 0 ? "" : ", \(learners) \(learners == 1 ? "learner" : "learners")"), findings)
    }
}
