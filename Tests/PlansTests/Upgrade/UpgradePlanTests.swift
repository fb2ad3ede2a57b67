import Model
import Testing

@testable import Plans

/// What happens before, during and after the change of the etcd version, as a table of situations.
struct UpgradePlanTests {
    private typealias Plan = ClusterPlanTests

    /// A healthy cluster of three members, the first of which leads, that runs 3.4.23 and should run 3.5.30.
    private static func decision(
        upgraded: Int = 0, _ change: (inout ClusterSituation) -> Void = { _ in }
    ) -> ClusterPlan.Decision {
        var situation = Plan.situation()
        situation.spec.version = "3.5.30"
        var rollout = ClusterRolloutStatus()
        (rollout.generation, rollout.from, rollout.to, rollout.next) = (1, "3.4.23", "3.5.30", "3.5.30")
        rollout.startTime = situation.now - .seconds(600)
        (rollout.readMicroseconds, rollout.backup) = (1000, "before")
        situation.status.rollout = rollout
        // The members 1 and 2 come first, the leader last.
        for index in [1, 2, 0].prefix(upgraded) {
            situation.status.members[index].settings?.version = "3.5.30"
            situation.status.members[index].version = "3.5.30"
        }
        for index in [1, 2, 0].dropFirst(upgraded) { situation.status.members[index].version = "3.4.23" }
        change(&situation)
        return ClusterPlan(situation: situation).next()
    }

    private static func check(
        _ verdict: Verdict = .consistent, ago: Duration = .seconds(1), reads: Int64 = 1000
    ) -> (inout ClusterSituation) -> Void {
        {
            $0.upgrade.check = RolloutCheck(
                time: $0.now - ago, verdict: verdict, message: "the reason",
                reads: ["m-0": reads, "m-1": reads, "m-2": reads])
        }
    }

    private static func backup(_ phase: BackupPhase, _ situation: inout ClusterSituation, ago: Duration) {
        var backup = EtcdBackup()
        backup.metadata = ObjectMeta(name: "m-upgrade", namespace: "default")
        backup.spec.clusterRef = LocalReference(name: "m")
        backup.status.phase = phase
        backup.status.completionTime = situation.now - ago
        situation.status.rollout?.backup = ""
        situation.upgrade.backups = [backup]
    }

    /// The reason of a decision that changes nothing.
    private static func reason(_ decision: ClusterPlan.Decision) -> String {
        switch decision {
        case .wait(let reason, _): "wait: \(reason)"
        case .stop(let reason, _): "stop: \(reason)"
        default: "\(decision)"
        }
    }

    @Test("Before the first member, the members are compared, and a backup is complete")
    func preparation() {
        #expect(Self.decision { $0.status.rollout = nil } == .rollout(.begin("3.5.30")))
        #expect(Self.decision { $0.generation = 2 } == .rollout(.begin("3.5.30")))
        func compared(_ change: (inout ClusterSituation) -> Void) -> ClusterPlan.Decision {
            Self.decision {
                $0.status.rollout?.readMicroseconds = nil
                change(&$0)
            }
        }
        #expect(compared { _ in } == .rollout(.check))
        #expect(compared(Self.check()) == .rollout(.measured(1000)))
        #expect(compared(Self.check(ago: .seconds(700))) == .rollout(.check), "it began before the change")
        #expect(Self.reason(compared(Self.check(.diverged))) == "stop: MembersDiffer")
        #expect(Self.reason(compared(Self.check(.unknown))) == "wait: NotCompared")
        #expect(compared(Self.check(.unknown, ago: .seconds(60))) == .rollout(.check))
        let refused = compared {
            Self.check()(&$0)
            $0.upgrade.check?.objection = FlagObjection("flag provided but not defined: -enable-v2", of: "3.6.14")
        }
        #expect(Self.reason(refused) == "stop: FlagRefused")
        let unfetched = compared {
            Self.check(.unknown)(&$0)
            $0.upgrade.check?.missingVersion = "the disk is full"
        }
        #expect(Self.reason(unfetched) == "stop: VersionMissing")

        #expect(Self.decision { $0.status.rollout?.backup = "" } == .rollout(.backUp))
        #expect(Self.reason(Self.decision { Self.backup(.running, &$0, ago: .zero) }) == "wait: BackingUp")
        #expect(Self.decision { Self.backup(.succeeded, &$0, ago: .zero) } == .rollout(.backedUp("m-upgrade")))
        #expect(Self.reason(Self.decision { Self.backup(.failed, &$0, ago: .seconds(9)) }) == "stop: BackupFailed")
        #expect(Self.decision { Self.backup(.failed, &$0, ago: .seconds(301)) } == .rollout(.backUp))

        guard case .configure("m-1", let settings, .version) = Self.decision() else {
            Issue.record("the first follower does not get the new version")
            return
        }
        #expect(settings.version == "3.5.30")
        let down = Self.decision { Plan.observe("m-2", in: &$0, serving: false) }
        #expect(Self.reason(down) == "wait: MembersMissing")
    }

