import Model
import Testing

@testable import Plans

/// The downgrade from etcd 3.6 to 3.5 and the retry of a stopped change, as tables of situations.
struct DowngradePlanTests {
    /// The decision for members that should run 3.5.30, after the comparison and the backup.
    ///
    /// Each letter is a member: `n` runs 3.6, `e` also knows of the downgrade, `c` has also converted its data, `k` has
    /// converted data without a downgrade, and `o` runs 3.5. The first one leads.
    private static func decision(
        _ members: String, isNoted: Bool = true, _ change: (inout ClusterSituation) -> Void = { _ in }
    ) -> String {
        var situation = ClusterPlanTests.situation()
        (situation.spec.version, situation.installed.byHost["local"]) = ("3.5.30", ["3.5.30", "3.6.14"])
        var rollout = ClusterRolloutStatus()
        (rollout.generation, rollout.from, rollout.to, rollout.next) = (1, "3.6.14", "3.5.30", "3.5.30")
        (rollout.startTime, rollout.readMicroseconds, rollout.backup) = (situation.now, 1000, "before")
        (situation.status.rollout, situation.status.downgradingTo) = (rollout, isNoted ? "3.5" : nil)
        for (index, letter) in members.enumerated() {
            guard var sample = situation.health?.members[index].status.answer?.answer else { continue }
            sample.version = letter == "o" ? "3.5.30" : "3.6.14"
            sample.storageVersion = letter == "o" ? nil : "ck".contains(letter) ? "3.5.0" : "3.6.0"
            sample.downgradeTarget = "ec".contains(letter) ? "3.5.0" : nil
            situation.health?.members[index].status = .answered(Timed(sample, .zero))
            situation.status.members[index].settings?.version = sample.version
        }
        change(&situation)
        switch DowngradePlan(situation: situation).preceding(ClusterPlan(situation: situation).next()) {
        case .act(let action): return "\(action.type.rawValue) \(action.member)"
        case .configure(let name, let settings, _): return "\(name) gets \(settings.version)"
        case .wait(let reason, _), .stop(let reason, _): return reason
        case .rollout(let step): return "\(step)"
        case let other: return "\(other)"
        }
    }

    @Test("No member gets 3.5 before all have converted their data")
    func procedure() {
        #expect(Self.decision("nnn", isNoted: false) { $0.status.rollout?.backup = "" } == "backUp")
        #expect(Self.decision("nnn", isNoted: false) == "downgrade(\"3.5\")")
        #expect(Self.decision("nnn") == "EnableDowngrade ")
        #expect(Self.decision("enn") == "Converting")
        #expect(Self.decision("ecc") == "Converting")
        #expect(Self.decision("ccc") == "m-1 gets 3.5.30")
        #expect(Self.decision("coc") == "m-2 gets 3.5.30")
        // A member with 3.5 keeps the cluster there, as during an upgrade.
        #expect(Self.decision("koo", isNoted: false) == "m-0 gets 3.5.30")
        #expect(Self.decision("kkk") == "Converting", "after a cancellation the data returns to 3.6")
        #expect(Self.decision("ooo") == "CancelDowngrade ")
        #expect(Self.decision("ooo", isNoted: false) == "done")
    }

