package import Inspectors
package import Model

/// Why the member of a node does not serve, and what will harm it: a pure function of the node's facts.
package struct NodeDiagnosis: Sendable {
    /// The commands with the options that the user has given.
    package struct Commands: Sendable {
        /// Repairs this node.
        let recover: ShellCommand
        /// Repairs another node.
        let recoverElsewhere: ShellCommand
        /// Whether they name a user of etcd.
        let namesUser: Bool

        package init(recover: ShellCommand, recoverElsewhere: ShellCommand, namesUser: Bool) {
            self.recover = recover
            self.recoverElsewhere = recoverElsewhere
            self.namesUser = namesUser
        }
    }

    /// The causes, most severe first.
    package let causes: [NodeCause]
    /// The space for the data of a new member; nil if it is unknown.
    package let room: NodeFacts.Room?
    private let state: String
    private let isSeen: Bool

    /// The findings of other inspections that see only the symptom of a cause, by the code of that cause.
    private static let symptoms: [FindingCode: Set<FindingCode>] = [
        .membersLeftOver: [.notObserved, .notCompared], .flagsDangerous: [.flagsDangerous],
        .quotaFilledByKeys: [.alarmNoSpace, .quotaNearlyUsed], .memberNeverStarted: [.memberNeverStarted],
        .learnerNotPromoted: [.notObserved], .memberOfOtherCluster: [.differentClusters],
        .certificateNotValid: [.certificateExpires],
    ]
    /// Those that follow from every member that does not serve.
    private static let outage: Set<FindingCode> = [
        .memberUnreachable, .memberSilent, .memberReadFails, .memberWithoutQuorum, .clusterUnreachable, .quorumLost,
        .quorumAtRisk, .notObserved, .notCompared, .membershipUncertain, .accessRefused, .memberNeverStarted,
    ]

    package init(_ facts: NodeFacts, _ machine: MachineFacts, _ commands: Commands, wishes: NodeWishes = NodeWishes()) {
        let node: NodeSituation = NodeSituation(facts, machine, commands, wishes: wishes)
        let disk: DiskCauses = DiskCauses(node: node)
        let paths: PathCauses = PathCauses(node: node)
        // The other causes would judge a directory that etcd does not use, and some of their steps restart etcd.
        let ofMachine: [NodeCause] =
            paths.hidesData
            ? paths.all
            : paths.all + disk.all + NetworkCauses(node: node).all + CertificateCauses(node: node).all
                + SettingsCauses(node: node).all
        // Behind an obstacle, the data may be hidden, and another etcd may answer at the member's address.
        let isBlocked: Bool = ofMachine.contains { $0.treatment == .obstacle }
        let known: [NodeCause] = ofMachine + (isBlocked ? [] : MembershipCauses(node: node).all)
        let isExplained: Bool = isBlocked || known.contains { $0.treatment == .newData }
        let all: [NodeCause] = known + (isExplained ? [] : ProcessCauses(node: node, known: known).all)
        let forbidsRestart: Bool = all.contains { [.danger, .obstacle, .newData].contains($0.treatment) }
        let safe: [NodeCause] = all.map { forbidsRestart ? Self.postponingRestart($0) : $0 }
        causes = [Severity.critical, .warning, .info].flatMap { level in safe.filter { $0.finding.severity == level } }
        room = disk.room
        isSeen = node.serves
        state = node.serves ? "\(node.name) serves" : "\(node.name) was not seen to serve"
    }

    private static func postponingRestart(_ cause: NodeCause) -> NodeCause {
        guard case .cure(let cure) = cause.treatment, cure.restarts else { return cause }
        var finding: Finding = cause.finding
        finding.remedySteps = "Remove the other causes first, because this step restarts etcd. \(finding.remedySteps)"
        return NodeCause(finding, .advice)
    }

    package var findings: [Finding] { causes.map(\.finding) }
    package var obstacles: [Finding] { causes.filter { $0.treatment == .obstacle }.map(\.finding) }
    /// The reasons why a member that serves would not start again.
    package var dangers: [Finding] { causes.filter { $0.treatment == .danger }.map(\.finding) }
    /// Whether a plain start is known to fail.
    package var needsNewData: Bool { causes.contains { $0.treatment == .newData } }

    package var cures: [NodeCure] {
        causes.compactMap { if case .cure(let cure) = $0.treatment { cure } else { nil } }
    }

    /// The result as that of an inspection; it is never good for a member that was not seen to serve.
    package var judgement: Judgement {
        let worst: Finding? = findings.first { $0.severity > .info }
        let verdict: Verdict = worst != nil ? .degraded : isSeen ? .healthy : .unknown
        let message: String = worst == nil && isSeen ? "\(state), and its machine shows no problem" : state
        return Judgement(verdict: verdict, message: message, findings: findings)
    }

    /// A finding of another inspection, whose remedy gives way to that of its cause.
    ///
    /// `names` are those by which that inspection knows the member of this node.
    package func explaining(_ finding: Finding, ownNames names: [String]) -> Finding {
        let isOwn: Bool = finding.members.isEmpty || finding.members.contains(where: names.contains)
        let direct: Finding? = findings.first { cause in
            Self.symptoms[cause.code]?.contains(finding.code) == true && (isOwn || cause.code != .flagsDangerous)
        }
        let isOfOutage: Bool = !isSeen && isOwn && Self.outage.contains(finding.code)
        guard let cause = direct ?? (isOfOutage ? findings.first { $0.severity > .info } : nil) else { return finding }
        var explained: Finding = finding
        explained.remedySteps = "Follow the remedy of this node's finding \(cause.code.rawValue)."
        return explained
    }
}
