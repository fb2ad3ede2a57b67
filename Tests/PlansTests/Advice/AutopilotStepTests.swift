import Inspectors
import Model
import Testing

@testable import Plans

/// What the autopilot decides in a pass, and how its values meet those of users.
struct AutopilotStepTests {
    /// A cluster of three members on one machine, whose autopilot began a month ago.
    struct Desk: Sendable {
        var now = Timestamp(secondsSinceEpoch: 1_800_000_000)
        var cluster = EtcdCluster()
        var host = HostView(name: "local")
        var rollouts: [EtcdRollout] = []
        var heap = 300.0
        var events: [String] = []

        init() {
            cluster.metadata = ObjectMeta(name: "orders", namespace: "default")
            (cluster.metadata.uid, cluster.metadata.generation, cluster.status.observedGeneration) = (
                "0f8fad5b-d9cb-469f-a165-70867728950e", 1, 1
            )
            (cluster.metadata.finalizers, cluster.status.incarnation) = ([EtcdCluster.finalizer], "first")
            (cluster.spec.version, cluster.spec.size, cluster.status.phase) = ("3.5.30", 3, .running)
            cluster.spec.resources = ClusterResources(cpu: nil, memory: .gibibytes(1))
            var autopilot = ClusterAutopilot()
            (autopilot.mode, autopilot.maxQuota, autopilot.maxMemory) = (.apply, .gibibytes(8), .gibibytes(4))
            cluster.spec.autopilot = autopilot
            cluster.status.members = (0..<3).map { number in
                var member = MemberStatus()
                (member.name, member.host, member.peerURL) = ("orders-\(number)", "local", "http://127.0.0.1:\(number)")
                return member
            }
            cluster.showProgress("UpToDate", "", isUnderway: false, at: now - .days(30))
            var state = ClusterAutopilotStatus()
            (state.declared, state.editTime) = (AutopilotSettings(of: cluster.spec), now - .days(30))
            cluster.status.autopilot = state
            (host.freeDisk, host.capacity.memory) = (90 << 30, .gibibytes(64))
            fill(400)
            restartMembers()
        }

        var state: ClusterAutopilotStatus { cluster.status.autopilot ?? ClusterAutopilotStatus() }
        var decisions: [String] { state.decisions.reversed().map { "\($0.reason) \($0.from) \($0.to)" } }

        mutating func fill(_ mebibytes: Int64) {
            for index in cluster.status.members.indices {
                cluster.status.members[index].dbSize = .mebibytes(mebibytes)
                cluster.status.members[index].dbSizeInUse = .mebibytes(mebibytes)
            }
        }

        mutating func kill() {
            let limit = cluster.appliedSpec.resources?.memory
            cluster.status.memoryKills = MemoryKills(count: 1, time: now, member: "orders-1", limit: limit)
        }

        mutating func restartMembers() {
            let settings = MemberSettings(of: cluster.appliedSpec)
            for index in cluster.status.members.indices { cluster.status.members[index].settings = settings }
        }

        /// Takes the stage of the autopilot after some time, from the record as a new controller would read it.
        mutating func pass(after time: Duration = .seconds(10)) throws {
            now = now + time
            cluster = try EtcdCluster(document: cluster.document)
            let spec = cluster.spec
            var driver = ClusterDriver(over: cluster, at: now)
            var facts = AutopilotFacts(of: driver.cluster, at: now)
            (facts.hosts, facts.rollouts) = ([host], rollouts)
            if facts.isReview {
                let heaps: [Double?] = Array(repeating: heap * 1_048_576, count: 200)
                facts.evidence.hours = ClusterTrends(
                    start: now - .seconds(200 * 3600), step: .seconds(3600), [.heap: heaps])
            }
            let step = AutopilotStage.step(driver.cluster, spec.autopilot == nil ? nil : facts, in: &driver.pass)
            driver.cluster = step.record
            cluster = driver.result
            events += step.events.map(\.reason)
            #expect(cluster.spec == spec)
        }
    }

