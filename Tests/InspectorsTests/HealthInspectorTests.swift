import Inspectors
import Model
import Testing

struct HealthInspectorTests {
    enum State {
        case serving, dead, silent, hungUp, alone, slow, refused, readRefused, noRead, ended
        /// A linearizable read timed out, although the member knows a leader.
        case late
        /// It serves, but it rejects a Status.
        case noStatus
        /// Another member answers at its URL.
        case elsewhere
    }

    static let thresholds = InspectionThresholds()

    @Test("A probe needs no judgement only if it differs from a healthy one in harmless figures")
    func nothingNew() throws {
        let inspector = HealthInspector(thresholds: Self.thresholds)
        let members = (1...3).map { Self.member($0, .serving) }
        let earlier = HealthObservation(takenAt: .now, members: members, quota: ByteCount(10_000))
        func isQuiet(_ member: MemberHealth) -> Bool {
            var later = earlier
            later.takenAt = earlier.takenAt + .seconds(10)
            later.members[2] = member
            guard inspector.findsNothingNew(in: later, after: earlier) else { return false }
            #expect(inspector.inspect(later).findings.isEmpty)
            return true
        }
        let changes: [(Bool, (inout StatusSample) -> Void)] = [
            (true, { _ in }), (true, { $0.revision += 1 }), (true, { $0.raftIndex += 9 }), (true, { $0.dbSize = 7999 }),
            (false, { $0.dbSize = 8000 }), (false, { $0.revision -= 1 }), (false, { $0.raftTerm += 1 }),
            (false, { $0.leader = 2 }), (false, { $0.version = "3.5.30" }), (false, { $0.errors = ["trouble"] }),
            (false, { $0.clusterID = 8 }), (false, { $0.alarms = [RaisedAlarm(kind: .noSpace, memberID: 3)] }),
        ]
        for (expected, change) in changes {
            var member = members[2]
            var sample = try #require(member.status.answer?.answer)
            change(&sample)
            member.status = .answered(Timed(sample, .milliseconds(7)))
            #expect(isQuiet(member) == expected, "\(sample)")
        }
        for state in [State.dead, .silent, .alone, .slow, .refused, .noRead, .late, .noStatus, .elsewhere] {
            #expect(!isQuiet(Self.member(3, state)), "\(state)")
        }
    }

    static func member(
        _ index: Int, _ state: State, cluster: ClusterID = 7, learner: Bool = false, size: Int64 = 1000,
        alarms: [RaisedAlarm] = []
    )
        -> MemberHealth
    {
        var member = MemberHealth(
            name: "m\(index)", id: MemberID(UInt64(index)), endpoint: "http://127.0.0.1:\(index)", isLearner: learner)
        if state == .dead {
            member.connection = .failed(EvidenceFailure(.unreachable, "connection refused"))
            return member
        }
        member.connection = .answered(.milliseconds(1))
        if state == .silent {
            member.status = .failed(EvidenceFailure(.timeout, "no answer within 5s"))
            return member
        }
        if state == .hungUp {
            member.status = .failed(EvidenceFailure(.other, "the server closed the connection"))
            return member
        }
        if state == .elsewhere {
            member.connection = .notAsked
            member.status = .failed(EvidenceFailure(.otherMember, "another member, 1, answers at this URL"))
            return member
        }
        if state == .noStatus {
            member.status = .failed(EvidenceFailure(.refused, "permission denied"))
            member.linearizableRead = .answered(.milliseconds(2))
            return member
        }
        if state == .refused {
            member.status = .failed(EvidenceFailure(.refused, "the password is wrong"))
            return member
        }
        member.status = .answered(
            Timed(
                StatusSample(
                    clusterID: cluster, memberID: MemberID(UInt64(index)), version: "3.4.23", leader: 1, raftTerm: 2,
                    raftIndex: 10,
                    raftAppliedIndex: 10, revision: 5, dbSize: size, dbSizeInUse: size, isLearner: learner,
                    alarms: alarms),
                .milliseconds(1)))
        if state == .readRefused {
            member.linearizableRead = .failed(EvidenceFailure(.refused, "user name is empty"))
            member.serializableRead = member.linearizableRead
            return member
        }
        if state == .ended {
            member.serializableRead = .failed(EvidenceFailure(.unreachable, "no connection"))
            return member
        }
        if state == .noRead {
            member.serializableRead = .failed(EvidenceFailure(.other, "input/output error"))
            return member
        }
        member.serializableRead = .answered(.milliseconds(1))
        if learner { return member }
        member.linearizableRead =
            switch state {
            case .alone: .failed(EvidenceFailure(.noLeader, "no leader"))
            case .late: .failed(EvidenceFailure(.timeout, "no answer within 1.6s"))
            case .slow: .answered(.seconds(2))
            default: .answered(.milliseconds(2))
            }
        return member
    }

