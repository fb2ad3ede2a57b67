public import Model

/// Judges whether every member serves and whether the cluster has quorum, from the probes of each member.
public struct HealthInspector: Inspector {
    public static let type = InspectionType.health
    private let thresholds: InspectionThresholds
    package let cluster: EtcdCluster?
    /// The user of a check without a record.
    package var login: CommandLogin?
    private let earlier: [Finding]
    /// In percent; nil if the check of the quota is switched off.
    private let quotaLimit: Int64?

    /// Creates an inspector.
    ///
    /// - Parameters:
    ///   - thresholds: The limits between healthy and degraded.
    ///   - cluster: The cluster's record, for the commands in remedies; nil if the cluster is checked without one.
    ///   - earlier: The findings of the last run, so that a severity near its limit does not change again and again.
    public init(thresholds: InspectionThresholds, cluster: EtcdCluster? = nil, earlier: [Finding] = []) {
        self.thresholds = thresholds
        self.cluster = cluster
        self.earlier = earlier
        quotaLimit = QuotaCheck.percent(for: cluster, thresholds)
    }

    /// Creates the inspector for the next run of an inspection.
    package init(for inspection: EtcdInspection, of cluster: EtcdCluster?) {
        self.init(thresholds: inspection.spec.thresholds, cluster: cluster, earlier: inspection.status.findings)
    }

    /// Judges an observation.
    ///
    /// The progress of a member that joins and has no vote yet is in the condition Progressing.
    public func inspect(_ observation: HealthObservation) -> Judgement {
        let joining = (cluster?.status.members ?? []).filter(\.isJoining)
        var observation = observation
        observation.members.removeAll { seen in joining.contains { $0.name == seen.name && !seen.isPromotion(of: $0) } }
        let members = observation.members
        let remedies = Remedies(
            cluster: cluster,
            members: members.map { .init(name: $0.name, endpoint: $0.endpoint, id: $0.id, peerURLs: $0.peerURLs) },
            login: login)
        let results = members.map { ProbeResult(of: $0, in: observation, thresholds: thresholds) }
        let voters = zip(members, results).filter { !$0.0.isLearner }
        guard !voters.isEmpty else {
            return .unobserved(
                observation.membershipProblem?.message ?? "no voting member is known", remedy: remedies.correctEndpoints
            )
        }
        let serving = voters.count { $0.1.serves }
        let work = PlannedWork(on: cluster, at: observation.takenAt)
        var findings = zip(members, results).compactMap { member, result in
            let severity = serving > 0 || member.isLearner ? Severity.warning : .critical
            return result.finding(for: member, severity: severity, remedies: remedies).map {
                serving > 0 ? work?.explaining($0) ?? $0 : $0
            }
        }
        // If no member can be reached, one finding of the cluster replaces those of the members.
        if results.allSatisfy({ $0.isUnreachable }) { findings.removeAll { $0.code == .memberUnreachable } }
        if members.count > 1, let refusal = results.first?.refusal, results.allSatisfy({ $0.refusal == refusal }) {
            let message: String = "all \(members.count) members deny access: \(refusal)"
            findings = [
                Finding(
                    .accessRefused, .critical, members: members.map(\.name), message, remedy: remedies.correctAccess)
            ]
        }
        findings += clusterFindings(observation, voters: voters, serving: serving, work, remedies)
        findings += VoteJudge(observation, of: cluster, remedies).findings
        findings += newConnectionFindings(voters.filter(\.1.serves).map(\.0), remedies)
        findings += cluster.map { HistoryJudge(observation, of: $0).findings } ?? []
        findings += alarmFindings(observation, remedies)
        findings += cluster.map { LearnerJudge(observation, of: $0).findings } ?? []
        let verdict: Verdict =
            observation.isUndecided ? .unknown : verdict(voters, serving: serving, findings: findings)
        var evidence = zip(members, results).map { $1.evidence(of: $0, remedies: remedies) }
        // Only the members show the quota of an Imported cluster, and its checkup may be switched off.
        if cluster?.spec.provider == .imported, let quota = observation.quota, quota.bytes > 0 {
            for index in evidence.indices { evidence[index].figures["quota"] = quota.description }
        }
        return Judgement(
            verdict: verdict,
            message: message(verdict, serving: serving, voters: voters.map(\.1), findings: findings),
            findings: findings.sorted { $1.severity < $0.severity },
            evidence: evidence)
    }