    struct Case: Sendable, CustomStringConvertible {
        let description: String
        let decisions: [String]
        let obstacle: String
        let change: @Sendable (inout Desk) -> Void

        init(
            _ description: String, _ decisions: String..., obstacle: String = "",
            change: @escaping @Sendable (inout Desk) -> Void
        ) {
            (self.description, self.decisions, self.obstacle, self.change) = (description, decisions, obstacle, change)
        }
    }

    @Test("A decision is made once, and what hinders one is shown", arguments: urgent + calm)
    func decide(_ test: Case) throws {
        var desk = Desk()
        test.change(&desk)
        for _ in 0..<3 { try desk.pass() }
        #expect(desk.decisions == test.decisions)
        #expect(desk.state.obstacle == test.obstacle, "\(desk.state.message)")
        #expect(desk.events.count { $0 == "AutopilotChanged" } == test.decisions.count)
        #expect(desk.events.count { $0 == "AutopilotLimited" } <= 1)
    }

    private static let urgent: [Case] = [
        Case("all fits") { _ in },
        Case("a kill while a member is down", "KilledForMemory 1Gi 2Gi") {
            $0.kill()
            $0.cluster.status.phase = .degraded
        },
        Case("a kill and a full database, during a rollout", "QuotaNearlyUsed 2Gi 3584Mi", "KilledForMemory 1Gi 2Gi") {
            ($0.heap, $0.rollouts) = (10, [rollout])
            $0.fill(1700)
            $0.kill()
        },
        Case("a kill near the bound", "KilledForMemory 1Gi 1100Mi") {
            $0.cluster.spec.autopilot?.maxMemory = .mebibytes(1100)
            $0.kill()
        },
        Case("a kill at the bound", obstacle: "BoundReached") {
            $0.cluster.spec.autopilot?.maxMemory = .gibibytes(1)
            $0.kill()
        },
        Case("a kill on a machine with some room", "KilledForMemory 1Gi 1536Mi") {
            $0.host.reserved.memory = .mebibytes(64 * 1024 - 3 * 1536)
            $0.kill()
        },
        Case("a kill on a full machine", obstacle: "MachineFull") {
            $0.host.reserved.memory = .gibibytes(61)
            $0.kill()
        },
        Case("a kill without a bound") {
            $0.cluster.spec.autopilot?.maxMemory = nil
            $0.kill()
        },
        Case("a kill while paused", obstacle: "Paused") {
            $0.cluster.spec.paused = true
            $0.kill()
        },
        Case("a kill in mode Advise") {
            $0.cluster.spec.autopilot?.mode = .advise
            $0.kill()
        },
        Case("a full database on a full disk", obstacle: "MachineFull") {
            $0.host.freeDisk = 2 << 30
            $0.cluster.spec.autopilot?.maxMemory = nil
            $0.fill(1700)
        },
    ]

    private static let calm: [Case] = [
        Case("a large heap", "MemoryTight 1Gi 1792Mi") { $0.heap = 800 },
        Case("a large heap after an edit", obstacle: "CoolDown") {
            ($0.heap, $0.cluster.status.autopilot) = (800, nil)
        },
        Case("a large heap while the user's change runs", obstacle: "ClusterBusy") {
            ($0.heap, $0.cluster.metadata.generation) = (800, 2)
        },
        Case("a large heap during a rollout", obstacle: "Rollout") { ($0.heap, $0.rollouts) = (800, [rollout]) },
        Case("a large heap outside the windows", obstacle: "WindowClosed") {
            var (window, maintenance) = (MaintenanceWindow(), ClusterMaintenance())
            window.schedule = "0 2 * * *"
            (maintenance.windows, maintenance.compaction) = ([window], CompactionRule())
            ($0.heap, $0.cluster.spec.maintenance) = (800, maintenance)
        },
        Case("a small heap without a lower bound") {
            $0.heap = 10
            $0.fill(10)
        },
    ]

    private static var rollout: EtcdRollout {
        var (rollout, wave, cluster) = (EtcdRollout(), WaveStatus(), WaveCluster())
        cluster.uid = "0f8fad5b"
        wave.clusters = [cluster]
        (rollout.status.phase, rollout.status.waves) = (.soaking, [wave])
        return rollout
    }

