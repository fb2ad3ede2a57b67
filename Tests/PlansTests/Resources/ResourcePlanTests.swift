import Model
import Testing

@testable import Plans

/// The decisions about limits, and about clusters that lose their memory.
struct ResourcePlanTests {
    private static func memory(_ gibibytes: Int64) -> ClusterResources {
        ClusterResources(cpu: nil, memory: .gibibytes(gibibytes))
    }

    private static func host(_ name: String, memory: Int64 = 8, reserved: Int64 = 0) -> HostView {
        var host = HostView(name: name, address: "10.0.0.1")
        host.capacity = ClusterResources(cpu: CPUCount("4"), memory: .gibibytes(memory))
        if reserved > 0 { host.reserved = Self.memory(reserved) }
        return host
    }

    /// Three members with 1 GiB each on the host `a`, as their host confirms.
    private struct Scene {
        var cluster = EtcdCluster()
        var processes: [String: ProcessView]
        var placement = Placement()
        var migrations: [EtcdMigration] = []
        var now: Timestamp

        init() {
            let situation = ClusterPlanTests.situation()
            (cluster.spec, cluster.status) = (situation.spec, situation.status)
            (processes, now, placement.hosts) = (situation.processes, situation.now, [host("a")])
            (cluster.spec.resources, cluster.status.clusterID, cluster.metadata.uid) = (memory(1), "c1", "own")
            for index in cluster.status.members.indices {
                (cluster.status.members[index].host, cluster.status.members[index].phase) = ("a", .running)
                cluster.status.members[index].settings?.resources = memory(1)
                processes["m-\(index)"]?.resources = MemberResourceStatus(enforcing: memory(1))
            }
        }

        /// Takes the step, and returns the reasons of its events.
        @discardableResult
        mutating func follow() -> [String] {
            var step = Step<EtcdCluster, Never>(cluster)
            ResourceStep.follow(processes, placement, migrations, &step, at: now)
            cluster = step.record
            return step.events.map(\.reason)
        }

        var limits: [Int64?] { cluster.status.members.map { $0.settings?.resources?.memory.map { $0.bytes >> 30 } } }

        mutating func loseMemory(of names: String...) {
            for index in cluster.status.members.indices { cluster.status.members[index].settings?.medium = .memory }
            for name in names { processes[name] = ProcessView(newRestarts: 0, message: "", trouble: .dataLost) }
        }

        /// Ends the survey that the step has begun.
        mutating func find(_ choices: [(name: String, revision: Int64)]) {
            cluster.status.operation?.state = .succeeded
            cluster.status.operation?.completionTime = now
            cluster.status.recovery?.phase = .waiting
            cluster.status.recovery?.choices = choices.map { name, revision in
                var choice = RecoveryChoice()
                (choice.name, choice.revision, choice.isBackup) = (name, revision, name == "backup")
                return choice
            }
        }
    }

