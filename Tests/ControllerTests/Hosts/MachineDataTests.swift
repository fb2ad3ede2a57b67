import Archive
import ControllerRuntime
import Etcd
import Glibc
import Hosts
import Model
import Store
import TestSupport
import Testing
import Transport

@testable import Controller
@testable import Members
@testable import Plans

/// Clusters over several machines that get their data back: from a backup, without their records, and after most of
/// their members lost it.
@Suite(.timeLimit(.minutes(15)))
struct MachineDataTests {
    private static let machines = ["b", "c", "d"]
    private static let keys = Set((0..<50).map { "key-\($0)" })

    @Test("A backup is restored to several machines, its members are adopted, and recovered although a machine is gone")
    func dataReturns() async throws {
        let directory = try TemporaryDirectory("controller")
        defer { endMembers(under: directory.path) }
        let places = try await Self.restore(in: directory)
        try await ControllerParts.run(
            loops: ControllerLoops.Options(), machines: Self.machines, in: directory, store: "new-store"
        ) { parts in
            let fleet = TestFleet(parts: parts)
            try await fleet.addMachines()
            var cluster = EtcdCluster()
            cluster.metadata = ObjectMeta(name: "copy")
            cluster.metadata.annotations[EtcdCluster.adoptionKey] = "true"
            cluster.spec.version = TestFleet.version
            try await parts.store.create(cluster)
            #expect(try await fleet.hosts(of: "copy") { $0.count == 3 } == places)
            #expect(try await TestWriter(parts: parts, to: "copy").keys() == Self.keys)
            try await Self.recover(fleet, places)
        }
    }

    @Test("The controller passes the snapshot of a migration on to a machine that cannot reach the source")
    func unreachableSource() async throws {
        try await ControllerParts.run(loops: ControllerLoops.Options(), machines: ["b"]) { parts in
            let fleet = TestFleet(parts: parts)
            try await Self.createSource(fleet)
            try await fleet.addMachines()
            let machine = try #require(parts.machines["b"])
            machine.isBehindFirewall = true
            try await fleet.change(HostName.own) { $0.spec.unschedulable = true }
            #expect(try await Self.fillDestination(fleet, size: 1).status.members.map(\.hostName) == ["b"])
            #expect(machine.calls.contains("refused"))
        }
    }