    static func judge(_ states: [State]) -> Judgement {
        judge(states.enumerated().map { member($0.offset + 1, $0.element) })
    }

    static func judge(_ members: [MemberHealth], quota: ByteCount? = nil) -> Judgement {
        HealthInspector(thresholds: thresholds).inspect(
            HealthObservation(takenAt: Timestamp(secondsSinceEpoch: 0), members: members, quota: quota))
    }

    @Test(
        "The verdict follows from the requests that each member answered",
        arguments: [
            ([.serving], .healthy, []),
            ([.serving, .serving, .serving], .healthy, []),
            ([.serving, .serving, .dead], .degraded, ["MemberUnreachable", "QuorumAtRisk"]),
            ([.serving, .serving, .serving, .serving, .dead], .degraded, ["MemberUnreachable"]),
            ([.serving, .serving, .alone], .degraded, ["MemberWithoutQuorum", "QuorumAtRisk"]),
            ([.serving, .serving, .silent], .degraded, ["MemberSilent", "QuorumAtRisk"]),
            ([.serving, .serving, .noRead], .degraded, ["MemberReadFails", "QuorumAtRisk"]),
            ([.serving, .serving, .ended], .degraded, ["MemberUnreachable", "QuorumAtRisk"]),
            ([.serving, .slow, .serving], .degraded, ["SlowProbe"]),
            ([.serving, .serving, .late], .degraded, ["MemberWithoutQuorum"]),
            ([.serving, .late, .dead], .degraded, ["MemberUnreachable", "MemberWithoutQuorum", "QuorumAtRisk"]),
            ([.noStatus], .degraded, ["AccessRefused"]),
            // Nothing is known about a member whose URL leads to another one.
            ([.serving, .serving, .elsewhere], .degraded, ["NotObserved"]),
            (
                [.noStatus, .noStatus, .dead], .degraded,
                ["AccessRefused", "AccessRefused", "MemberUnreachable", "QuorumAtRisk"]
            ),
            (
                [.alone, .dead, .dead], .quorumLost,
                ["MemberUnreachable", "MemberUnreachable", "MemberWithoutQuorum", "QuorumLost"]
            ),
            (
                [.alone, .alone, .alone], .quorumLost,
                ["MemberWithoutQuorum", "MemberWithoutQuorum", "MemberWithoutQuorum", "QuorumLost"]
            ),
            (
                [.dead, .dead, .dead], .unknown,
                ["ClusterUnreachable"]
            ),
            ([.refused], .unknown, ["AccessRefused"]),
            ([.refused, .refused, .refused], .unknown, ["AccessRefused"]),
            ([.readRefused], .unknown, ["AccessRefused"]),
            ([.refused, .readRefused], .unknown, ["AccessRefused", "AccessRefused"]),
            ([.readRefused, .dead], .unknown, ["AccessRefused", "ClusterUnreachable", "MemberUnreachable"]),
            ([.hungUp], .unknown, ["ClusterUnreachable", "MemberSilent"]),
            ([.dead], .unknown, ["ClusterUnreachable"]),
        ] as [([State], Verdict, [String])])
    func verdicts(states: [State], verdict: Verdict, codes: [String]) {
        let judgement = Self.judge(states)
        #expect(judgement.verdict == verdict)
        #expect(judgement.findings.map(\.code.rawValue).sorted() == codes.sorted())
        #expect(judgement.evidence.count == states.count)
        #expect(judgement.findings.allSatisfy { !$0.remedy.isEmpty && !$0.message.isEmpty })
    }

