import ControllerRuntime
import Hosts
import Members
import Model
import Testing

@testable import Controller
@testable import Plans

/// What a migration requires before it starts.
struct MigrationPreflightTests {
    /// Why there is no room for a database of this size; nil if there is.
    private static func objection(
        to size: Int64, in destination: EtcdCluster, _ parts: ControllerParts
    ) async throws -> String? {
        let migration = EtcdMigration()
        let executor = parts.services.migrationReconciler.executor
        let work = executor.work(
            MigrationJobID(.check, migration.status, isOpen: false), of: migration, clock: SystemClock())
        let preflight = MigrationPreflight(
            work: work, hosts: executor.hosts, staging: executor.staging, events: executor.events)
        do {
            try await preflight.requireRoom(size, in: destination)
            return nil
        } catch let error as MigrationFailure {
            return error.reason
        }
    }

    @Test(
        "The machines on which the destination would run need free disk space, not only the controller's",
        arguments: [(100, "NoMachineFits"), (1000, nil)] as [(Int64, String?)])
    func room(freeMebibytes: Int64, reason: String?) async throws {
        try await ControllerParts.run(machines: ["b"]) { parts in
            let hosts = parts.services.local.hosts
            for name in [hosts.own.name, "b"] {
                var record = EtcdHost()
                record.metadata = ObjectMeta(name: name)
                record.status.observedTime = .now
                record.status.disk = HostCapacity(
                    total: ByteCount(1 << 40), available: ByteCount(freeMebibytes << 20))
                _ = try hosts.connect(record)
                hosts.put(record, silence: nil)
            }
            var destination = EtcdCluster()
            destination.spec.size = 1
            #expect(try await Self.objection(to: 10 << 20, in: destination, parts) == reason)
        }
    }

    @Test(
        "Clients on other machines get no destination on a loopback address, unless a user accepts it",
        arguments: [
            ("https://10.0.0.1:2379", [], true), ("https://10.0.0.1:2379", ["placement"], false), ("", [], false),
        ]
            as [(String, [String], Bool)])
    func reach(endpoint: String, without: [String], isRefused: Bool) async throws {
        try await ControllerParts.run { parts in
            var (migration, source) = (EtcdMigration(), SourceProtection())
            migration.spec.destination = MigrationDestination()
            migration.spec.destination?.without = without
            source.networkEndpoint = endpoint
            let executor = parts.services.migrationReconciler.executor
            let preflight = MigrationPreflight(
                work: executor.work(
                    MigrationJobID(.check, migration.status, isOpen: false), of: migration, clock: SystemClock()),
                hosts: executor.hosts, staging: executor.staging, events: executor.events)
            let isAccepted = (try? preflight.requireReach(of: EtcdCluster(), from: source)) != nil
            #expect(isAccepted != isRefused)
        }
    }

    @Test(
        "The controller's disk needs space for the recorded changes, also if no member runs there",
        arguments: [(1 << 20, nil), (1 << 60, "NoSpace")] as [(Int64, String?)])
    func changes(size: Int64, reason: String?) async throws {
        try await ControllerParts.run { parts in
            var member = MemberStatus()
            // The space there is unknown.
            (member.name, member.host, member.peerURL) = ("orders2-0", "silent", "http://10.0.0.1:2")
            var destination = EtcdCluster()
            destination.status.members = [member]
            let objection = try await Self.objection(to: size, in: destination, parts)
            #expect(objection == reason)
        }
    }
}
