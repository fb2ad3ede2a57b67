import Etcd
import Model
import Synchronization
import Telemetry
import TestSupport
import Transport

@testable import Gateway

/// A gateway in the process of the test, with what it has stored.
final class TestGateway: Sendable {
    static let engine = HTTPEngine(name: "gateway-tests")
    static let logger = Logger(label: "gateway", sink: .standardError(format: .text))

    let port: Int
    private let bounds: GatewayBounds
    private let disk: Disk
    private let current: Mutex<GatewayServer>

    /// What the gateway has stored, and whether storing fails.
    final class Disk: Sendable {
        let state: Mutex<(configuration: GatewayConfiguration, isFull: Bool)>

        init(_ configuration: GatewayConfiguration) { state = Mutex((configuration, false)) }

        func store(_ configuration: GatewayConfiguration) throws {
            try state.withLock {
                guard !$0.isFull else { throw TestSupportError("no space left") }
                $0.configuration = configuration
            }
        }
    }

    /// Starts a gateway at a free port.
    ///
    /// Its calls wait for minutes, because a loaded machine elects slowly.
    init(
        _ cluster: GatewayCluster, bounds: GatewayBounds = GatewayBounds(),
        _ change: (inout GatewayConfiguration) throws -> Void = { _ in }
    ) throws {
        var configuration = GatewayConfiguration()
        (configuration.instance, configuration.gateway) = ("test-0", "default/test")
        (configuration.port, configuration.cluster) = (try FreePort.next(), cluster)
        configuration.hold.maxWait = .seconds(180)
        try change(&configuration)
        if configuration.endpoints.isEmpty {
            configuration.endpoints = [
                "\(configuration.tls == nil ? "http" : "https")://127.0.0.1:\(configuration.port)"
            ]
        }
        let disk = Disk(configuration)
        (port, self.bounds, self.disk) = (configuration.port, bounds, disk)
        current = Mutex(try GatewayServer(configuration, bounds: bounds, logger: Self.logger) { try disk.store($0) })
    }

    /// Runs `body` with a gateway before `etcd` that knows the leader, and stops the gateway afterwards.
    static func with<Result>(
        _ etcd: RealEtcd, bounds: GatewayBounds = GatewayBounds(),
        configure: (inout GatewayConfiguration) throws -> Void = { _ in },
        _ body: (TestGateway) async throws -> Result
    ) async throws -> Result {
        let gateway = try TestGateway(GatewayCluster(etcd), bounds: bounds, configure)
        do {
            try await gateway.wait("all members answer") { $0.reachable.count == etcd.members.count }
            let result = try await body(gateway)
            await gateway.server.halt()
            return result
        } catch {
            await gateway.server.halt()
            throw error
        }
    }

    var server: GatewayServer { current.withLock { $0 } }
    var stored: GatewayConfiguration { disk.state.withLock { $0.configuration } }
    var url: String { "\(stored.tls == nil ? "http" : "https")://127.0.0.1:\(port)" }

    /// A client that logs in and repeats reads, as the product's own do.
    func client(tls: TLSOptions? = nil, credentials: EtcdCredentials? = nil) throws -> EtcdClient {
        EtcdClient(
            engine: Self.engine, endpoint: try Endpoint(url: url, tls: tls), credentials: credentials,
            timeout: .seconds(180))
    }

    /// A channel for calls with any bytes, which shows every error.
    func channel(tls: TLSOptions? = nil) throws -> GRPCChannel {
        GRPCChannel(engine: Self.engine, endpoint: try Endpoint(url: url, tls: tls))
    }

    /// Gives an order that lasts and waits for minutes, unless `change` says otherwise.
    @discardableResult
    func obey(
        _ action: GatewayOrder.Action, _ id: String = "", _ change: (inout GatewayOrder) -> Void = { _ in }
    ) async -> GatewayReport {
        var order = GatewayOrder(action, id: id)
        (order.duration, order.patience) = (.seconds(600), .seconds(120))
        change(&order)
        return await server.obey(order)
    }

    /// Sends a changed copy of the stored configuration, without its seal, as the controller would.
    @discardableResult
    func configure(_ change: (inout GatewayConfiguration) throws -> Void) async rethrows -> GatewayReport {
        var configuration = stored
        configuration.seal = nil
        try change(&configuration)
        return await obey(.configure) { $0.configuration = configuration }
    }

    /// Waits for a report that meets a condition.
    @discardableResult
    func wait(_ what: String, _ condition: (GatewayReport) -> Bool) async throws -> GatewayReport {
        try await eventually(what, timeout: .seconds(60)) { () -> GatewayReport? in
            let report = await obey(.report)
            return condition(report) ? report : nil
        }
    }

    /// Ends the gateway as a kill does, and starts it again from what it has stored.
    func restart() async throws {
        await server.halt()
        // A child process of another test may hold a copy of the socket for an instant.
        let next = try await eventually("the port is free") { [disk] () -> GatewayServer? in
            try GatewayServer(stored, bounds: bounds, logger: Self.logger) { try disk.store($0) }
        }
        current.withLock { $0 = next }
    }

    func setDiskFull(_ isFull: Bool) { disk.state.withLock { $0.isFull = isFull } }
}

extension GatewayCluster {
    /// The members of a running cluster, without certificates.
    init(_ etcd: RealEtcd, name: String = "first", epoch: Int64 = 1, continuesHistory: Bool = false) {
        self.init()
        (self.name, self.epoch, self.continuesHistory) = (name, epoch, continuesHistory)
        members = etcd.members.map { GatewayMember(name: $0.name, endpoint: $0.clientURL) }
    }
}

extension RealEtcd {
    /// A client that bypasses the gateway.
    func direct(_ index: Int = 0, tls: TLSOptions? = nil, credentials: EtcdCredentials? = nil) throws -> EtcdClient {
        EtcdClient(
            engine: TestGateway.engine, endpoint: try Endpoint(url: endpoints[index], tls: tls),
            credentials: credentials, timeout: .seconds(60))
    }
}