    @Test("If a member closes the connection, the remedy names URL and certificates, not the disk")
    func hungUp() throws {
        let silent = try #require(
            Self.judge([.serving, .serving, .silent]).findings.first { $0.code == "MemberSilent" })
        #expect(silent.message.contains("does not answer") && silent.remedy.contains("disk"))
        #expect(silent.remedy.contains("If etcd cannot join the others, run `lodestone recover"))
        let hungUp = try #require(Self.judge([.hungUp]).findings.first { $0.code == "MemberSilent" })
        #expect(hungUp.message.contains("requests fail: the server closed the connection"))
        #expect(hungUp.remedy.contains("certificates") && !hungUp.remedy.contains("disk"))
    }

    @Test(
        "After a recovery, a node is not awaited if another one has taken its place", arguments: [2, 3],
        [("abc", nil), ("abcd", 3), ("ac", 3)] as [(String, Int?)])
    func replacedNode(members: Int, record: (hosts: String, formerSize: Int?)) {
        var cluster = EtcdCluster()
        (cluster.spec.provider, cluster.formerClusterIDs) = (.imported, ["8"])
        (cluster.spec.endpoints, cluster.formerSize) = (record.hosts.map { "http://\($0):1" }, record.formerSize)
        var seen = HealthObservation(
            takenAt: Timestamp(secondsSinceEpoch: 0), members: (1...members).map { Self.member($0, .serving) })
        seen.unusedEndpoints = ["http://c:1"]
        let findings = HealthInspector(thresholds: Self.thresholds, cluster: cluster).inspect(seen).findings
        #expect(findings.first { $0.code == .endpointsOutdated }?.remedy.contains("recover") == (members == 2))
    }

    @Test("Without evidence the verdict is unknown, never healthy")
    func nothing() {
        #expect(Self.judge([MemberHealth]()).verdict == .unknown)
        let unasked = MemberHealth(name: "m1", id: 1, endpoint: "http://127.0.0.1:1", isLearner: false)
        #expect(Self.judge([unasked]).verdict == .unknown)
    }

    @Test("The controller's own restart of a member is no problem while it is short, and if the others serve")
    func plannedRestart() {
        var cluster = EtcdCluster()
        var action = ClusterAction()
        (action.type, action.cause, action.member) = (.restart, .version, "m3")
        action.startTime = Timestamp(secondsSinceEpoch: 1000)
        cluster.status.action = action
        func judge(_ states: [State], after seconds: Int64) -> Judgement {
            let members = states.enumerated().map { Self.member($0.offset + 1, $0.element) }
            return HealthInspector(thresholds: Self.thresholds, cluster: cluster).inspect(
                HealthObservation(takenAt: Timestamp(secondsSinceEpoch: 1000 + seconds), members: members))
        }
        let short = judge([.serving, .serving, .dead], after: 20)
        #expect(short.findings.map(\.severity) == [.info] && short.findings.map(\.code) == [.memberUnreachable])
        #expect(short.verdict == .degraded && short.message == "the controller is restarting m3 as planned")
        let codes = { (judgement: Judgement) in Set(judgement.findings.filter { $0.severity > .info }.map(\.code)) }
        #expect(codes(judge([.serving, .serving, .dead], after: 200)) == [.memberUnreachable, .quorumAtRisk])
        #expect(codes(judge([.serving, .dead, .serving], after: 20)) == [.memberUnreachable, .quorumAtRisk])
        #expect(codes(judge([.alone, .dead, .dead], after: 20)).contains(.quorumLost))
        cluster.status.action?.cause = .repair
        #expect(codes(judge([.serving, .serving, .dead], after: 20)) == [.memberUnreachable, .quorumAtRisk])
    }

    @Test("A learner needs no linearizable read and does not count for quorum")
    func learner() {
        let members = [Self.member(1, .serving), Self.member(2, .serving, learner: true)]
        #expect(Self.judge(members).verdict == .healthy)
        let dead = [Self.member(1, .serving), Self.member(2, .dead, learner: true)]
        #expect(Self.judge(dead).findings.map(\.code.rawValue) == ["MemberUnreachable"])
    }

    @Test("Members of two clusters are a critical finding")
    func twoClusters() {
        let judgement = Self.judge([Self.member(1, .serving), Self.member(2, .serving, cluster: 8)])
        // The record's own cluster ID is unknown, so the verdict is too.
        #expect(judgement.verdict == .unknown)
        #expect(judgement.findings.first?.code == "DifferentClusters")
        #expect(judgement.findings.first?.severity == .critical)
    }

    @Test("An alarm is one finding although every member reports it; so is a database close to its quota")
    func alarms() {
        let alarm = RaisedAlarm(kind: .noSpace, memberID: 1)
        let members = [
            Self.member(1, .serving, size: 900, alarms: [alarm]), Self.member(2, .serving, size: 1, alarms: [alarm]),
        ]
        let judgement = Self.judge(members, quota: ByteCount(1000))
        #expect(judgement.findings.map(\.code.rawValue) == ["AlarmNoSpace", "QuotaNearlyUsed"])
        #expect(judgement.verdict == .degraded)
    }

    @Test(
        "A database that has nearly reached its quota is critical, and stays so until it is clearly smaller",
        arguments: [
            (790, nil, nil), (940, nil, .warning), (960, nil, .critical), (940, .warning, .warning),
            (940, .critical, .critical), (840, .critical, .warning),
        ] as [(Int64, Severity?, Severity?)])
    func fullDatabase(size: Int64, earlier: Severity?, severity: Severity?) {
        let known = earlier.map { [Finding(.quotaNearlyUsed, $0, members: ["m1"], "it is full", remedy: "")] } ?? []
        let judgement = HealthInspector(thresholds: Self.thresholds, earlier: known).inspect(
            HealthObservation(
                takenAt: Timestamp(secondsSinceEpoch: 0), members: [Self.member(1, .serving, size: size)],
                quota: ByteCount(1000)))
        #expect(judgement.findings.first { $0.code == .quotaNearlyUsed }?.severity == severity)
    }

    @Test(
        "The alarm CORRUPT is critical and accuses no member, because etcd may name a healthy one",
        arguments: [([0], "does not know"), ([3], "names m3"), ([2, 3], "names m2 and m3")] as [([MemberID], String)])
    func corrupt(members: [MemberID], part: String) throws {
        let alarms = members.map { RaisedAlarm(kind: .corrupt, memberID: $0) }
        let judgement = Self.judge((1...3).map { Self.member($0, .serving, alarms: alarms) })
        #expect(judgement.findings.map(\.code) == [.alarmCorrupt])
        let finding = try #require(judgement.findings.first)
        #expect(finding.severity == .critical && finding.members == [] && finding.message.contains(part))
        #expect(finding.remedy.contains("Do not remove a member") && !finding.remedy.contains("replace"))
        // The named member differs from the leader, which is m1.
        #expect(finding.remedy.contains("http://127.0.0.1:1 "))
        #expect(members != [3] || finding.remedy.contains("http://127.0.0.1:3 "))
    }

    @Test(
        "One missing member of three is a warning, as while its machine restarts; two of five are critical",
        arguments: [
            ([.serving, .serving, .dead], .warning), ([.serving, .serving, .serving, .dead, .dead], .critical),
        ] as [([State], Severity)])
    func quorumAtRisk(states: [State], severity: Severity) {
        #expect(Self.judge(states).findings.first { $0.code == .quorumAtRisk }?.severity == severity)
    }

    @Test("A member that was removed from the cluster is reported and does not count for quorum")
    func removedMember() {
        var observation = HealthObservation(
            takenAt: Timestamp(secondsSinceEpoch: 0), members: [Self.member(1, .serving), Self.member(2, .serving)])
        observation.removedMembers = ["m3"]
        let judgement = HealthInspector(thresholds: Self.thresholds).inspect(observation)
        #expect(judgement.findings.map(\.code) == [.memberRemoved])
        #expect(judgement.findings.first?.members == ["m3"])
        #expect(judgement.verdict == .degraded)
    }

    @Test("The freeze of a migration and a real alarm are separate findings")
    func freeze() {
        let freeze = RaisedAlarm(kind: .corrupt, memberID: RaisedAlarm.freezeTag(of: "a"))
        let frozen = Self.judge([Self.member(1, .serving, alarms: [freeze])])
        #expect(frozen.findings.map(\.code) == [.frozenByMigration])
        let genuine = RaisedAlarm(kind: .corrupt, memberID: 1)
        let both = Self.judge([Self.member(1, .serving, alarms: [freeze, genuine])])
        #expect(both.findings.map(\.code) == [.alarmCorrupt, .frozenByMigration])
    }

    @Test(
        "A freeze without a record is a critical finding with its remedy, if the records are known",
        arguments: [
            (nil, FindingCode.frozenByMigration), (["a"], .frozenByMigration), (["b"], .freezeUnaccounted),
            ([], .freezeUnaccounted),
        ] as [([String]?, FindingCode)])
    func freezeWithoutRecord(records: [String]?, code: FindingCode) {
        let freeze = RaisedAlarm(kind: .corrupt, memberID: RaisedAlarm.freezeTag(of: "a"))
        var observation = HealthObservation(
            takenAt: Timestamp(secondsSinceEpoch: 0), members: [Self.member(1, .serving, alarms: [freeze])])
        #expect(observation.freezes == [freeze.memberID])
        observation.knownFreezes = records.map { Set($0.map(RaisedAlarm.freezeTag)) }
        let findings = HealthInspector(thresholds: Self.thresholds).inspect(observation).findings
        #expect(findings.map(\.code) == [code])
        if code == .freezeUnaccounted {
            #expect(findings[0].remedy.contains("etcdctl --endpoints=http://127.0.0.1:1 alarm disarm"))
        }
    }

    @Test("The worst finding comes first")
    func order() {
        let findings = Self.judge([.slow, .serving, .serving, .dead, .dead]).findings
        #expect(findings.first?.severity == .critical)
        #expect(findings.map(\.severity) == findings.map(\.severity).sorted(by: >))
    }

    @Test("If all members belong to another cluster than the record's, that is a critical finding")
    func replacedCluster() {
        var observation = HealthObservation(
            takenAt: Timestamp(secondsSinceEpoch: 0), members: (1...3).map { Self.member($0, .serving, cluster: 0xb) },
            expectedClusterID: 0xa)
        let judgement = HealthInspector(thresholds: Self.thresholds).inspect(observation)
        #expect(judgement.verdict == .degraded)
        #expect(judgement.findings.map(\.code) == [.clusterReplaced])
        #expect(judgement.findings.first?.severity == .critical)
        observation.expectedClusterID = 0xb
        #expect(HealthInspector(thresholds: Self.thresholds).inspect(observation).verdict == .healthy)
    }

    @Test("Reads that time out are a loss of quorum only if the members know no leader")
    func slowReads() {
        var members = (1...3).map { Self.member($0, .alone) }
        for index in members.indices {
            members[index].linearizableRead = .failed(EvidenceFailure(.timeout, "no answer within 1s"))
        }
        let judgement = Self.judge(members)
        #expect(judgement.verdict == .unknown)
        #expect(judgement.findings.contains { $0.code == .readsTimeOut && $0.severity == .critical })
        #expect(!judgement.findings.contains { $0.code == .quorumLost })
        // One answer of three does not show whether the others know a leader.
        #expect(Self.judge([members[0], Self.member(2, .dead), Self.member(3, .dead)]).verdict == .quorumLost)
    }
}
