import Model
import Testing

@testable import Plans

/// How members get other settings when something else goes wrong at the same time.
struct SettingsPlanTests {
    /// The decision while `m-1` runs with new flags and does not serve yet.
    private static func changing(_ change: (inout ClusterSituation) -> Void) -> ClusterPlan.Decision {
        let situation = ClusterPlanTests.situation { situation in
            situation.spec.args = ["heartbeat-interval": "200"]
            situation.status.members[1].formerSettings = situation.status.members[1].settings
            let args = situation.spec.args
            situation.status.members[1].settings?.args = args
            situation.status.rollout = ClusterRolloutStatus()
            let generation = situation.generation
            situation.status.rollout?.generation = generation
            let now = situation.now
            situation.status.rollout?.memberTime = now - .seconds(200)
            ClusterPlanTests.observe("m-1", in: &situation, serving: false)
            change(&situation)
        }
        return ClusterPlan(situation: situation).next()
    }

    @Test("A member whose restart had to wait has the whole time to serve")
    func lateRestart() {
        let decision = Self.changing { $0.processes["m-1"]?.startTime = $0.now - .seconds(5) }
        guard case .wait("Configuring", _) = decision else {
            Issue.record("a process that is 5 seconds old: \(decision)")
            return
        }
        let old = Self.changing { $0.processes["m-1"]?.startTime = $0.now - .seconds(200) }
        guard case .revert("m-1", "MemberDoesNotServe", _) = old else {
            Issue.record("a process that has not served for 200 seconds: \(old)")
            return
        }
    }

    @Test("A restart waits for the size of a cluster that has two members left", arguments: [1, 3, 5])
    func twoMembers(size: Int) {
        let situation = ClusterPlanTests.situation { situation in
            situation.spec.size = size
            situation.status.members.removeLast()
            situation.health?.members.removeLast()
            situation.processes["m-1"]?.isOutdated = true
        }
        let why = "spec.size is \(size), and the cluster has 2"
        let id = situation.status.members[1].id
        let removal = ClusterAction(.remove, "m-1", id: id, for: .size, because: why)
        #expect(ClusterPlan(situation: situation).next() == (size == 1 ? .act(removal) : .extend(because: why)))
    }

    @Test("A new member does not get flags that another one is still trying", arguments: 0..<3)
    func untriedFlags(index: Int) {
        var cluster = EtcdCluster()
        cluster.status = ClusterPlanTests.situation().status
        let proven = cluster.status.members[index].settings
        cluster.status.members[index].formerSettings = proven
        cluster.status.members[index].settings?.args = ["heartbeat-interval": "200"]
        #expect(cluster.settingsOfNewMember(cluster.status.members[index].settings) == proven)
    }

    @Test("Rejected flags without former settings follow the spec, unless a member runs with them")
    func rejectedAtCreation() {
        /// The flag of each member; etcd rejects it for `m-0`, and `m-1` still runs without it.
        func flags(_ change: (inout EtcdCluster) -> Void) -> [String?] {
            var situation = ClusterPlanTests.situation()
            situation.processes["m-0"] = ProcessView(newRestarts: 0, message: "", trouble: .settingsRefused)
            situation.processes["m-1"]?.isOutdated = true
            var cluster = EtcdCluster()
            (cluster.spec, cluster.status) = (situation.spec, situation.status)
            cluster.spec.args = ["heartbeat-interval": "150"]
            for index in 0..<3 { cluster.status.members[index].settings?.args = ["heartbeat-interval": "900"] }
            change(&cluster)
            cluster.replaceRejectedFlags(situation.processes)
            return cluster.status.members.map { $0.settings?.args["heartbeat-interval"] }
        }
        var stopped = ClusterRolloutStatus()
        stopped.stopReason = "SettingsRefused"
        let (corrected, unchanged): ([String?], [String?]) = (["150", "150", "900"], ["900", "900", "900"])
        #expect(flags { _ in } == corrected)
        #expect(flags { $0.status.members[0].formerSettings = MemberSettings() } == unchanged)
        #expect(flags { $0.spec.paused = true } == unchanged)
        #expect(flags { ($0.status.rollout, $0.metadata.generation) = (stopped, stopped.generation) } == unchanged)
    }