    @Test("A rehearsal that was asked for must pass, except on the way back")
    func rehearsal() {
        func decision(_ verdict: RehearsalVerdict?, from: String = "3.4.23") -> ClusterPlan.Decision {
            Self.decision {
                $0.spec.rehearseUpgrades = true
                $0.status.rollout?.readMicroseconds = nil
                $0.status.rollout?.from = from
                Self.check(ago: .seconds(500))(&$0)
                $0.upgrade.check?.rehearsal = verdict
            }
        }
        #expect(decision(nil) == .rollout(.check))
        #expect(decision(.passed) == .rollout(.measured(1000)))
        #expect(decision(nil, from: "3.5.33") == .rollout(.measured(1000)))
        let failed = ChangeRefusal(reason: "RehearsalFailed", description: "on a copy of m-1: it ends")
        #expect(decision(.failed(member: "m-1", "it ends")) == .rollout(.refuse(failed)))
        let notMade = ChangeRefusal(
            reason: "RehearsalNotMade", description: "the upgrade of m-1 was not rehearsed: full")
        #expect(decision(.notMade(member: "m-1", "full")) == .rollout(.refuse(notMade)))
    }

    @Test("A version that cannot be reached stops the change before a member is touched")
    func refused() {
        #expect(Self.reason(Self.decision { $0.installed.byHost["h1"] = ["3.4.23"] }) == "stop: VersionMissing")
        let unsafe = Self.decision {
            $0.spec.version = "3.5.1"
            $0.installed.byHost["local"]?.append("3.5.1")
        }
        #expect(Self.reason(unsafe) == "stop: VersionUnsafe")
        let back = Self.decision(upgraded: 3) { $0.spec.version = "3.4.23" }
        #expect(Self.reason(back) == "stop: DowngradeRefused")
    }

    @Test("A version must be on the machine of every member, and a refusal names the machine that lacks it")
    func machines() throws {
        let (old, new) = ([EtcdVersion(3, 4, 23)], EtcdVersion(3, 6, 14))
        var installed = HostVersions(byHost: ["h1": ["3.5.30", "3.5.33", "3.6.14"], "h2": ["3.5.30", "3.6.14"]])
        #expect(try installed.path(from: old, to: new).steps == [EtcdVersion(3, 5, 30), new])
        installed.byHost["h3"] = ["3.5.30"]
        let refusal = #expect(throws: ChangeRefusal.self) { try installed.path(from: old, to: new) }
        #expect(refusal?.description.hasPrefix("machine \"h3\": etcd 3.6.14 is not installed") == true)
        installed.pools["h3"] = "kubernetes"
        let inPod = #expect(throws: ChangeRefusal.self) { try installed.path(from: old, to: new) }
        #expect(inPod?.description.contains("spec.etcdImages of pool kubernetes") == true)
    }

