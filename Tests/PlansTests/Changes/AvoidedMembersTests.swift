import Model
import Testing

@testable import Plans

/// What follows for backups and migrations from the verdict on the members.
struct AvoidedMembersTests {
    private let now = Timestamp(secondsSinceEpoch: 1_800_000_000)

    /// The members a, b and so on: "=" agrees, "x" is outvoted, and a digit is a group.
    private func inspection(_ standings: String) -> EtcdInspection {
        var inspection = EtcdInspection()
        inspection.spec.type = .consistency
        inspection.status.evidence = zip("abcde", standings).map { name, standing in
            MemberEvidence(
                member: "\(name)", id: MemberID(text: "\(name)"), endpoint: "",
                verdict: standing == "=" ? .consistent : .diverged,
                figures: standing.isNumber ? ["group": "\(standing)"] : [:], message: "")
        }
        return inspection
    }

    @Test(
        "A member stays listed for an hour after its doubt has ended (.), and is cleared (+) if the other group was wrong",
        arguments: [
            (["==x"], "c"), (["xx="], ""), (["=x"], ""), (["212"], "ac"), (["12", "x=="], "ab+"),
            (["21", "="], "a+b."), (["12", "="], "b."),
            (["==x", "==="], "c."), (["==x", "==", "=="], "c."), (["==x", "==", "==", "=="], ""),
        ])
    func list(runs: [String], expected: String) {
        var cluster = EtcdCluster()
        for (number, run) in runs.enumerated() {
            _ = AvoidedMembers.update(
                &cluster, by: MemberVerdict(of: [inspection(run)]),
                HealthObservation(takenAt: now + .seconds(2000 * number), members: []))
        }
        let shown = cluster.status.doubtedMembers.map { "\($0.id)\($0.isCleared ? "+" : $0.endTime == nil ? "" : ".")" }
        #expect(shown.joined() == expected)
    }

    @Test(
        "A gateway gets no outvoted member until it agrees again, and all members without a majority",
        arguments: [(["==x"], "ab"), (["==x", "==="], "abc"), (["122"], "abc")])
    func gateways(runs: [String], expected: String) {
        var cluster = EtcdCluster()
        cluster.spec.provider = .imported
        cluster.status.members = ["a", "b", "c"].map { id in
            var member = MemberStatus()
            (member.name, member.id, member.endpoint) = (id, id, "http://\(id)")
            return member
        }
        for run in runs {
            let verdict = MemberVerdict(of: [inspection(run)])
            _ = AvoidedMembers.update(&cluster, by: verdict, HealthObservation(takenAt: now, members: []))
        }
        #expect(cluster.routedMembers.map(\.id).joined() == expected)
    }

    @Test("A recovery offers an outvoted member last, however far ahead it is")
    func recovery() {
        var evidence = RecoveryEvidence()
        evidence.survivors = [("a", 90), ("b", 50)].map { (name: String, revision: Int64) in
            let data = SurvivingData(term: 2, index: UInt64(revision), revision: revision, keys: 1, hashKV: 7)
            return RecoveryEvidence.Survivor(name: name, data: data)
        }
        evidence.outvoted = ["a"]
        #expect(evidence.choices.map(\.name) == ["b", "a"] && evidence.newestRevision == 50)
    }

    @Test("Each group gets one backup, from a member that serves")
    func groups() {
        var cluster = EtcdCluster()
        cluster.spec.backup = BackupPolicy()
        cluster.status.members = ["b", "c", "d"].map { id in
            var member = MemberStatus()
            (member.id, member.phase) = (id, .running)
            return member
        }
        let verdict = MemberVerdict(of: [inspection("1122")])
        var due = GroupBackups.due(of: cluster, by: verdict, besides: [], at: now)
        #expect(due.map { $0.metadata.annotations[EtcdBackup.memberAnnotation] } == ["b", "c"])
        for index in due.indices { due[index].metadata.creationTimestamp = now }
        due[0].status.phase = .failed
        #expect(
            [1, 600].map { GroupBackups.due(of: cluster, by: verdict, besides: due, at: now + .seconds($0)).count }
                == [0, 1])
    }

    @Test("A copy is refilled once for an outvoted member; without a majority it only waits, and a failover never does")
    func migration() {
        var (step, facts, member) = (
            Step<EtcdMigration, MigrationEffect>(EtcdMigration()), MigrationFacts(), DoubtedMember()
        )
        (step.record.status.phase, member.id, member.isOutvoted) = (.ready, "c", false)
        func decision() -> String {
            facts.doubtedMembers = [member]
            let doubt = SourceDoubt(of: step.record, facts)
            let decision = doubt.overruling(.freeze) ?? .freeze
            doubt.note(decision, in: &step)
            return String("\(decision)".prefix { $0 != "(" })
        }
        #expect(decision() == "wait")
        member.isOutvoted = true
        #expect([decision(), decision()] == ["refill", "freeze"])
        (member.id, step.record.spec.goal) = ("d", .failedOver)
        #expect(decision() == "freeze" && step.events.isEmpty)
        (step.record.status.phase, step.record.status.completionTime) = (.completed, now)
        _ = [decision(), decision()]
        #expect(step.events.map(\.reason) == ["SourceDiffered"])
    }

    @Test("The map shows what is withdrawn and not filled again, and no revision that only the wrong member had")
    func map() {
        var contents = StorageContents()
        contents.backups = [10, 40].map { StorageContents.Backup("b\($0)", revision: $0, started: now, finished: now) }
        contents.segments = [.init(after: 10, through: 20), .init(after: 35, through: 50)]
        let listed = [
            RestoreGap(.withdrawn, "", after: 20, through: 90),
            RestoreGap(.withdrawn, "", ofBackup: "wrong", revision: 80),
        ]
        contents.faults = WithdrawnParts(listed, beside: contents).faults
        let (spans, gaps) = RestoreMap(contents).parts
        #expect(spans.map { [$0.firstRevision, $0.lastRevision] } == [[10, 20], [40, 50]])
        #expect(gaps.map(\.cause) == [.withdrawn])
    }
}