    @Test("A machine that gets a snapshot from another one also gets the raise of its revision")
    func passedRaise() async throws {
        try await ControllerParts.run(loops: ControllerLoops.Options(), machines: ["b"]) { parts in
            let (fleet, local) = (TestFleet(parts: parts), parts.services.local)
            try await Self.createSource(fleet)
            try await fleet.addMachines()
            let machine = try #require(parts.machines["b"])
            var copy = try await parts.store.get(EtcdCluster.self, named: "orders", in: "default")
            (copy.metadata.name, copy.metadata.uid) = ("copy", "copy")
            let source = try Endpoint(url: copy.status.members[0].endpoint)
            _ = try await local.staging.stage(
                .member(source, nil, etcdVersion: TestFleet.version, subject: "it"), for: copy)
            let changes = SnapshotChanges(
                of: ClusterIncarnation(namespace: "default", name: "orders", incarnation: "i"),
                in: .directory(machine.path),
                keys: nil, through: 51, etcdVersion: TestFleet.version, revisionBump: 1000)
            let raised = try await local.staging.replay(changes, for: copy) { _ in }.content
            copy.status.members[0].host = "b"
            #expect(raised.revision == 1051 && raised.compactRevision == 1051 && raised.liveKeys == 50)
            let figures = DataFigures(of: raised, etcdVersion: TestFleet.version)
            try await local.staging.createData(of: copy, matching: figures) { _ in }
            await #expect(throws: Never.self) {
                try await machine.verifyData(of: copy.identity(of: copy.status.members[0]), matching: figures)
            }
        }
    }

    @Test(
        "Only a host on the controller's machine fetches a snapshot from a loopback address",
        arguments: [
            ("127.0.0.1", "10.0.0.2", false), ("localhost", "orders-0.etcd.svc", false), ("::1", "10.0.0.2", false),
            ("127.0.0.1", "127.0.0.2", true), ("10.0.0.1", "10.0.0.2", true), ("etcd.example", "127.0.0.2", true),
        ])
    func loopbackSource(address: String, host: String, fetches: Bool) {
        #expect(SnapshotStaging.isSamePlace(address, forHostAt: host) == fetches)
    }

    private static func createSource(_ fleet: TestFleet) async throws {
        var source = EtcdCluster()
        source.metadata = ObjectMeta(name: "orders")
        (source.spec.version, source.spec.size) = (TestFleet.version, 1)
        try await fleet.parts.store.create(source)
        _ = try await fleet.hosts(of: "orders") { $0.count == 1 }
        try await TestWriter(parts: fleet.parts).put(keys)
    }

    /// Fills a cluster, backs it up and restores the backup; returns the machines of the new members.
    private static func restore(in directory: TemporaryDirectory) async throws -> [String] {
        var places: [String] = []
        try await ControllerParts.run(
            loops: ControllerLoops.Options(), machines: machines, in: directory
        ) { parts in
            let fleet = TestFleet(parts: parts)
            try await fleet.addMachines()
            try await createSource(fleet)
            var backup = EtcdBackup()
            backup.metadata = ObjectMeta(name: "first")
            backup.spec.clusterRef = LocalReference(name: "orders")
            try await parts.store.create(backup)
            try await eventually("the backup succeeds", timeout: .seconds(30)) {
                try await parts.store.get(EtcdBackup.self, named: "first", in: "default").status.phase == .succeeded
            }
            var copy = EtcdCluster()
            copy.metadata = ObjectMeta(name: "copy")
            copy.spec.version = TestFleet.version
            copy.spec.restore = ClusterRestore()
            copy.spec.restore?.backupRef = LocalReference(name: "first")
            try await parts.store.create(copy)
            places = try await fleet.hosts(of: "copy") { Set($0).count == 3 }
            #expect(try await TestWriter(parts: parts, to: "copy").keys() == keys)
            try await migrate(fleet)
        }
        return places
    }

    /// The destination of a migration is filled on its machines, and follows its source there.
    private static func migrate(_ fleet: TestFleet) async throws {
        let moved = try await fillDestination(fleet, size: 3)
        #expect(Set(moved.status.members.map(\.hostName)).count == 3)
        #expect(moved.status.restore?.fence.values.allSatisfy { $0.hasPrefix("https://") } ?? false)
        try await fleet.parts.store.delete(fleet.parts.store.get(EtcdMigration.self, named: "move", in: "default"))
        try await fleet.parts.store.delete(moved)
    }

    /// Starts a migration, and returns its destination when it is proven to be equal to the source.
    private static func fillDestination(_ fleet: TestFleet, size: Int) async throws -> EtcdCluster {
        var migration = EtcdMigration()
        migration.metadata = ObjectMeta(name: "move")
        migration.spec.sourceRef = LocalReference(name: "orders")
        migration.spec.destinationRef = LocalReference(name: "moved")
        migration.spec.destination = MigrationDestination()
        migration.spec.destination?.size = size
        try await fleet.parts.store.create(migration)
        try await eventually("the destination is equal to the source", timeout: .seconds(90), poll: .milliseconds(200))
        {
            let found = try await fleet.parts.store.get(EtcdMigration.self, named: "move", in: "default")
            return found.status.phase == .ready
        }
        return try await fleet.parts.store.get(EtcdCluster.self, named: "moved", in: "default")
    }

    /// One member loses its data, and the machine of another one never returns.
    private static func recover(_ fleet: TestFleet, _ places: [String]) async throws {
        let store = fleet.parts.store
        let others = places.compactMap { fleet.parts.machines[$0] }
        let (emptied, gone) = (try #require(others.first), try #require(others.last))
        let record = try await store.get(EtcdCluster.self, named: "copy", in: "default")
        for machine in [emptied, gone] {
            for pid in runningMembers(under: "\(machine.path)/default/copy") { suspend(pid) }
        }
        let home = "\(emptied.path)/default/copy/\(record.status.incarnation)"
        try #require(rename(home, "\(emptied.path)/lost") == 0)
        gone.isSilent = true
        endMembers(under: emptied.path)
        try await eventually("the quorum is lost", timeout: .seconds(60), poll: .milliseconds(200)) {
            try await store.get(EtcdCluster.self, named: "copy", in: "default").status.phase == .quorumLost
        }
        let refused = try await fleet.operate(.survey, on: "copy")
        #expect(refused.message.contains("lodestone host remove \(gone.name)"), "\(refused.message)")

        try await store.delete(store.get(EtcdHost.self, named: gone.name))
        try await eventually("the machine is removed") { fleet.parts.services.local.hosts[gone.name] == nil }
        let survey = try await fleet.operate(.survey, on: "copy")
        #expect(survey.state == .succeeded, "\(survey.message)")
        let choices = try await store.get(EtcdCluster.self, named: "copy", in: "default").status.recovery?.choices ?? []
        let best = try #require(choices.first)
        #expect(best.keys == 50 && choices.count { $0.revision != nil } == 1, "\(choices)")
        let result = try await fleet.operate(.recover, on: "copy", member: best.name)
        #expect(result.state == .succeeded, "\(result.message)")
        let new = try await fleet.hosts(of: "copy") { $0.count == 3 }
        #expect(!new.contains(gone.name))
        #expect(try await TestWriter(parts: fleet.parts, to: "copy").keys() == keys)
    }
}