    /// Whether an observation differs only in harmless figures from an earlier one that had no finding.
    ///
    /// It then needs no judgement. This function must ask every rule about a figure that it lets change.
    public func findsNothingNew(in observation: HealthObservation, after earlier: HealthObservation) -> Bool {
        guard observation.members.count == earlier.members.count, observation.learners.isEmpty else { return false }
        // A backup can have found a higher revision than any probe.
        let highest: Int64 = cluster?.history?.highestRevision ?? 0
        var same: HealthObservation = observation
        (same.takenAt, same.startedAt) = (earlier.takenAt, earlier.startedAt)
        for index in same.members.indices {
            guard var sample = same.members[index].status.answer?.answer,
                let before = earlier.members[index].status.answer,
                let read = same.members[index].linearizableRead.answer, !ProbeResult.isSlow(read, thresholds),
                sample.revision >= max(before.answer.revision, highest),
                percentIfNearlyFull(sample, of: observation.quota) == nil
            else { return false }
            let old: StatusSample = before.answer
            (sample.revision, sample.dbSize, sample.dbSizeInUse) = (old.revision, old.dbSize, old.dbSizeInUse)
            (sample.raftIndex, sample.raftAppliedIndex) = (old.raftIndex, old.raftAppliedIndex)
            same.members[index].status = .answered(Timed(sample, before.duration))
            same.members[index].linearizableRead = earlier.members[index].linearizableRead
            same.members[index].keyCount = earlier.members[index].keyCount
        }
        return same == earlier
    }

    /// How much of its quota a database uses; nil below the limit, and without a quota or a limit.
    private func percentIfNearlyFull(_ sample: StatusSample, of quota: ByteCount?) -> Int64? {
        guard let quotaLimit, let percent = quota.flatMap(sample.percent), percent >= quotaLimit else { return nil }
        return percent
    }

    /// Whether the reads timed out while most voters know a leader, which proves no loss of quorum.
    ///
    /// A leader without a majority steps down within an election timeout (raft's CheckQuorum), and its followers then
    /// know no leader. If they still know one, the machines are slow, or the election timeout has not passed yet.
    private func knowsLeader(_ voters: [MemberHealth]) -> Bool {
        voters.count(where: isLate) * 2 > voters.count
    }

    /// Whether a linearizable read of the member timed out although the member knows a leader.
    private func isLate(_ member: MemberHealth) -> Bool {
        member.status.answer.map { $0.answer.leader != .noMember } ?? false
            && member.linearizableRead.failure?.failureClass == .timeout
    }

    private func verdict(_ voters: [(MemberHealth, ProbeResult)], serving: Int, findings: [Finding]) -> Verdict {
        // One linearizable answer proves quorum: etcd gives it only after a majority confirmed the leader (ReadIndex).
        guard serving > 0 else {
            // If a member answers, the cluster has no quorum. If none answers, the connection may be the problem.
            return voters.contains { $0.1.answers } && !knowsLeader(voters.map(\.0)) ? .quorumLost : .unknown
        }
        let isFine = findings.allSatisfy { $0.severity == .info }
        return isFine && serving == voters.count ? .healthy : .degraded
    }

    private func message(_ verdict: Verdict, serving: Int, voters: [ProbeResult], findings: [Finding]) -> String {
        let worst = findings.max { $0.severity < $1.severity }
        let count: String =
            "\(serving) of \(voters.count.counted("voting member serves", "voting members serve")) linearizable reads"
        switch verdict {
        case .healthy: return count
        case .quorumLost: return LostQuorum.headline(answering: voters.count(where: \.answers), of: voters.count)
        case .unknown: return worst?.message ?? "no member answers"
        default: return worst?.message ?? count
        }
    }

