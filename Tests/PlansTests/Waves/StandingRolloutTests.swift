import Inspectors
import Model
import Testing

@testable import Plans

/// A rollout without a change of its own paces the changes in the specs of its clusters.
@Suite struct StandingRolloutTests {
    private static let (old, new, next) = ("3.5.16", "3.5.30", "3.5.33")

    /// The clusters `test` and `prod`, whose members follow their spec within one pass unless they are held.
    private struct Bench {
        var rollout = EtcdRollout()
        var facts = WaveFacts()
        var now = Timestamp(secondsSinceEpoch: 1_800_000_000)

        init() {
            rollout.metadata = ObjectMeta(name: "fleet")
            rollout.spec.waves = [
                Wave(name: "test", percent: nil, atOnce: 1), Wave(name: "rest", percent: 100, atOnce: 1),
            ]
            rollout.spec.waves[0].selector = ["env": "test"]
            rollout.spec.waves[1].approval = true
            for index in 0..<2 { rollout.spec.waves[index].soak = .seconds(120) }
            for name in ["test", "prod"] {
                var cluster = EtcdCluster()
                cluster.metadata = ObjectMeta(name: name)
                (cluster.metadata.uid, cluster.metadata.generation) = ("1000\(name)", 1)
                cluster.metadata.labels = ["env": name]
                (cluster.spec.version, cluster.spec.size) = (StandingRolloutTests.old, 1)
                (cluster.status.phase, cluster.status.observedGeneration, cluster.status.clusterID) = (.running, 1, "9")
                var member = MemberStatus()
                (member.peerURL, member.settings) = ("http://127.0.0.1:1", MemberSettings(of: cluster.spec))
                cluster.status.members = [member]
                facts.subjects[cluster.displayName] = WaveSubject(cluster)
            }
        }

        var status: EtcdRolloutStatus { rollout.status }
        /// The versions of the members of `test` and `prod`.
        var versions: [String] { ["test", "prod"].map { self[$0].cluster.status.members[0].settings?.version ?? "" } }

        subscript(name: String) -> WaveSubject {
            get { facts.subjects["default/\(name)"] ?? WaveSubject(EtcdCluster()) }
            set { facts.subjects["default/\(name)"] = newValue }
        }

        func hold(_ name: String) -> String? { PacedChange.hold(of: self[name].cluster, among: [rollout]) }

        mutating func commit(_ version: String, to names: [String] = ["test", "prod"]) {
            for name in names {
                self[name].cluster.spec.version = version
                self[name].cluster.metadata.generation? += 1
            }
        }

        mutating func approve() { rollout.spec.approved.append(rollout.approval(of: "rest")) }

        /// Takes a pass over the clusters and the rollout every five seconds, for ten minutes.
        mutating func run(passes: Int = 120, until isDone: (Bench) -> Bool = { _ in false }) {
            for _ in 0..<passes where !isDone(self) {
                now = now + .seconds(5)
                for name in ["test", "prod"] {
                    var subject = self[name]
                    let hold = hold(name)
                    if hold == nil {
                        subject.cluster.status.members[0].settings = MemberSettings(of: subject.cluster.spec)
                        subject.cluster.status.observedGeneration = subject.cluster.metadata.generation
                    }
                    subject.cluster.showProgress(
                        hold == nil ? "UpToDate" : EtcdRollout.waitReason, hold ?? "", isUnderway: hold != nil, at: now)
                    subject.reads.note(.milliseconds(5), at: now)
                    self[name] = subject
                }
                let step = WaveStep(rollout, facts, now: now)
                #expect(step.questions.isEmpty && step.result.effects.isEmpty)
                rollout = step.result.record
            }
        }

        /// Changes both specs, and lets the new version harm `test`.
        mutating func stop() throws {
            commit(StandingRolloutTests.new)
            run { $0.status.phase == .soaking }
            self["test"].findings = [Finding(.memberLags, .warning, "a member lags", remedy: "")]
            run()
            try #require(status.phase == .stopped, "\(status.message)")
        }
    }

