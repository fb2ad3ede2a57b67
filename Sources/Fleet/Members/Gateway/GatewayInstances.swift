import System
package import Model
import Hosts
package import Plans

/// Reaches the instances of gateways through their hosts.
///
/// No call throws: an instance answers, fails or is silent, and none delays the others.
package struct GatewayInstances: Sendable {
    package struct Answer: Sendable {
        package let gateway: String
        package let instance: GatewayInstanceStatus
        /// The report; nil if the instance gave none.
        package let report: GatewayReport?
        /// Why there is no report.
        package let silence: String
    }

    /// How much longer than the instance may wait the controller waits for its host.
    private static let margin: Duration = .seconds(5)
    /// How long a start or an end of a process may take; an ending one first finishes its calls.
    private static let processLimit: Duration = .seconds(30)

    private let hosts: HostBoard
    private let list: @Sendable (_ namespace: String) async throws -> [EtcdGateway]

    /// Creates the service; `list` reads the gateways of a namespace from the store.
    package init(hosts: HostBoard, list: @escaping @Sendable (_ namespace: String) async throws -> [EtcdGateway]) {
        (self.hosts, self.list) = (hosts, list)
    }

    // MARK: Orders

    /// The gateways that serve a cluster, as they are stored now.
    package func gateways(of cluster: EtcdCluster) async throws -> [EtcdGateway] {
        try await list(cluster.metadata.namespace).filter { $0.route?.cluster == cluster.metadata.name }
    }

    /// Sends an order to all instances of the gateways of a cluster; the result is empty if it has none.
    package func send(_ order: GatewayOrder, toGatewaysOf cluster: EtcdCluster) async throws -> [Answer] {
        await send(order, to: try await gateways(of: cluster))
    }

    /// Sends an order to all instances of gateways, also to those that are new or leave.
    package func send(_ order: GatewayOrder, to gateways: [EtcdGateway]) async -> [Answer] {
        await send(to: gateways) { _ in order }
    }

    /// Sends each gateway's own order to all its instances.
    package func send(to gateways: [EtcdGateway], _ order: @Sendable (EtcdGateway) -> GatewayOrder) async -> [Answer] {
        let answers = await withTaskGroup(of: Answer.self) { group in
            for gateway in gateways {
                for instance in gateway.status.instances {
                    group.addTask { [order = order(gateway)] in await answer(of: instance, of: gateway, to: order) }
                }
            }
            return await group.reduce(into: []) { $0.append($1) }
        }
        return answers.sorted { ($0.gateway, $0.instance.number) < ($1.gateway, $1.instance.number) }
    }

    private func answer(
        of instance: GatewayInstanceStatus, of gateway: EtcdGateway, to order: GatewayOrder
    ) async -> Answer {
        let (report, silence): (GatewayReport?, String) =
            switch await ask(instance, of: gateway, order) {
            case .report(let report): (report, "")
            case .failed(let problem): (nil, problem)
            case .silent(let reason): (nil, "machine \(instance.host) does not answer: \(reason)")
            case .hostGone, .removed: (nil, "the controller no longer has machine \(instance.host)")
            }
        return Answer(gateway: gateway.metadata.name, instance: instance, report: report, silence: silence)
    }

    // MARK: Single instances

    /// Sends an order to one instance.
    package func ask(
        _ instance: GatewayInstanceStatus, of gateway: EtcdGateway, _ order: GatewayOrder
    ) async -> GatewayResult {
        await call(instance.host, limit: order.patience + Self.margin) {
            .report(try await $0.askGateway(gateway.key(of: instance), order))
        }
    }

    /// Starts an instance if it does not run, and gives it its configuration.
    package func run(_ instance: GatewayInstanceStatus, with configuration: GatewayConfiguration) async -> GatewayResult
    {
        await call(instance.host, limit: Self.processLimit) { host in
            // While an instance listens, no other process gets its port.
            if instance.phase != .serving { try await host.reservePorts([instance.port]) }
            return .report(try await host.runGateway(configuration))
        }
    }

    /// Ends an instance; its host keeps the port for the gateway.
    package func remove(_ instance: GatewayInstanceStatus, of gateway: EtcdGateway) async -> GatewayResult {
        await call(instance.host, limit: Self.processLimit) { host in
            try await host.keepPort(instance.port, for: gateway.portOwner)
            try await host.removeGateway(gateway.key(of: instance))
            try await host.retirePorts([instance.port])
            return .removed
        }
    }

    // MARK: Hosts

    /// Why a host cannot start an instance at a port; nil if it can, or if any port will do.
    package func objection(of name: String, toPort port: Int?) async -> String? {
        guard let port, let host = hosts[name], !hosts.isSilent(name) else { return nil }
        do {
            let used: [Int] = try await Self.within(Self.margin) { try await host.portsInUse(among: [port]) }
            return used.isEmpty ? nil : "has another process at port \(port)"
        } catch {
            return "cannot be asked (\(Self.text(of: error)))"
        }
    }

    /// The free ports that hosts keep for a gateway, by their names; a host that gives no answer is missing.
    package func formerPorts(of gateway: EtcdGateway, on names: [String]) async -> [String: [Int]] {
        let owner: String = gateway.portOwner
        return await withTaskGroup(of: (String, [Int]?).self) { group in
            for name in names {
                guard let host = hosts[name], !hosts.isSilent(name) else { continue }
                group.addTask { (name, await Self.keptPorts(on: host, for: owner)) }
            }
            return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
        }
    }

    /// Nil if the host gives no answer.
    ///
    /// A host that refuses has no port to give: an agent of 1.3.0 keeps none, and one that cannot read its list
    /// allocates none either.
    private static func keptPorts(on host: any MemberHost, for owner: String) async -> [Int]? {
        do {
            return try await within(margin) { try await host.keptPorts(for: owner) }
        } catch let error as HostError where error.code != .failed {
            return nil
        } catch {
            return error is Overdue || error is CancellationError ? nil : []
        }
    }

    package func allocatePort(on name: String) async throws -> Int {
        let host = try hosts.named(name)
        return try await Self.within(Self.margin) { try await host.allocatePorts(1)[0] }
    }

    /// The names of all instances on a host; nil if it gives no answer.
    package func keys(on name: String) async -> [String]? {
        guard let host = hosts[name], !hosts.isSilent(name) else { return nil }
        return try? await Self.within(Self.margin) { try await host.gateways() }
    }

    /// Ends an instance that its gateway no longer lists; returns whether it has ended.
    package func remove(_ key: String, from name: String) async -> Bool {
        let result = await call(name, limit: Self.processLimit) { host in
            try await host.removeGateway(key)
            return .removed
        }
        return if case .removed = result { true } else { false }
    }

    private func call(
        _ name: String, limit: Duration, _ work: @escaping @Sendable (any MemberHost) async throws -> GatewayResult
    ) async -> GatewayResult {
        guard let host = hosts[name] else {
            return hosts.others.contains(name) ? .silent("its record cannot be used") : .hostGone
        }
        // After the start of a controller, a host counts as silent until its first heartbeat.
        guard !hosts.isSilent(name) || hosts.expectsAnswers else { return .silent("the last heartbeat got no answer") }
        do {
            return try await Self.within(limit) { try await work(host) }
        } catch let error as HostError where error.code != .failed {
            return .silent(error.detail)
        } catch  where error is Overdue || error is CancellationError {
            return .silent("the call did not end within \(limit.goText)")
        } catch {
            return .failed(Self.text(of: error))
        }
    }

    private struct Overdue: Error, CustomStringConvertible {
        var description: String { "the call took too long" }
    }

    private static func text(of error: any Error) -> String {
        (error as? HostError)?.detail ?? "\(error)".withoutFullStop
    }

    private static func within<Result: Sendable>(
        _ limit: Duration, _ work: @escaping @Sendable () async throws -> Result
    ) async throws -> Result {
        try await withTimeLimit(limit, late: { Overdue() }, work)
    }
}