    @Test("Memory falls by a quarter a week down to the bound, and a change that fails is taken back")
    func shrinking() throws {
        var desk = Desk()
        desk.heap = 10
        desk.cluster.spec.autopilot?.minMemory = .mebibytes(500)
        desk.fill(10)
        var counts: [Int] = []
        for _ in 0..<8 {
            try desk.pass(after: .days(4))
            desk.restartMembers()
            counts.append(desk.decisions.count)
        }
        #expect(counts == [1, 1, 2, 2, 3, 3, 3, 3])
        #expect(desk.decisions == ["MemoryUnused 1Gi 768Mi", "MemoryUnused 768Mi 576Mi", "MemoryUnused 576Mi 500Mi"])

        desk.cluster.spec.autopilot?.minMemory = .mebibytes(400)
        try desk.pass(after: .days(1))
        desk.cluster.status.rollout = ClusterRolloutStatus()
        desk.cluster.status.rollout?.stopReason = "MemberEnded"
        for _ in 0..<3 { try desk.pass(after: .days(2)) }
        #expect(desk.decisions.dropFirst(3) == ["MemoryUnused 500Mi 400Mi", "ChangeFailed 400Mi 500Mi"])
        #expect(desk.cluster.status.rollout?.completionTime != nil)
    }

    @Test("An edit wins, Off keeps the values, and without the field the spec holds again")
    func users() throws {
        var desk = Desk()
        desk.fill(1700)
        desk.kill()
        try desk.pass()
        #expect(desk.state.isUrgent)
        desk.restartMembers()
        try desk.pass()
        #expect(!desk.state.isUrgent && SourceSettings(of: desk.cluster).spec.storage.quota == .mebibytes(3584))

        desk.cluster.spec.resources?.memory = .mebibytes(900)
        #expect(desk.cluster.appliedSpec.resources?.memory == .mebibytes(900))
        for _ in 0..<2 { try desk.pass() }
        #expect(desk.decisions.dropFirst(2) == ["SpecEdited 2Gi 900Mi"])

        desk.cluster.spec.autopilot?.mode = .off
        desk.fill(3300)
        try desk.pass()
        #expect(desk.cluster.appliedSpec.storage.quota == .mebibytes(3584) && desk.state.advice.isEmpty)

        desk.cluster.spec.autopilot = nil
        try desk.pass()
        #expect(desk.cluster.status.autopilot == nil && desk.events.last == "AutopilotEnded")
    }

    @Test("A value above a lowered bound returns into it, unless the database would not fit")
    func loweredBounds() throws {
        var desk = Desk()
        desk.fill(1700)
        desk.kill()
        try desk.pass()
        desk.restartMembers()
        desk.cluster.spec.autopilot?.maxQuota = .gibibytes(2)
        desk.cluster.spec.autopilot?.maxMemory = .mebibytes(1536)
        try desk.pass(after: .days(1))
        #expect(desk.decisions.dropFirst(2) == ["BoundsChanged 2Gi 1536Mi"])
    }

    @Test(
        "Bounds that cannot work are refused",
        arguments: [
            (#"{"mode":"Apply"}"#, "needs a bound"), (#"{"maxCPU":"2"}"#, "needs spec.resources.cpu"),
            (#"{"minMemory":"2Gi","maxMemory":"1Gi"}"#, "is more than maxMemory"),
            (#"{"minMemory":"1Gi"}"#, "must be given with minMemory"), (#"{"maxMemory":"1Mi"}"#, "too little for etcd"),
        ])
    func refusals(autopilot: String, text: String) throws {
        var cluster = Desk().cluster
        var decoding = Decoding()
        cluster.spec.autopilot = ClusterAutopilot.decode(try Value(json: autopilot), &decoding)
        let problems = cluster.validate().map(\.description)
        #expect(problems.count == 1 && problems[0].contains(text), "\(problems)")
    }
}
