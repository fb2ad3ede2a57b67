import Model
import TestSupport
import Testing

/// Members as Pods, under a real API server, scheduler and controller manager.
@Suite(.enabled(if: PodRig.isPossible, PodRig.needs), .timeLimit(.minutes(20)))
struct PodTests {
    @Test("A cluster in Pods outlives an eviction, a lost claim, its API server and its controller")
    func life() async throws {
        try await PodStory.run { story, controller in
            let (faults, changes) = (PodFaults(story: story), PodChanges(story: story))
            try await story.chapter("create") { try await changes.expectSpread() }
            try await story.chapter("other namespace") { try await changes.useFromOtherNamespace() }
            try await story.chapter("new controller") { try await faults.restartController(&controller) }
            try await story.chapter("eviction") { try await faults.evictLeader() }
            try await story.chapter("lost claim") { try await faults.loseClaim() }
            try await story.chapter("lost API server") { try await faults.loseAPIServer() }
            try await story.chapter("scale down") { try await changes.scaleDown() }
            try await story.chapter("deletion") { try await changes.deleteAndUndelete() }
        }
    }

    @Test("Through a gateway in Pods, no call fails while all nodes are drained in turn")
    func drain() async throws {
        try await PodStory.run(through: .gateway) { story, _ in
            for _ in 0..<Soak.rounds(1, long: 5) {
                try await story.chapter("drain") { try await PodFaults(story: story).drainAllNodes() }
            }
        }
    }

    @Test("Limits, images, the quota and the version change without a lost quorum")
    func changes() async throws {
        try await PodStory.run { story, _ in
            let changes = PodChanges(story: story)
            try await story.chapter("unschedulable") { try await changes.askForTooMuch() }
            try await story.chapter("quota") { try await changes.raiseQuota() }
            try await story.chapter("resources") { try await changes.changeResources() }
            if Soak.isLong { try await story.chapter("image") { try await changes.changeImage() } }
            try await story.chapter("upgrade") { try await changes.upgrade(fromImage: true) }
        }
    }

    @Test("The only member outlives refused Pods, a LimitRange, a full quota, edits of its objects and lost records")
    func neighbours() async throws {
        try await PodRig.run { rig in
            try await ControllerFixture.run(extraArguments: PodRig.controllerArguments) { controller, process in
                let neighbours = PodNeighbours(rig: rig, controller: controller)
                try await neighbours.createUnderLimits()
                try await neighbours.changeTemplate()
                try await neighbours.selectNodes()
                try await neighbours.editObjects()
                try await neighbours.takeOver(&process)
            }
        }
    }

    @Test("A cluster that only the controller's machine reaches migrates to a Pod")
    func migration() async throws {
        try await PodRig.run { rig in
            let versions = ["--etcd-dir", try #require(RealEtcd.Version.v3_5_16.directory)]
            try await ControllerFixture.run(extraArguments: versions) { controller, _ in
                try await rig.addPool(to: controller, versions: [.v3_5_16])
                try await controller.apply(ControllerFixture.manifest("orders", size: 1, version: EtcdNumber.v3_5_16))
                let source = try await controller.waitForCluster("orders").status.members[0].endpoint
                #expect(source.contains("//127.0.0.1:"))
                _ = try await Etcdctl.run(source, ["put", "colour", "green"])
                try await controller.succeed(
                    "migrate", "orders", "copy", "--pool", "kubernetes", "--size", "1", timeout: .seconds(180))
                try await controller.succeed("migrate", "approve", "orders-to-copy")
                let features = FeatureCase(.migrate, .v3_5_16, .pods, .nothing, .tls)
                let copy = FeatureCluster(features: features, controller: controller, imported: nil, name: "copy")
                try await copy.settle()
                let access = try await copy.access
                #expect(access.endpoints.allSatisfy { $0.contains("//default-copy-0.") })
                let found = try await ClientAccess.succeed("the key is read") {
                    try await access.etcdctl("get", "colour")
                }
                #expect(found.contains("green"))
            }
        }
    }

    @Test(
        "Members are replaced after a silent node and an emptied volume", .enabled(if: Soak.isLong, "make soak runs it")
    )
    func replacements() async throws {
        try await PodStory.run { story, _ in
            try await story.chapter("silent node") { try await PodFaults(story: story).silenceNode() }
            try await story.chapter("lost files") { try await PodFaults(story: story).loseFiles() }
        }
    }

    @Test(
        "A cluster moves to a machine and back, and gets an added release",
        .enabled(if: Soak.isLong, "make soak runs it"))
    func moves() async throws {
        try await PodStory.run { story, _ in
            try await story.chapter("move") { try await PodChanges(story: story).moveToMachineAndBack() }
            try await story.chapter("upgrade") { try await PodChanges(story: story).upgrade(fromImage: false) }
        }
    }
}
