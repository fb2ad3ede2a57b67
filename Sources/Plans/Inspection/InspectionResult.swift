import Inspectors
import Model

/// The verdict on a run: the one place where its evidence is judged, by the thresholds of its inspection.
struct InspectionResult {
    var judgement: Judgement
    var ended: Timestamp
    /// When a comparison that had to wait for its turn can follow.
    var resumeAt: Timestamp?
    /// Whether the next run should come soon, because most checks could not judge now.
    var isPaused: Bool = false
    /// Whether differing keys are being read, which a requested run waits for.
    var isReading: Bool = false
    /// The client connections of the members; none unless a checkup has observed them.
    var connections: [MemberConnections] = []
    /// The keyspace report with the present use of its prefixes; nil unless a checkup has joined them.
    var keyspace: KeyspaceReport?

    /// Judges a run and adds the effects that follow from it; nil if it has no result.
    init?(of inspection: EtcdInspection, _ run: InspectionRun, _ effects: inout [InspectionEffect], at now: Timestamp) {
        let (spec, status, metadata) = (inspection.spec, inspection.status, inspection.metadata)
        ended = run.began
        // The time at which members that are still starting are no finding; nil if that is no excuse.
        var excuseTime: Timestamp?
        switch run.facts {
        case .running, .discarded: return nil
        case .health(let seen):
            judgement = HealthInspector(for: inspection, of: run.cluster).inspect(seen)
            (ended, excuseTime) = (seen.takenAt, seen.takenAt)
        case .comparison(let seen, let failure):
            judgement = ConsistencyInspector(thresholds: spec.thresholds, cluster: run.cluster).inspect(seen)
            (ended, excuseTime, resumeAt) = (seen.takenAt, seen.takenAt, seen.resumeAt)
            guard judgement.verdict == .diverged else { break }
            effects.append(.forgetBackupEvidence)
            let pairs: [MemberVerdict.Pair] = Self.due(
                among: MemberVerdict(judgement.evidence).pairs, of: inspection, failure, at: now)
            if let cluster = run.cluster, !pairs.isEmpty, HoldRule(trouble: seen.trouble).allows(.snapshot) {
                effects.append(.compareKeys(pairs, cluster))
                isReading = true
            }
        case .checkup(var evidence, var memory, let failures):
            keyspace = status.keyspace.map(ReadJudge(evidence).join)
            evidence.keyspace = ReadingPlan.evidence(
                keyspace, .keyspace, for: inspection, failure: failures[.keyspace], at: now)
            evidence.writes = ReadingPlan.evidence(
                status.writes, .writes, for: inspection, failure: failures[.writes], at: now)
            for kind in DataReading.Kind.allCases
            where ReadingPlan.isReadingDue(kind, for: inspection, lastFailure: failures[kind]?.time, at: now) {
                guard kind != .keyspace || run.cluster.map({ HoldRule(of: $0).allows(.snapshot) }) ?? true else {
                    continue
                }
                effects.append(.readIfFree(kind, evidence.backups))
            }
            judgement = CheckupInspector(settings: spec.checks).inspect(
                evidence, &memory, earlier: status.findings, isRequested: InspectionStep.isRequested(inspection))
            effects.append(.remember(memory))
            connections = evidence.observation.connections
            (ended, excuseTime, isPaused) = (
                evidence.observation.takenAt, evidence.observation.takenAt, memory.isPaused
            )
        case .noCluster:
            judgement = .unobserved(
                "EtcdCluster \"\(spec.clusterRef.name)\" does not exist in namespace \"\(metadata.namespace)\"",
                remedy: "Create the EtcdCluster, or run \(metadata.command("delete ei \(metadata.name)")).")
        case .inaccessible(let reason):
            judgement = .unobserved(reason, remedy: "Correct the record or the Secret named in the message.")
            // No probe shows when the record is corrected, and such a run costs the members nothing.
            isPaused = true
        case .noMembers:
            judgement = .unobserved(
                "the cluster has no members yet", remedy: "Wait until the controller has started the members.")
            excuseTime = now
        case .silent(let health) where spec.type == .consistency:
            judgement = ConsistencyInspector(thresholds: spec.thresholds, cluster: run.cluster)
                .inspect(Self.comparison(ofSilent: health))
            excuseTime = now
        case .silent:
            // The health inspection reports members that do not answer; open findings stay as they are.
            let isStarting: Bool = run.cluster?.isStarting(at: now) ?? false
            judgement = Judgement(
                verdict: .unknown, message: isStarting ? Judgement.startingMessage : "no member answers",
                findings: status.findings, evidence: [],
                checks: status.checks)
            judgement.isStarting = isStarting
        }
        if let excuseTime, run.cluster?.isStarting(at: excuseTime) ?? false { judgement = judgement.whileStarting }
    }

    /// The members whose keys are compared now: on request all, otherwise those whose differences are not known yet.
    private static func due(
        among pairs: [MemberVerdict.Pair], of inspection: EtcdInspection, _ failure: DataReading.Failure?,
        at now: Timestamp
    ) -> [MemberVerdict.Pair] {
        if InspectionStep.isRequested(inspection) { return pairs }
        if let failure, now - failure.time < ReadingPlan.retry { return [] }
        let known = inspection.status.evidence.differences
        return pairs.filter { known[$0.member.member] == nil }
    }

    /// The comparison to judge if no member answers.
    private static func comparison(ofSilent health: HealthObservation) -> ConsistencyObservation {
        func failure(_ member: MemberHealth) -> EvidenceFailure {
            member.connection.failure ?? member.status.failure ?? EvidenceFailure(.other, "no connection was made")
        }
        let members = health.members.map { member in
            var silent = ConsistencyMember(
                name: member.name, id: member.id, endpoint: member.endpoint, isLearner: member.isLearner)
            silent.samples = [.failed(failure(member))]
            return silent
        }
        return ConsistencyObservation(
            takenAt: health.takenAt, members: members,
            membershipProblem: health.members.first.map(failure) ?? health.membershipProblem)
    }
}
