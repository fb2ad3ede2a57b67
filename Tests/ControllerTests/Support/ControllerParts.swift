import ControllerRuntime
import Members
import Model
import Hosts
import Plans
import Store
import Telemetry
import TestSupport
import Transport

@testable import Controller

/// The services of the reconcilers, with a store in a directory of its own; tests run the passes themselves.
struct ControllerParts {
    let store: RecordStore
    let services: ControllerAssembly
    let wakeups: Wakeups
    let metrics: MetricsRegistry
    /// The directory with the homes of the members.
    let members: String
    /// The other machines, by name.
    let machines: [String: TestMachine]

    /// Takes a cluster through one stage.
    func take<Decider: WorkedStage>(_: Decider.Type, _ cluster: inout EtcdCluster) async throws -> Outcome? {
        var pass = ClusterPass(over: cluster, at: .now)
        let worker = WorkerFromParts<Decider>(parts: services.clusterParts)
        return try await worker.run(&cluster, in: &pass, events: services.events)
    }

    /// Provides the services, and removes everything at the end.
    ///
    /// - Parameters:
    ///   - loops: the options of the controller's loops; nil to run none.
    ///   - machines: the names of further machines.
    ///   - given: the directory, which then stays with its members; nil for a new one.
    ///   - name: the name of the store's directory.
    ///   - body: the test.
    /// - Throws: the error of the test.
    static func run(
        loops: ControllerLoops.Options? = nil, machines: [String] = [], in given: TemporaryDirectory? = nil,
        store name: String = "store",
        _ body: (ControllerParts) async throws -> Void
    ) async throws {
        let directory = try given ?? TemporaryDirectory("controller")
        // The members of these tests outlive the loops.
        defer { if given == nil, !machines.isEmpty { endMembers(under: directory.path) } }
        let engine = HTTPEngine(name: "members")
        defer { engine.shutdown() }
        let store = try await RecordStore.open(StoreOptions(directory: directory.file(name)))
        let metrics = MetricsRegistry()
        let wakeups = Wakeups()
        let others = try TestMachines(machines, in: directory.file("machines"), engine: engine)
        let services = ControllerAssembly(
            store: store, engine: engine,
            local: LocalProvider(
                try LocalHost(
                    LocalHost.Options(root: directory.file("members"), ports: FreePort.range(of: 40)), engine: engine),
                connector: others),
            archives: BackupArchives(
                defaultDirectory: directory.file("backups"), scratchDirectory: directory.file("scratch"),
                writer: "test", engine: engine),
            spools: MigrationSpools(in: directory.file("spools")), profileDirectory: directory.file("profiles"),
            trendDirectory: directory.file("trends"),
            events: EventRecorder(store: store, logger: .silent, metrics: metrics), wakeups: wakeups, logger: .silent)
        let parts: [any Component] =
            loops.map { ControllerLoops.components(services, options: $0, logger: .silent, metrics: metrics) }
            ?? [services.observer, services.deferrable]
        try await withThrowingTaskGroup { group in
            group.addTask { try await Manager(parts, logger: .silent).run() }
            do {
                try await body(
                    ControllerParts(
                        store: store, services: services, wakeups: wakeups, metrics: metrics,
                        members: directory.file("members"), machines: others.machines))
            } catch {
                group.cancelAll()
                while (await group.nextResult()) != nil {}
                await store.close()
                throw error
            }
            group.cancelAll()
            while (await group.nextResult()) != nil {}
        }
        await store.close()
    }

    @discardableResult
    func addMachine(_ name: String) async throws -> EtcdHost {
        var record = EtcdHost()
        record.metadata = ObjectMeta(name: name)
        record.spec.url = "https://127.0.0.1:1"
        return try await store.create(record)
    }

    /// The record of an imported cluster at these endpoints, stored.
    func importCluster(
        _ name: String, at endpoints: [String], _ change: (inout EtcdCluster) -> Void = { _ in }
    ) async throws -> EtcdCluster {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: name)
        cluster.spec.provider = .imported
        cluster.spec.endpoints = endpoints
        change(&cluster)
        return try await store.create(cluster)
    }

    /// Stores an inspection of a cluster, without an owner.
    func inspect(
        _ cluster: EtcdCluster, _ type: InspectionType, _ change: (inout EtcdInspection) -> Void = { _ in }
    ) async throws -> EtcdInspection {
        var inspection = EtcdInspection()
        inspection.metadata = ObjectMeta(name: "\(cluster.metadata.name)-\(type.rawValue.lowercased())")
        inspection.spec.clusterRef = LocalReference(name: cluster.metadata.name)
        inspection.spec.type = type
        change(&inspection)
        inspection.applyDefaults()
        return try await store.create(inspection)
    }
}