    @Test("A cluster waits before the rollout has seen its change, and until its wave is approved")
    func waves() {
        var bench = Bench()
        bench.run(passes: 1)
        #expect(bench.status.conditions[.ready]?.status == .true && bench.hold("prod") == nil)
        bench.commit(Self.new)
        #expect(bench.hold("test") != nil && bench.hold("prod") != nil)
        bench.run()
        #expect(bench.versions == [Self.new, Self.old] && bench.status.reason == "ApprovalNeeded")
        #expect(bench.hold("prod")?.contains("wave rest of EtcdRollout fleet, which needs an approval") == true)
        bench.approve()
        bench.run()
        #expect(bench.versions == [Self.new, Self.new] && bench.status.conditions[.ready]?.status == .true)

        bench.commit(Self.next)
        bench.run()
        #expect(bench.versions == [Self.next, Self.new] && bench.status.reason == "ApprovalNeeded")
    }

    @Test("A deleted rollout that a finalizer holds paces nothing, and the next one takes its place")
    func deleted() {
        var bench: Bench = Bench()
        bench.commit(Self.new)
        bench.run()
        #expect(bench.hold("prod") != nil)
        var younger: EtcdRollout = bench.rollout
        younger.metadata.name = "younger"
        bench.rollout.metadata.deletionTimestamp = bench.now
        #expect(bench.hold("prod") == nil)
        let rollouts: [EtcdRollout] = [bench.rollout, younger]
        #expect(rollouts.pacer(of: bench["prod"].cluster)?.metadata.name == "younger")
        #expect(FleetRolloutFindings.byCluster([bench.rollout], at: bench.now).isEmpty)
    }

    @Test("Records that arrive one by one, the last wave first, keep the order of the waves")
    func oneByOne() {
        var bench = Bench()
        bench.rollout.spec.waves[1].approval = false
        bench.commit(Self.new, to: ["prod"])
        bench.run(passes: 2)
        bench.commit(Self.new, to: ["test"])
        bench.run { $0.status.phase == .soaking }
        #expect(bench.versions == [Self.new, Self.old])
    }

    @Test("An approval ends with a further change, also before its wave")
    func approval() {
        var bench = Bench()
        bench.commit(Self.new)
        bench.run { $0.status.phase == .soaking }
        bench.approve()
        bench.commit(Self.next, to: ["prod"])
        bench.run()
        #expect(bench.versions == [Self.new, Self.old] && bench.status.reason == "ApprovalNeeded")
    }

    @Test("A revert of all manifests returns the changed clusters and ends a stop")
    func revert() throws {
        var bench = Bench()
        try bench.stop()
        bench.commit(Self.old)
        bench.run(passes: 10)
        #expect(bench.versions == [Self.old, Self.old] && bench.status.phase == .completed, "\(bench.status.message)")
    }

    @Test("A revert that reaches the waiting cluster first still lets the changed one return without a soak")
    func revertOneByOne() {
        var bench = Bench()
        bench.commit(Self.new)
        bench.run()
        bench.commit(Self.old, to: ["prod"])
        bench.run(passes: 2)
        bench.commit(Self.old, to: ["test"])
        bench.run(passes: 5)
        #expect(bench.versions == [Self.old, Self.old] && bench.status.counts.reverted == 1, "\(bench.status.message)")
    }

    @Test(
        "A stop stays after a further change, and after a revert of only some manifests",
        arguments: [("3.5.33", ["test", "prod"], "3.5.30"), ("3.5.16", ["test"], "3.5.16")])
    func stopStays(version: String, names: [String], inTest: String) throws {
        var bench = Bench()
        bench.rollout.spec.waves[1].approval = false
        try bench.stop()
        bench.commit(version, to: names)
        bench.run()
        #expect(bench.versions == [inTest, Self.old] && bench.status.phase == .stopped, "\(bench.status.message)")
    }

    @Test("A further change during the soak does not hide the harm of the first one")
    func harmStays() {
        var bench = Bench()
        bench.commit(Self.new)
        bench.run { $0.status.phase == .soaking }
        bench["test"].findings = [Finding(.memberLags, .warning, "a member lags", remedy: "")]
        bench.commit(Self.next)
        bench.run()
        #expect(bench.status.stop?.reason == "NewFindings" && bench.versions == [Self.next, Self.old])
    }

    @Test("A skipped cluster keeps its settings, and takes part in the next change")
    func skip() throws {
        var bench = Bench()
        bench.commit(Self.new)
        bench.run(passes: 1)
        let entry = try #require(bench.status.clusters.first { $0.name == "default/test" })
        bench.rollout.spec.skip = [bench.rollout.skip(of: entry)]
        bench.approve()
        bench.run()
        #expect(bench.versions == [Self.old, Self.new] && bench.status.phase == .completed)
        #expect(bench.rollout.validate().isEmpty)
        bench.commit(Self.next, to: ["test"])
        bench.run()
        #expect(bench.versions == [Self.next, Self.new])
    }

