import Inspectors
import Model
import Testing

/// Remedies name the cluster's record and members.
struct RemedyTests {
    private static func cluster(_ provider: Provider) -> EtcdCluster {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders", namespace: "shop")
        cluster.spec.provider = provider
        return cluster
    }

    private static func remedy(_ cluster: EtcdCluster?, of code: FindingCode) -> String? {
        let observation = HealthObservation(
            takenAt: .now,
            members: [
                HealthInspectorTests.member(1, .serving), HealthInspectorTests.member(2, .serving),
                HealthInspectorTests.member(3, .noRead),
            ])
        let inspector = HealthInspector(thresholds: HealthInspectorTests.thresholds, cluster: cluster)
        return inspector.inspect(observation).findings.first { $0.code == code }?.remedy
    }

    @Test(
        "A record that has never answered is sent to its endpoints, and a known cluster is not",
        arguments: [HealthInspectorTests.State.dead, .silent, .hungUp, .refused], ["", "7"])
    func firstContact(state: HealthInspectorTests.State, clusterID: String) {
        var cluster = Self.cluster(.imported)
        cluster.status.clusterID = clusterID
        var member = HealthInspectorTests.member(1, state)
        (member.id, member.endpoint) = (nil, "https://127.0.0.1:2397")
        let findings = HealthInspector(thresholds: HealthInspectorTests.thresholds, cluster: cluster)
            .inspect(HealthObservation(takenAt: .now, members: [member])).findings
        #expect(!findings.isEmpty)
        for remedy in findings.map(\.remedy) {
            #expect(remedy.contains("spec.endpoints") == clusterID.isEmpty, "\(remedy)")
            #expect(!clusterID.isEmpty || remedy.contains("port") && remedy.contains("scheme"))
            #expect(!clusterID.isEmpty || !remedy.contains("recover"))
        }
    }

    @Test("The commands in the remedies of a check have its user")
    func login() throws {
        var inspector = HealthInspector(thresholds: HealthInspectorTests.thresholds)
        inspector.login = CommandLogin(user: "admin", passwordFile: "my password")
        var members = [.serving, .serving, .noRead].enumerated().map { HealthInspectorTests.member($0 + 1, $1) }
        members[2].peerURLs = ["http://127.0.0.1:2380"]
        let findings = inspector.inspect(HealthObservation(takenAt: .now, members: members)).findings
        let commands = try #require(findings.first { $0.code == .memberReadFails }).remedySteps.commands.map(\.line)
        #expect(commands.count == 3 && commands[0].contains("--user admin --password-file 'my password' backup.db"))
        #expect(commands.dropFirst().allSatisfy { $0.contains(" --user=admin member ") })
    }

    @Test(
        "Only an error of the read calls for a replacement, and only while the other members serve",
        arguments: [EvidenceFailure.Class.timeout, .noLeader, .other], [HealthInspectorTests.State.serving, .late])
    func replacement(failure: EvidenceFailure.Class, others: HealthInspectorTests.State) throws {
        var members = [others, others, .noRead].enumerated().map { HealthInspectorTests.member($0 + 1, $1) }
        members[2].serializableRead = .failed(EvidenceFailure(failure, "it failed"))
        let findings = HealthInspector(thresholds: HealthInspectorTests.thresholds, cluster: Self.cluster(.imported))
            .inspect(HealthObservation(takenAt: .now, members: members)).findings
        let finding = try #require(findings.first { $0.code == .memberReadFails })
        #expect(finding.remedy.contains("If the database is damaged") == (failure == .other && others == .serving))
    }

    @Test("The controller replaces a damaged member of a Local cluster, unless spec.repair is Manual")
    func local() throws {
        var cluster = Self.cluster(.local)
        let remedy = try #require(Self.remedy(cluster, of: .memberReadFails))
        #expect(remedy.contains("`lodestone logs orders m3 -n shop`"))
        #expect(remedy.contains("The controller replaces m3"))
        cluster.spec.repair = .manual
        let manual = try #require(Self.remedy(cluster, of: .memberReadFails))
        #expect(manual.contains("`lodestone edit ec orders -n shop`") && manual.contains("spec.repair"))
        let quorum = try #require(Self.remedy(cluster, of: .quorumAtRisk))
        #expect(quorum.contains("`lodestone describe ec orders -n shop`"))
    }

    @Test("A damaged member of an imported cluster is replaced")
    func imported() throws {
        let remedy = try #require(Self.remedy(Self.cluster(.imported), of: .memberReadFails))
        #expect(remedy.contains("`lodestone backup orders -n shop`") && remedy.contains("replace m3"))
    }

    @Test("Without a record the remedies name the members' URLs")
    func withoutRecord() throws {
        let remedy = try #require(Self.remedy(nil, of: .memberReadFails))
        #expect(remedy.contains("`lodestone snapshot save --endpoints http://127.0.0.1:1 backup.db`"))
    }

    @Test("etcdctl waits for a compaction and a defragmentation of each member")
    func patience() throws {
        let alarm = RaisedAlarm(kind: .noSpace, memberID: 1)
        let judgement = HealthInspectorTests.judge([HealthInspectorTests.member(1, .serving, alarms: [alarm])])
        let remedy = try #require(judgement.findings.first?.remedy)
        #expect(remedy.contains(" compaction 5 --physical --command-timeout=10m`"))
        #expect(remedy.contains(" defrag --command-timeout=10m`"))
    }

    @Test("A member that was added and never started has no URL to test; its remedy starts or removes it")
    func neverStarted() throws {
        var ghost = HealthInspectorTests.member(3, .dead)
        (ghost.name, ghost.id, ghost.endpoint) = ("founder", MemberID(0xf7b3), "")
        let observation = HealthObservation(
            takenAt: .now,
            members: [HealthInspectorTests.member(1, .serving), HealthInspectorTests.member(2, .serving), ghost])
        let findings = HealthInspector(thresholds: HealthInspectorTests.thresholds).inspect(observation).findings
        for code in [FindingCode.memberUnreachable, .quorumAtRisk] {
            let finding = try #require(findings.first { $0.code == code })
            #expect(!finding.message.contains(" at  "))
            #expect(
                finding.remedy.hasSuffix(
                    "`etcdctl --endpoints=http://127.0.0.1:1,http://127.0.0.1:2 member remove f7b3`."))
        }
    }
}
