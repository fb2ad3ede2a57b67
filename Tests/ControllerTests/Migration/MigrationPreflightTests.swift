import ControllerRuntime
import Etcd
import Hosts
import Members
import Model
import Replication
import Store
import TestSupport
import Testing
import Transport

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

    private static func preflight(
        _ parts: ControllerParts, _ change: (inout EtcdMigrationSpec) -> Void = { _ in }
    ) -> MigrationPreflight {
        var migration = EtcdMigration()
        migration.metadata = ObjectMeta(name: "move")
        migration.spec.sourceRef.name = "old"
        migration.spec.destinationRef.name = "new"
        change(&migration.spec)
        let executor = parts.services.migrationReconciler.executor
        return MigrationPreflight(
            work: executor.work(
                MigrationJobID(.check, migration.status, isOpen: false), of: migration, clock: SystemClock()),
            hosts: executor.hosts, staging: executor.staging, events: executor.events)
    }

    @Test(
        "A retired cluster is no source and no destination, and a stopped one is not asked", arguments: ["old", "new"])
    func retired(name: String) async throws {
        try await ControllerParts.run { parts in
            var cluster = try await parts.importCluster(name, at: ["http://127.0.0.1:1"])
            var retirement = ClusterRetirement()
            retirement.successor = "next"
            retirement.migration = "earlier"
            retirement.state = .stopped
            cluster.status.retirement = retirement
            _ = try await parts.store.updateStatus(cluster)
            let preflight = Self.preflight(parts) { $0.method = .copy }
            let refusal = await #expect(throws: MigrationFailure.self) { try await preflight.run() }
            #expect(refusal?.reason == "ClusterRetired")
            #expect(refusal?.description.contains("annotate ec \(name) lodestone.dev/release=next") == true)
            try await Self.preflight(parts) { $0.reverses = LocalReference(name: "earlier") }.requireNoRetirement()

            let failure = await #expect(throws: MigrationFailure.self) {
                name == "old" ? try await preflight.work.source() : try await preflight.work.destination()
            }
            #expect(failure?.reason == MigrationFailure.clusterUnavailable)
            #expect(failure?.description.contains("its members are stopped") == true)
        }
    }

    @Test("etcd says whether the controller has the rights that a method needs")
    func rights() async throws {
        try await withRealEtcd { etcd in
            try await ControllerParts.run { parts in
                let admin = EtcdClient(
                    engine: Self.preflight(parts).work.ends.engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
                _ = try await parts.importCluster("old", at: etcd.endpoints)
                let open = try await Self.preflight(parts).work.source()
                for user in ["root", "reader", "tenant"] {
                    try await admin.userAdd(user, password: "secret")
                    try await admin.roleAdd(user)
                    try await admin.userGrantRole(user, role: user)
                }
                try await admin.roleGrantPermission("reader", EtcdPermission(.read, on: .all))
                try await admin.roleGrantPermission("tenant", EtcdPermission(.read, on: .prefix("/one/")))
                try await admin.authEnable()
                for (user, allowed) in [("root", [.exact, .copy]), ("reader", [.copy]), ("tenant", [])]
                    as [(String, [MigrationMethod])]
                {
                    let client = EtcdClient(
                        engine: Self.preflight(parts).work.ends.engine, endpoint: admin.endpoint,
                        credentials: EtcdCredentials(user: user, password: "secret"))
                    // The record names no user, as with a login by certificate.
                    let source = MigrationEnd(
                        cluster: open.cluster, target: open.target, health: open.health, members: [("m", client)])
                    for method in [MigrationMethod.exact, .copy] {
                        var reason: String?
                        do {
                            try await Self.preflight(parts) { $0.method = method }.requireRights(at: source)
                        } catch let failure as MigrationFailure {
                            reason = failure.reason
                        }
                        #expect(reason == (allowed.contains(method) ? nil : "UserMissing"), "\(user), \(method)")
                    }
                }
            }
        }
    }

    @Test(
        "A destination that gets users needs TLS or a password",
        arguments: [([], false, true), (["tls"], false, false), (["tls"], true, true)] as [([String], Bool, Bool)])
    func login(without: [String], hasPassword: Bool, isAccepted: Bool) async throws {
        try await ControllerParts.run { parts in
            let preflight = Self.preflight(parts) { spec in
                spec.destination = MigrationDestination()
                spec.destination?.without = without
                spec.destination?.authSecretRef = hasPassword ? LocalReference(name: "root") : nil
            }
            let isPassed = (try? preflight.requireLogin(at: nil)) != nil
            #expect(isPassed == isAccepted)
        }
    }

    @Test("The advice for a source with users names only freezes that the spec permits", arguments: [false, true])
    func advice(hasSelection: Bool) {
        var migration = EtcdMigration()
        migration.spec.method = .copy
        migration.spec.selection = hasSelection ? [MigrationSelection()] : []
        let remedy = SourceFreeze.unsafeWithUsers(movesGateways: migration.spec.movesGateways).remedy
        for freeze in [MigrationFreeze.gateway, .none] {
            migration.spec.cutover.freeze = freeze
            let isValid = !migration.validate().contains { $0.path == "spec.cutover.freeze" }
            #expect(remedy.contains("spec.cutover.freeze to \(freeze.rawValue)") == isValid)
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