    @Test("A cluster that no wave covers waits, until the waves change")
    func otherWaves() {
        var bench = Bench()
        let rest = bench.rollout.spec.waves.removeLast()
        bench.commit(Self.new)
        bench.run()
        #expect(bench.versions == [Self.new, Self.old] && bench.status.phase == .completed)
        bench.rollout.spec.waves.append(rest)
        bench.run()
        #expect(bench.status.reason == "ApprovalNeeded")
    }

    @Test("Decisions that would apply to every later change are refused")
    func validation() {
        var rollout = Bench().rollout
        (rollout.spec.approved, rollout.spec.aborted, rollout.spec.revert) = (["rest"], true, true)
        #expect(rollout.validate().map(\.path.description) == ["spec.aborted", "spec.revert", "spec.approved[0]"])
    }

    @Test("Members that wait get no version and no flag, but the quota that they lack")
    func members() {
        func decision(size: Int64) -> ClusterPlan.Decision {
            let situation = ClusterPlanTests.situation { situation in
                (situation.spec.version, situation.spec.args) = ("3.5.30", ["snapshot-count": "9"])
                (situation.spec.storage.quota, situation.awaitedWave) = (.gibibytes(4), "it waits")
                ClusterPlanTests.observe("m-2", in: &situation, size: size)
            }
            return situation.awaitingWave(after: ClusterPlan(situation: situation).next())
        }
        #expect(decision(size: 10) == .hold(reason: EtcdRollout.waitReason, "it waits"))
        var grown = MemberSettings()
        (grown.version, grown.quota) = ("3.4.23", .gibibytes(4))
        #expect(decision(size: 3 << 29) == .configure("m-1", grown, for: .settings))
    }

    @Test("A member that was prepared for an upgrade stops writing raft snapshots while it waits")
    func preparedMember() {
        let situation = ClusterPlanTests.situation { situation in
            (situation.spec.version, situation.awaitedWave) = ("3.5.30", "it waits")
            situation.status.members[1].settings?.forcesRaftSnapshot = true
        }
        var plain = MemberSettings()
        plain.version = "3.4.23"
        #expect(ClusterPlan(situation: situation).next() == .configure("m-1", plain, for: .settings))
    }

    @Test("A half changed cluster that waits delays neither its users nor its pool", arguments: [false, true])
    func halfChanged(waits: Bool) {
        let now = Timestamp(secondsSinceEpoch: 1_800_000_000)
        var cluster = EtcdCluster()
        cluster.status = ClusterPlanTests.situation().status
        cluster.status.phase = .running
        cluster.status.members[1].settings?.version = "3.4.37"
        cluster.status.rollout = ClusterRolloutStatus()
        for type in [ConditionType.available, .ready] {
            cluster.status.conditions.set(Condition(type, .true, reason: "", message: ""), at: now, generation: nil)
        }
        cluster.showProgress(waits ? EtcdRollout.waitReason : "Watching", "", at: now)
        #expect(UserTiming.mixedVersions(in: cluster.status).isEmpty == waits)
        #expect(PoolUser(cluster, of: "main").isSettled == waits)
    }

    @Test("A rollout with a change leaves out the clusters that were applied with it, and warns of older ones")
    func besideManifests() {
        var bench = Bench()
        bench.rollout.spec.change.patch = ["args": ["snapshot-count": "9"]]
        bench.rollout.metadata.annotations[ObjectMeta.lastAppliedKey] = "{}"
        bench.rollout.metadata.creationTimestamp = bench.now
        for (name, age) in [("test", 0), ("prod", 60)] {
            let creation = Timestamp(secondsSinceEpoch: bench.now.secondsSinceEpoch - Int64(age))
            bench[name].cluster.metadata.annotations[ObjectMeta.lastAppliedKey] = "{}"
            bench[name].cluster.metadata.creationTimestamp = creation
        }
        let clusters = WaveSelection(bench.rollout, bench.facts).preview(at: bench.now).clusters
        #expect(clusters.map(\.state) == [.skipped, .pending] && clusters.first?.reason == "CreatedFromManifest")
        #expect(clusters.last?.warnings.first?.contains(#"{"args":{"snapshot-count":"9"}}"#) == true)
    }
}