    @Test("Each member writes a raft snapshot before it gets etcd 3.6 or 3.7, and v2 keys stop the change before")
    func raftSnapshot() {
        func decision(_ change: (inout ClusterSituation) -> Void) -> ClusterPlan.Decision {
            Self.decision(upgraded: 3) {
                $0.spec.version = "3.6.14"
                $0.status.rollout?.next = "3.6.14"
                $0.installed.byHost["local"]?.append("3.6.14")
                change(&$0)
            }
        }
        #expect(decision { _ in } == .rollout(.snapshot("m-1", before: "3.6.14")))
        #expect(
            decision { $0.status.members[1].settings?.version = "3.6.14" }
                == .rollout(.snapshot("m-2", before: "3.6.14")))
        var settings = MemberSettings()
        settings.version = "3.6.14"
        #expect(
            decision { $0.status.members[1].settings?.forcesRaftSnapshot = true }
                == .configure("m-1", settings, for: .version))
        let newest = decision {
            $0.spec.version = "3.7.1"
            $0.installed.byHost["local"] = ["3.6.14", "3.7.1"]
            $0.status.rollout?.next = "3.7.1"
            for index in 0..<3 { $0.status.members[index].settings?.version = "3.6.14" }
        }
        #expect(newest == .rollout(.snapshot("m-1", before: "3.7.1")))
        let blocked = decision {
            $0.status.rollout?.readMicroseconds = nil
            Self.check()(&$0)
            $0.upgrade.check?.v2Keys = ["/old"]
        }
        #expect(Self.reason(blocked) == "stop: V2DataPresent")
    }

    /// The decision after a number of members have the version and the last of them has just started.
    private static func watched(
        _ count: Int, for time: Duration, _ change: (inout ClusterSituation) -> Void = { _ in }
    ) -> ClusterPlan.Decision {
        decision(upgraded: count) { situation in
            let index = [1, 2, 0][count - 1]
            situation.status.members[index].formerSettings = situation.status.members[index].settings
            situation.status.members[index].formerSettings?.version = "3.4.23"
            situation.processes["m-\(index)"]?.startTime = situation.now - time
            change(&situation)
        }
    }

    @Test("The first member is watched for a while; each one is compared before the next one follows")
    func watch() {
        #expect(Self.reason(Self.watched(1, for: .seconds(29))) == "wait: Watching")
        #expect(Self.watched(1, for: .seconds(31)) == .rollout(.check))
        #expect(Self.watched(1, for: .seconds(31), Self.check()) == .accept("m-1"))
        #expect(Self.watched(1, for: .seconds(31), Self.check(ago: .seconds(40))) == .rollout(.check))
        #expect(Self.watched(2, for: .seconds(2)) == .rollout(.check))
        #expect(Self.watched(2, for: .seconds(2), Self.check()) == .accept("m-2"))
        #expect(Self.watched(3, for: .seconds(2), Self.check()) == .accept("m-0"))
        #expect(Self.reason(Self.watched(2, for: .seconds(2), Self.check(.unknown))) == "wait: NotCompared")
        // The spec was set back.
        #expect(Self.watched(1, for: .seconds(1)) { $0.spec.version = "3.4.23" } == .accept("m-1"))
    }

    @Test("The change does not end while another member is away before the last one was compared")
    func lastMember() {
        let decision = Self.decision(upgraded: 3) { situation in
            situation.status.members[0].formerSettings = situation.status.members[0].settings
            situation.status.members[0].formerSettings?.version = "3.4.23"
            Plan.observe("m-1", in: &situation, serving: false)
        }
        #expect(Self.reason(decision) == "wait: MembersMissing")
    }

    @Test("A regression stops the change, and the member returns to its version as long as it can")
    func regressions() {
        func reverted(_ decision: ClusterPlan.Decision) -> String {
            switch decision {
            case .revert(let name, let reason, _): "\(name) returns: \(reason)"
            case .rollout(.halt(let name, let reason, _)): "\(name) stays: \(reason)"
            default: "\(decision)"
            }
        }
        let slow = Self.check(reads: 60_000)
        #expect(reverted(Self.watched(1, for: .seconds(31), slow)) == "m-1 returns: ReadsSlower")
        #expect(reverted(Self.watched(2, for: .seconds(2), slow)) == "m-2 returns: ReadsSlower")
        #expect(reverted(Self.watched(3, for: .seconds(2), slow)) == "m-0 stays: ReadsSlower")
        #expect(reverted(Self.watched(2, for: .seconds(2), Self.check(reads: 50_000))) == "accept(\"m-2\")")
        let busy = Self.check(.unknown, reads: 60_000)
        #expect(Self.reason(Self.watched(2, for: .seconds(2), busy)) == "wait: NotCompared")
        let differs = Self.check(.diverged)
        #expect(reverted(Self.watched(1, for: .seconds(31), differs)) == "m-1 returns: MembersDiffer")
        func crashed(_ count: Int, hasServed: Bool, times: Int = 1) -> String {
            reverted(
                Self.watched(count, for: .seconds(2)) {
                    let index = [1, 2, 0][count - 1]
                    Plan.observe("m-\(index)", in: &$0, serving: false)
                    $0.processes["m-\(index)"]?.trouble = .crashing(times)
                    if !hasServed { $0.status.members[index].version = "3.4.23" }
                })
        }
        #expect(crashed(1, hasServed: true) == "m-1 returns: MemberEnded")
        #expect(crashed(1, hasServed: false) == "m-1 returns: MemberEnded")
        #expect(crashed(3, hasServed: false).contains("Configuring"), "it may have converted its data unseen")
        #expect(crashed(3, hasServed: false, times: 3) == "m-0 returns: MemberEnded")
        #expect(crashed(3, hasServed: true) == "m-0 stays: MemberEnded")
        // It has already been started again.
        let restarted = Self.watched(1, for: .seconds(2)) { $0.processes["m-1"]?.newRestarts = 1 }
        #expect(reverted(restarted) == "m-1 returns: MemberEnded")
    }

    @Test("A member whose former version refuses its converted data gets the new version again")
    func converted() {
        func decision(hasNewerData: Bool) -> ClusterPlan.Decision {
            Self.decision(upgraded: 2) {
                $0.status.rollout?.stopReason = "MemberEnded"
                Plan.observe("m-0", in: &$0, serving: false)
                $0.processes["m-0"] = ProcessView(newRestarts: 0, message: "", trouble: .settingsRefused)
                $0.processes["m-0"]?.hasNewerData = hasNewerData
            }
        }
        #expect(decision(hasNewerData: true) == .rollout(.resume("m-0", "3.5.30")))
        #expect(Self.reason(decision(hasNewerData: false)) == "stop: MemberEnded")
    }

    @Test("A change that was called off returns the members that have the new version, without a backup")
    func setBack() {
        let decision = Self.decision(upgraded: 1) {
            $0.spec.version = "3.4.23"
            $0.generation = 2
        }
        guard case .configure("m-1", let settings, .version) = decision else {
            Issue.record("the member does not return: \(decision)")
            return
        }
        #expect(settings.version == "3.4.23")
    }
}