    private func clusterFindings(
        _ observation: HealthObservation, voters: [(MemberHealth, ProbeResult)], serving: Int, _ work: PlannedWork?,
        _ remedies: Remedies
    ) -> [Finding] {
        var findings: [Finding] = []
        let quorum = voters.count / 2 + 1
        let reached = voters.contains { $0.0.status.answer != nil }
        if let problem = observation.membershipProblem, reached {
            findings.append(
                Finding(
                    .membershipUncertain, .warning, "the list of members may be incomplete: \(problem)",
                    remedy: remedies.compareMemberLists))
        }
        if observation.areEndpointsOutdated, reached {
            let urls = voters.map(\.0.endpoint).joined(separator: ", ")
            findings.append(
                Finding(
                    .endpointsOutdated, .warning,
                    "no endpoint in spec.endpoints answers for the cluster; its members are at \(urls)",
                    remedy: remedies.correctEndpoints))
        }
        // One slow read does not show that a member is down.
        let down = voters.filter { !$0.1.serves && !$0.1.isMisdirected && !($0.1.answers && isLate($0.0)) }
            .map(\.0.name)
        let rest = voters.count { !down.contains($0.0.name) && !$0.0.lacksVote(in: cluster?.status) }
        // Members that reject the credentials prove nothing about the quorum; they have a finding of their own.
        if serving == 0, !voters.allSatisfy({ $0.1.isRefused }) {
            let outage = outage(voters, quorum: quorum, remedies)
            findings.append(work?.explaining(outage) ?? outage)
        } else if !down.isEmpty, rest == quorum, voters.count > 1, down != work.map({ [$0.member] }) {
            findings.append(
                Finding(
                    // One missing member is ordinary, for example while its machine restarts.
                    .quorumAtRisk, down.count > 1 ? .critical : .warning,
                    "only \(rest) of \(voters.count) voting members serve; if one more fails, the cluster rejects "
                        + "all writes",
                    remedy: "Do not stop another member. \(remedies.startOrRepair(down))"))
        }
        // A record that is older than its cluster has a finding of its own, whose remedy replaces nothing.
        let isOlder: Bool = cluster?.status.conditions[.progressing]?.reason == EtcdCluster.olderRecordReason
        if !observation.removedMembers.isEmpty, !isOlder {
            let names = observation.removedMembers
            findings.append(
                Finding(
                    .memberRemoved, .warning, members: names,
                    "\(names.listed) \(names.count == 1 ? "was" : "were") removed from the cluster, which has "
                        + "\(voters.count.counted("voting member")) left",
                    remedy: remedies.replace(names)))
        }
        return findings + IdentityJudge(observation, remedies).findings
    }

    /// The finding about serving members to which no new client can connect; critical if that is all of them.
    private func newConnectionFindings(_ serving: [MemberHealth], _ remedies: Remedies) -> [Finding] {
        let closed: [MemberHealth] = serving.filter { $0.newConnectionFailure != nil }
        guard let failure = closed.first?.newConnectionFailure else { return [] }
        let names: [String] = closed.map(\.name)
        return [
            Finding(
                .newConnectionsFail, closed.count == serving.count ? .critical : .warning, members: names,
                "new connections to \(names.listed) fail, although open ones still work: \(failure)",
                remedy: closed.allSatisfy(\.acceptsOnlyTLS)
                    ? "The controller restarts \(names.listed) when all members serve. etcd 3.4.25 and 3.5.8 correct this error."
                    : remedies.admitClients(at: names, isOfCertificates: failure.failureClass == .refused))
        ]
    }

    /// The finding if no voting member serves a linearizable read.
    private func outage(_ voters: [(MemberHealth, ProbeResult)], quorum: Int, _ remedies: Remedies) -> Finding {
        let names = voters.map(\.0.name)
        if knowsLeader(voters.map(\.0)) {
            return Finding(
                .readsTimeOut, .critical, members: names,
                "no linearizable read was answered in time, although the members know a leader",
                remedy: remedies.checkDisk(of: names))
        }
        guard voters.contains(where: { $0.1.answers }) else {
            let failures = voters.lazy.compactMap { ($0.0.connection.failure ?? $0.0.status.failure)?.message }
            let reason = failures.first ?? "the reason is unknown"
            return Finding(
                .clusterUnreachable, .critical, members: names,
                voters.count == 1
                    ? "\(names[0]) does not answer: \(reason)"
                    : "none of \(voters.count) voting members answers: \(reason)",
                remedy: remedies.firstContact ?? remedies.start(names, hasQuorum: false)
                    + (remedies.nodes?.regainQuorum(survivors: [], silent: names) ?? Remedy())
            )
        }
        let silent = voters.filter { !$0.1.answers }.map(\.0.name)
        return Finding(
            .quorumLost, .critical, members: names,
            "the cluster rejects all writes until it has a quorum of \(quorum.counted("member")) again",
            remedy:
                "Do not remove members or data. \(remedies.start(silent.isEmpty ? names : silent, hasQuorum: false))"
                + (remedies.nodes?.regainQuorum(survivors: names.filter { !silent.contains($0) }, silent: silent)
                    ?? Remedy()))
    }

