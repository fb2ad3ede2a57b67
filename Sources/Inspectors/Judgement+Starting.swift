import Model

extension Judgement {
    /// The message while the members of a new cluster start.
    public static let startingMessage: String = "the members are starting"

    /// The findings that a cluster has while its members start.
    private static let expectedWhileStarting: Set<FindingCode> = [
        .notObserved, .membershipUncertain, .memberUnreachable, .memberSilent, .memberWithoutQuorum, .slowProbe,
        .quorumLost, .readsTimeOut, .clusterUnreachable, .quorumAtRisk, .notCompared, .memberListsDiffer, .memberLags,
    ]

    /// The judgement of a new or restored cluster whose members still have time to start.
    ///
    /// A member that does not serve yet is no problem then: the verdict is Unknown, without findings. Any other finding,
    /// such as different data, keeps the judgement unchanged.
    public var whileStarting: Judgement {
        let isExpected = findings.allSatisfy { $0.severity == .info || Self.expectedWhileStarting.contains($0.code) }
        guard verdict.severity != nil, isExpected else { return self }
        var starting: Judgement = Judgement(verdict: .unknown, message: Self.startingMessage, evidence: evidence)
        starting.isStarting = true
        return starting
    }
}