    @Test("Members go where their limits fit, also beside each other, or the refusal has the figures")
    func placement() throws {
        var placement = Placement()
        (placement.hosts, placement.limits) = ([Self.host("a", reserved: 6), Self.host("b")], Self.memory(3))
        #expect(try placement.spread(2).map(\.name) == ["b", "b"])
        let refusal = #expect(throws: ChangeRefusal.self) { try placement.spread(3) }
        #expect(
            refusal?.description
                == "no machine can run the member: a has 8 GiB of memory, others reserve 6 GiB, "
                + "and a member needs 3 GiB; b has 8 GiB of memory, and 3 members need 9 GiB")
        var spec = EtcdClusterSpec()
        spec.resources = ClusterResources(cpu: CPUCount("2"), memory: nil)
        #expect(HostRoom(on: placement.hosts).objection(toPlacing: spec) == nil)
        #expect(HostRoom(on: [Self.host("a")]).objection(toPlacing: spec)?.contains("room for 2 of 3") == true)
        #expect(HostRoom(on: [HostView(name: "unknown")]).objection(toPlacing: spec) == nil)
    }

    @Test("Members in memory reserve their quota and their log, and those that run keep their place")
    func sharedMemory() throws {
        var (scene, host) = (Scene(), Self.host("a"))
        scene.loseMemory()
        var first = scene.cluster
        (first.spec.storage.medium, first.spec.storage.quota, first.spec.version) = (.memory, .mebibytes(640), nil)
        for index in 0..<3 { first.status.members[index].settings?.quota = .mebibytes(640) }
        var second = EtcdCluster()
        (second.spec.storage, second.metadata.uid, host.sharedMemory) = (first.spec.storage, "other", 4 << 30)
        let ledger = ResourceLedger([first])
        let placement = Placement(for: second, on: ledger.hosts([host], for: second))
        #expect(try placement.spread(1).count == 1)
        let refusal = #expect(throws: ChangeRefusal.self) { try placement.spread(2) }
        #expect(refusal?.description.contains("4 GiB in /dev/shm, others reserve 3 GiB, and 2 members need 2") == true)

        host.sharedMemory = 1 << 30
        let room = HostRoom(on: ledger.hosts([host], for: first))
        var larger = first.spec.storage
        larger.quota = .mebibytes(641)
        #expect(room.objection(toStoring: first.spec.storage, of: first.status.members) == nil)
        #expect(room.objection(toStoring: larger, of: first.status.members) != nil)
        first.status.clusterID = ""
        #expect(try Placement(for: first, on: [host]).spread(3).count == 3)
        #expect(throws: ChangeRefusal.self) { try Placement(for: first, on: [host]).spread(4) }
    }

    @Test("The ledger counts a raise at once, a cut when the members have it, and each cluster once")
    func ledger() {
        var (cluster, ledger) = (Scene().cluster, ResourceLedger())
        for (wanted, reserved) in [(Self.memory(2), Int64(6)), (ClusterResources(), 3)] {
            cluster.spec.resources = wanted
            ledger.note(cluster)
            #expect(
                ledger.reserved(on: "a") == Self.memory(reserved) && ledger.reserved(on: "a", besides: "own").isEmpty)
        }
        ledger.forget(clusterWith: "own")
        #expect(ledger.reserved(on: "a").isEmpty)
    }

    @Test(
        "The condition is true only for what all hosts confirm",
        arguments: ["Enforced", "CgroupV1", "RestartPending", "HostSilent", "NoRoom"])
    func condition(reason: String) {
        var scene = Scene()
        switch reason {
        case "CgroupV1": scene.processes["m-1"]?.resources = MemberResourceStatus(unenforced: reason, "")
        case "RestartPending": scene.cluster.spec.resources = Self.memory(2)
        case "HostSilent": scene.processes["m-1"] = ProcessView(newRestarts: 0, message: "", isUnknown: true)
        case "NoRoom": scene.cluster.spec.resources = Self.memory(3)
        default: scene.cluster.spec.storage.walPath = "/wal"
        }
        scene.follow()
        let conditions = scene.cluster.status.conditions
        #expect(conditions[.resourcesEnforced]?.reason == reason && scene.limits == [1, 1, 1])
        #expect((conditions[.resourcesEnforced]?.status == .true) == (reason == "Enforced"))
        #expect(conditions[.storageApplied]?.reason == (reason == "Enforced" ? "RestartPending" : nil))
        #expect(scene.follow() == [], "an event is not repeated")
    }

    @Test("A Pod has its limits also with a default for another one; a machine has not", arguments: [true, false])
    func defaultLimit(isPod: Bool) {
        var scene = Scene()
        if isPod { scene.placement.hosts[0].pod = HostPod() }
        let limits = ClusterResources(cpu: CPUCount(millicores: 500), memory: .gibibytes(1))
        scene.processes["m-1"]?.resources = MemberResourceStatus(enforcing: limits)
        scene.follow()
        #expect(scene.cluster.status.conditions[.resourcesEnforced]?.reason == (isPod ? "Enforced" : "RestartPending"))
    }

    @Test("Kills are counted once, and then a higher limit reaches all members, if their host has room")
    func kills() {
        var scene = Scene()
        scene.processes["m-2"]?.memoryKills = MemoryKills(
            count: 2, time: scene.now, member: "m-2", limit: .gibibytes(1))
        #expect(scene.follow() == ["MemberOutOfMemory"] && scene.follow() == [])
        #expect(scene.cluster.status.memoryKills == scene.processes["m-2"]?.memoryKills)
        scene.cluster.spec.resources = Self.memory(3)
        scene.follow()
        #expect(scene.limits == [1, 1, 1])
        scene.cluster.spec.resources = Self.memory(2)
        #expect(scene.follow().contains("MemoryLimitRaised") && scene.limits == [2, 2, 2])
    }

    @Test("A member that is killed at a lower limit gets its former one back")
    func lowerLimit() {
        let situation = ClusterPlanTests.situation { situation in
            situation.status.members[1].formerSettings = situation.status.members[1].settings
            situation.status.members[1].settings?.resources = Self.memory(1)
            situation.status.members[1].memoryKills = MemoryKills(
                count: 1, time: situation.now, member: "m-1", limit: .gibibytes(1))
        }
        let message = "the kernel killed m-1 at its new memory limit of 1Gi"
        #expect(ClusterPlan(situation: situation).next() == .revert("m-1", reason: "MemoryLimitTooLow", message))
    }

    @Test(
        "A cluster is recovered without a request only if memory has cost it its quorum, and no host is expected",
        arguments: ["lost", "minority", "disk", "manual", "paused", "silent", "learner", "source"])
    func trigger(variant: String) {
        var scene = Scene()
        scene.loseMemory(of: "m-0")
        if variant != "minority" { scene.loseMemory(of: "m-1") }
        for index in 0..<3 where variant == "disk" { scene.cluster.status.members[index].settings?.medium = nil }
        scene.cluster.spec.repair = variant == "manual" ? .manual : .automatic
        scene.cluster.spec.paused = variant == "paused"
        scene.placement.hosts[0].silentSince = variant == "silent" ? scene.now - .seconds(60) : nil
        if variant == "source" {
            scene.migrations = [EtcdMigration()]
            scene.migrations[0].spec.sourceRef.name = scene.cluster.metadata.name
        }
        if variant == "learner" {
            var (learner, far) = (MemberStatus(), Self.host("far"))
            (learner.name, learner.host, far.silentSince) = ("m-learner-0", "far", scene.now)
            scene.cluster.status.learners = [learner]
            scene.placement.hosts.append(far)
        }
        #expect(scene.follow().contains("SurveyStarted") == (variant == "lost"))
    }

    @Test("Data that was given up is not chosen, and an empty start needs consent and rises above the last recovery")
    func choices() {
        var scene = Scene()
        scene.loseMemory(of: "m-0", "m-1")
        scene.follow()
        var other = scene
        other.find([("m-0", 90), ("backup", 80), ("m-2", 70)])
        #expect(other.follow().contains("MemoryDataLost") && other.cluster.status.recovery?.approved == "backup")

        other = scene
        other.find([("m-2", 85), ("backup", 80)])
        other.cluster.status.recovery?.choices[0].lacksWritesOf = ["backup"]
        #expect(other.follow() == ["HistoriesDiffer"] && other.cluster.recoveredChoice == nil)

        other = scene
        other.find([("m-0", 90), ("backup", 80)])
        other.cluster.status.recovery?.choices[1].revision = nil
        other.cluster.spec.storage.acceptDataLoss = true
        #expect(other.follow() == ["StorageUnread"] && other.cluster.recoveredChoice == nil)
        other.now = other.now + .seconds(30)
        #expect(other.follow().contains("SurveyStarted"))

        scene.find([("m-0", 90)])
        #expect(scene.follow() == ["NothingToRestore"] && scene.follow() == [])
        scene.cluster.spec.storage.acceptDataLoss = true
        scene.cluster.status.restore = ClusterRestoreStatus()
        scene.cluster.status.restore?.revision = RevisionRaise.usual + 1
        scene.follow()
        #expect(scene.cluster.recoveredChoice?.isEmpty == true)
        #expect(RecoveryStep.restoringSpec(of: scene.cluster).restore?.revisionBump == 2 * RevisionRaise.usual)
    }
}