    @Test("New flags are given up when the member ends twice, not after a single end")
    func crashes() {
        func crashed(_ times: Int) -> ClusterPlan.Decision {
            Self.changing {
                let now = $0.now
                $0.status.rollout?.memberTime = now
                $0.processes["m-1"] = ProcessView(
                    phase: .failed, newRestarts: Int64(times), message: "it ended", trouble: .crashing(times))
            }
        }
        guard case .wait("Configuring", _) = crashed(1) else {
            Issue.record("the member ended once: \(crashed(1))")
            return
        }
        #expect(crashed(2) == .revert("m-1", reason: "MemberEnded", "it ended"))
    }

    @Test("Without a quorum, a member that keeps ending gets its former settings; one that only waits does not")
    func withoutQuorum() {
        func decision(_ trouble: MemberTrouble?) -> ClusterPlan.Decision {
            Self.changing { situation in
                for name in ["m-0", "m-1", "m-2"] { ClusterPlanTests.observe(name, in: &situation, serving: false) }
                let began = situation.now - .seconds(3600)
                situation.status.rollout?.memberTime = began
                situation.processes["m-1"] = ProcessView(newRestarts: 0, message: "it ended", trouble: trouble)
            }
        }
        #expect(decision(.crashing(2)) == .revert("m-1", reason: "MemberEnded", "it ended"))
        for trouble: MemberTrouble? in [nil, .crashing(1)] { #expect("\(decision(trouble))".contains("NoQuorum")) }
    }

    @Test("Members get new certificates also after a change of their flags was stopped")
    func certificates() {
        /// The decision after a change was stopped; the members have the authority "old".
        func stopped(_ trust: String, failed: String = "") -> ClusterPlan.Decision {
            let situation = ClusterPlanTests.situation { situation in
                situation.spec.args = ["heartbeat-interval": "200"]
                situation.spec.tls = ClusterTLS()
                for index in situation.status.members.indices {
                    situation.status.members[index].settings?.tls = .required
                    situation.status.members[index].settings?.trust = "old"
                }
                situation.status.tls = ClusterTLSStatus()
                situation.status.tls?.trust = trust
                situation.status.rollout = ClusterRolloutStatus()
                let generation = situation.generation
                situation.status.rollout?.generation = generation
                situation.status.rollout?.stopReason = "SettingsRefused"
                situation.status.rollout?.failedTrust = failed
            }
            return ClusterPlan(situation: situation).next()
        }
        guard case .configure("m-1", let settings, for: .certificates) = stopped("new") else {
            Issue.record("no new certificate: \(stopped("new"))")
            return
        }
        #expect(settings.trust == "new" && settings.args.isEmpty)
        // Certificates with which a member did not serve are not tried again.
        for decision in [stopped("new", failed: "new"), stopped("old")] {
            guard case .stop("SettingsRefused", _) = decision else {
                Issue.record("the change continues: \(decision)")
                return
            }
        }
    }

    @Test("A new member gets the settings with which the others serve, and not those that the spec will give them")
    func newMember() {
        var cluster = EtcdCluster()
        cluster.status = ClusterPlanTests.situation().status
        cluster.status.members[0].settings?.version = "3.5.30"
        cluster.status.members[1].settings?.args = ["heartbeat-interval": "100"]
        cluster.status.members[2].settings?.args = ["heartbeat-interval": "100"]
        cluster.status.members[2].joiningFor = .size
        var wanted = MemberSettings()
        (wanted.version, wanted.args, wanted.trust) = ("3.5.30", ["heartbeat-interval": "900"], "t")
        let settings = cluster.settingsOfNewMember(wanted)
        #expect(settings?.version == "3.4.23" && settings?.trust == "t")
        #expect(settings?.args == ["heartbeat-interval": "100"])
        cluster.status.members = []
        #expect(cluster.settingsOfNewMember(wanted) == wanted)
    }
}