    /// The finding on different data, which names no member.
    ///
    /// etcd names the member that it compared with the leader, also if the leader has the wrong data. Only a comparison
    /// of all members shows which one is wrong.
    private func corruption(_ named: [MemberID], _ members: [MemberHealth], _ remedies: Remedies) -> Finding {
        let names = members.filter { member in named.contains { $0 == member.id } }.map(\.name)
        let suspects = named + members.compactMap { $0.status.answer?.answer.leader }
        func isSuspect(_ member: MemberHealth) -> Bool { suspects.contains { $0 == member.id } }
        let examples = members.filter(isSuspect) + members.filter { !isSuspect($0) }
        return Finding(
            .alarmCorrupt, .critical,
            "etcd raised the alarm CORRUPT: members hold different data, and the cluster rejects all writes; "
                + (names.isEmpty
                    ? "etcd does not know which member is wrong"
                    : "etcd names \(names.listed), but another member may be wrong"),
            remedy: "\(remedies.compareData(of: examples.prefix(2).map(\.name))) \(remedies.endCorruptionAlarm)")
    }

    private func alarmFindings(_ observation: HealthObservation, _ remedies: Remedies) -> [Finding] {
        var findings: [Finding] = []
        // Alarms of members that belong to another cluster do not concern this one.
        let own = observation.members.filter { !observation.isForeign($0) }
        // Every member reports the alarms of the whole cluster.
        var alarms: [RaisedAlarm] = []
        for alarm in own.compactMap({ $0.status.answer?.answer.alarms }).joined()
        where !alarms.contains(alarm) {
            alarms.append(alarm)
        }
        let revision = own.compactMap { $0.status.answer?.answer.revision }.max() ?? 0
        for alarm in alarms {
            let name = observation.members.first { $0.id == alarm.memberID }?.name ?? alarm.memberID.text
            switch alarm.kind {
            case .noSpace:
                findings.append(
                    Finding(
                        .alarmNoSpace, .critical, members: [name],
                        "\(name) raised the alarm NOSPACE: its database reached the quota, and the cluster rejects "
                            + "all writes",
                        remedy: remedies.freeSpace(compactingTo: revision, clearingAlarms: true)))
            case .corrupt where alarm.isFreeze && !(observation.knownFreezes?.contains(alarm.memberID) ?? true):
                findings.append(
                    Finding(
                        .freezeUnaccounted, .critical,
                        "the cluster rejects all writes: a migration froze it, and that migration has no record here",
                        remedy:
                            "If no other Lodestone controller migrates this cluster, run "
                            + "\(remedies.endFreeze)."))
            case .corrupt where alarm.isFreeze:
                findings.append(
                    Finding(
                        .frozenByMigration, .warning,
                        "the cluster rejects all writes because a migration froze it",
                        remedy:
                            "Run `lodestone get em -A` to find the migration. Cancel it to end the freeze before the "
                            + "cut-over, or roll it back afterwards."))
            // All of them have one finding.
            case .corrupt: continue
            }
        }
        let corrupt = alarms.filter { $0.kind == .corrupt && !$0.isFreeze }.map(\.memberID)
        if !corrupt.isEmpty { findings.append(corruption(corrupt, own, remedies)) }
        guard let quota = observation.quota else { return findings }
        for member in own {
            guard let sample = member.status.answer?.answer else { continue }
            if let percent = percentIfNearlyFull(sample, of: quota) {
                let wasCritical = earlier.contains {
                    $0.code == .quotaNearlyUsed && $0.severity == .critical && $0.members == [member.name]
                }
                findings.append(
                    Finding(
                        .quotaNearlyUsed,
                        sample.urgency(atQuota: Double(quota.bytes), wasCritical: wasCritical), members: [member.name],
                        "the database of \(member.name) is \(percent < 100 ? "nearly full" : "full"): it has \(ByteCount(sample.dbSize).rounded), \(percent) % of its "
                            + "quota of \(quota.rounded); at 100 % the cluster rejects all writes",
                        remedy: remedies.freeSpace(compactingTo: revision, clearingAlarms: false)))
            }
        }
        return findings
    }
}

extension StatusSample {
    /// The size of the database as a share of a quota; nil if the quota is switched off.
    fileprivate func percent(of quota: ByteCount) -> Int64? {
        quota.bytes > 0 ? (Double(dbSize) / Double(quota.bytes) * 100).whole : nil
    }

    /// How urgent it is that the database is close to its quota.
    ///
    /// etcd fills the free space in a file first, so a file with much of it does not grow. Each compaction frees some,
    /// so what was critical stays so down to a lower edge.
    func urgency(atQuota quota: Double, wasCritical: Bool) -> Severity {
        let edge = quota * (wasCritical ? 0.9 : 1)
        return Double(dbSize) >= edge * 0.95 && Double(dbSizeInUse) >= edge * 0.85 ? .critical : .warning
    }
}
