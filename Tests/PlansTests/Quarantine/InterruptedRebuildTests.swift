import Model
import Testing

@testable import Plans

struct InterruptedRebuildTests {
    private func cluster(in phase: RestorePhase) -> EtcdCluster {
        var cluster: EtcdCluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "m")
        cluster.status.incarnation = "new"
        for number in 0..<2 {
            let member: MemberStatus = MemberStatus(
                number, of: cluster, on: "", at: "127.0.0.1", ports: [10 + number, 20 + number])
            cluster.status.members.append(member)
        }
        cluster.status.restore = ClusterRestoreStatus()
        cluster.status.restore?.phase = phase
        return cluster
    }

    private func recovering(in phase: RestorePhase, fromBackup: Bool = false) -> EtcdCluster {
        var cluster: EtcdCluster = self.cluster(in: phase)
        var choice: RecoveryChoice = RecoveryChoice()
        choice.isBackup = fromBackup
        var recovery: ClusterRecoveryStatus = ClusterRecoveryStatus()
        (recovery.phase, recovery.startTime, recovery.choices) = (.recovering, Timestamp.now, [choice])
        var history: ClusterHistoryStatus = ClusterHistoryStatus()
        (history.clusterID, history.highestRevision) = ("a1", 70)
        (cluster.status.recovery, cluster.status.history) = (recovery, history)
        return cluster
    }

    private func undeleted(_ former: EtcdCluster) -> EtcdCluster {
        var facts: CreationFacts = CreationFacts()
        (facts.done, facts.former) = ([.requireReach], former)
        return CreationStep.takeOver(EtcdCluster(), facts, now: .now).record
    }

    @Test(
        "A cluster returns as it was before its recovery, and no member starts empty",
        arguments: [RestorePhase.pending, .fetching, .restoring, .starting, .proving, .failed])
    func recovery(phase: RestorePhase) throws {
        let kept: EtcdCluster = try #require(
            InterruptedRebuild.beforeRecovery(recovering(in: phase), incarnation: "old"))
        #expect(InterruptedRebuild.refusal(of: kept, holders: ["m-0"]) == nil)
        let back: EtcdCluster = undeleted(kept)
        #expect(back.status.incarnation == "old" && back.status.clusterID == "a1")
        #expect(back.status.recovery == nil)
        #expect(back.history?.highestRevision == 70)
        let needs: [Bool] = back.status.members.map { MemberLaunch(of: $0, in: back).mustHoldData }
        #expect(needs == [true, true])
    }

    @Test(
        "A backup that all members have is kept, and copies are never taken for former data",
        arguments: [(RestorePhase.restoring, "old", true), (.starting, "old", false), (.restoring, "new", false)])
    func backup(phase: RestorePhase, incarnation: String, goesBack: Bool) {
        let kept: EtcdCluster? = InterruptedRebuild.beforeRecovery(
            recovering(in: phase, fromBackup: true), incarnation: incarnation)
        #expect((kept != nil) == goesBack)
    }

    @Test(
        "Without former data, a recovery returns only with verified data on all members",
        arguments: [(RestorePhase.restoring, 1, true), (.starting, 2, false), (.failed, 2, true)])
    func withoutFormerData(phase: RestorePhase, holders: Int, isRefused: Bool) {
        let names: Set<String> = Set(["m-0", "m-1"].prefix(holders))
        #expect((InterruptedRebuild.refusal(of: recovering(in: phase), holders: names) != nil) == isRefused)
    }

    @Test(
        "A destination returns only if no member can start empty",
        arguments: [
            (RestorePhase.fetching, 0, true), (.restoring, 1, true), (.starting, 2, false), (.following, 1, false),
        ])
    func destination(phase: RestorePhase, holders: Int, isRefused: Bool) {
        var former: EtcdCluster = cluster(in: phase)
        former.spec.restore = ClusterRestore()
        former.spec.restore?.migrationRef = LocalReference(name: "move")
        former.status.restore?.authEnabled = true
        if phase == .following { former.status.clusterID = "a1" }
        let names: Set<String> = Set(["m-0", "m-1"].prefix(holders))
        #expect((InterruptedRebuild.refusal(of: former, holders: names) != nil) == isRefused)
        #expect(InterruptedRebuild.isBetweenCopies(former) == isRefused)
        #expect(undeleted(former).status.restore?.authEnabled == true)
    }

    @Test("What is kept for an undeletion ends with the data")
    func keptUsers() {
        var heir: EtcdCluster = EtcdCluster()
        heir.metadata.annotations[EtcdCluster.undeletionKey] = "uid"
        let cases: [(days: Int, stored: Set<String>?, clusters: [EtcdCluster], ends: Bool)] = [
            (6, [], [], false), (8, ["other"], [], true), (99, ["uid"], [], false), (8, nil, [], false),
            (39, nil, [], true), (99, [], [heir], false),
        ]
        for one in cases {
            let ends: Bool = QuarantineRule.isOver(
                for: "uid", after: .seconds(one.days * 86400), limit: .seconds(7 * 86400), stored: one.stored,
                clusters: one.clusters)
            #expect(ends == one.ends, "after \(one.days) days")
        }
    }
}