    @Test("The downgrade from 3.7 to 3.6 takes the same steps")
    func fromNewest() {
        func decision(_ members: String, wanted: String = "3.6.14") -> String {
            func next(_ version: String) -> String { version.hasPrefix("3.5") ? "3.6.14" : "3.7.1" }
            return Self.decision(members) { situation in
                (situation.spec.version, situation.status.downgradingTo) = (wanted, "3.6")
                situation.installed.byHost["local"] = ["3.5.30", "3.6.14", "3.7.1"]
                situation.status.rollout?.next = "3.6.14"
                for index in 0..<3 {
                    guard var sample = situation.health?.members[index].status.answer?.answer else { continue }
                    sample.storageVersion = next(sample.storageVersion ?? sample.version)
                    (sample.version, sample.downgradeTarget) = (next(sample.version), sample.downgradeTarget.map(next))
                    situation.health?.members[index].status = .answered(Timed(sample, .zero))
                    situation.status.members[index].settings?.version = sample.version
                }
            }
        }
        #expect(decision("nnn") == "EnableDowngrade ")
        #expect(decision("ecc") == "Converting")
        #expect(decision("ccc") == "m-1 gets 3.6.14")
        #expect(decision("coc") == "m-2 gets 3.6.14")
        #expect(decision("ooo") == "CancelDowngrade ")
        #expect(decision("ccc", wanted: "3.7.1") == "CancelDowngrade ")
        // The next downgrade cannot begin in the middle of this one.
        #expect(decision("coc", wanted: "3.5.30") == "CancelDowngrade ")
        let (oldest, mixed) = (EtcdVersion(3, 5, 30), [EtcdVersion(3, 7, 1), EtcdVersion(3, 6, 14)])
        let refusal = #expect(throws: ChangeRefusal.self) {
            try UpgradePath(from: mixed, to: oldest, installed: mixed + [oldest])
        }
        #expect(refusal?.reason == "DowngradeRefused")
    }

    @Test("A downgrade is cancelled before a member joins, and when the change stops or turns back")
    func cancellation() {
        #expect(Self.decision("coc") { $0.spec.version = "3.6.14" } == "CancelDowngrade ")
        #expect(Self.decision("ccc", isNoted: false) { $0.spec.version = "3.6.14" } == "CancelDowngrade ")
        #expect(Self.decision("ccc") { $0.status.rollout?.stopReason = "MemberEnded" } == "CancelDowngrade ")
        #expect(Self.decision("nnn", isNoted: false) { $0.status.rollout?.stopReason = "MemberEnded" } == "MemberEnded")
        func joining(_ situation: inout ClusterSituation) {
            situation.status.members[2] = situation.status.members[2].joining(for: .repair)
            situation.health?.members.removeLast()
        }
        #expect(Self.decision("coc", joining) == "CancelDowngrade ")
        #expect(Self.decision("kok", isNoted: false, joining) == "Join m-2")
        // The settings of a member were stored before a cancellation.
        func stored(_ situation: inout ClusterSituation) {
            situation.status.members[1].formerSettings = situation.status.members[1].settings
            situation.status.members[1].settings?.version = "3.5.30"
            situation.processes["m-1"]?.isOutdated = true
        }
        #expect(Self.decision("nnn", stored) == "EnableDowngrade ")
        let whileStarting = Self.decision("nnn") {
            stored(&$0)
            $0.status.members[2].joiningFor = .repair
            ClusterPlanTests.observe("m-2", in: &$0, serving: false, learner: true)
        }
        #expect(whileStarting == "Joining", "etcd would reject the new member")
    }

    @Test("A write that downgrades gets a warning, and so does a learner that cannot follow")
    func warnings() {
        var old = EtcdCluster()
        (old.status, old.spec.version) = (ClusterPlanTests.situation().status, "3.6.14")
        old.status.clusterID = "9"
        for index in 0..<3 { old.status.members[index].settings?.version = "3.6.14" }
        var (new, installed) = (old, HostVersions(byHost: ["local": ["3.5.30"]]))
        (new.spec.version, installed.ofLearners) = ("3.5.30", ["far": ["3.6.14"], "near": ["3.5.30"]])
        let warnings = UpgradeOutline(new, replacing: old, installed: installed)?.warnings ?? []
        let effects = WriteEffects.of(
            new.document, replacing: old.document, of: EtcdCluster.kind, EffectFacts(now: .now))
        #expect(effects.first?.sentence == "downgrades etcd from 3.6.14 to 3.5.30" && effects.first?.dangerous == true)
        #expect(warnings.filter { $0.contains("learner") } == ["the learner on machine \"far\" cannot get etcd 3.5.30"])
    }

    @Test("A retry makes a new backup unless a member has the version, and changes nothing that has not stopped")
    func retry() {
        func retried(upgraded: Bool = false, reason: String = "MemberEnded") -> String {
            var cluster = EtcdCluster()
            let situation = ClusterPlanTests.situation()
            (cluster.spec, cluster.status, cluster.metadata.generation) = (situation.spec, situation.status, 1)
            cluster.spec.version = "3.5.30"
            cluster.status.rollout = ClusterRolloutStatus(of: cluster, to: "3.5.30", at: situation.now)
            cluster.status.rollout?.backup = "before"
            cluster.status.rollout?.stopReason = reason
            if upgraded { cluster.status.members[1].settings?.version = "3.5.30" }
            cluster.metadata.annotations[EtcdCluster.retryKey] = "1"
            var step = ChangeStep.Result(cluster)
            let continues = RolloutProgress.retry(&step, at: situation.now)
            #expect(step.record.metadata.annotations.isEmpty && step.record.status.rollout?.stopReason == "")
            return "\(continues) \(step.record.status.rollout?.backup ?? "")"
        }
        #expect(retried() == "true ")
        #expect(retried(upgraded: true) == "true before")
        #expect(retried(reason: "") == "false before")
    }
}
