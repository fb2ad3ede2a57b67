import Model
import Synchronization
import System
public import Transport

/// Runs an agent as the first process of a Pod, whose members end with it.
///
/// It answers the readiness probe, takes its certificate from the Secret of the Pod, and at SIGTERM lets the controller
/// move gateways and the leadership away before the member stops.
public final class PodAgent: Sendable {
    /// How long the controller may take to stop the member; the Pod has 90 s in all.
    private static let patience: Duration = .seconds(45)
    /// A controller that has not called for so long is not waited for; it calls every 10 s.
    private static let absence: Duration = .seconds(25)
    /// How long a gateway still accepts clients, until the nodes have taken the Pod out of the Service.
    private static let propagation: Duration = .seconds(5)

    private let agent: HostAgent
    private let secret: String
    private let clientPort: Int
    private let readiness: PodReadiness
    private let probes: HTTPServer

    /// Begins to answer the probe.
    ///
    /// - Parameters:
    ///   - agent: The agent.
    ///   - secret: The path of the identity that the Pod has from its Secret.
    ///   - ports: The port of the probe, and that at which the member serves clients.
    ///   - engine: Asks the member.
    /// - Throws: `HTTPServerError` if the port cannot be used.
    public init(_ agent: HostAgent, secret: String, ports: (probe: Int, client: Int), engine: HTTPEngine) throws {
        let readiness = PodReadiness(host: agent.host, engine: engine)
        (self.agent, self.secret, self.readiness, clientPort) = (agent, secret, readiness, ports.client)
        var options = HTTPServerOptions()
        (options.address, options.port) = ("0.0.0.0", UInt16(clamping: ports.probe))
        (options.connectionLimit, options.bodyLimit) = (64, 1024)
        probes = try HTTPServer(options: options) { _ in
            let objection = await readiness.objection()
            return HTTPServerResponse(
                status: objection == nil ? 200 : 503, body: .bytes(Array("\(objection ?? "ready")\n".utf8)))
        }
    }

    /// Serves until the task is cancelled, and then ends the members and gateways.
    public func run() async {
        let log: PodLog = await PodLog(of: agent.host)
        // These keep serving while the Pod ends.
        let servers = Task {
            async let copied: Void = log.follow()
            async let probed: Void = probes.run()
            await agent.run()
            _ = await (probed, copied)
        }
        await followSecret()
        await Task { await depart() }.value
        servers.cancel()
        await servers.value
    }

    /// Takes each new certificate from the Secret, until the task is cancelled.
    private func followSecret() async {
        var known = agent.identity.credentials
        while (try? await Task.sleep(for: .seconds(2))) != nil {
            // A file that the kubelet is replacing is read again.
            guard let given = (try? HostIdentity(path: secret))?.credentials, given != known else { continue }
            known = given
            do {
                try agent.replace(given)
                agent.log(.info("The agent has taken a new certificate from its Secret"))
            } catch {
                agent.log(.warning("The new certificate in the Secret cannot be used: \(error)"))
            }
        }
    }

    private func depart() async {
        let host = agent.host
        let isReady = await readiness.objection() == nil
        host.isEnding.withLock { $0 = true }
        let deadline = ContinuousClock.now + Self.patience
        let homes = ((try? await host.homes()) ?? []).filter { $0.pid != nil }
        // A member behind a fence has no clients.
        let isServing = isReady && homes.contains { $0.clientURL.hasSuffix(":\(clientPort)") }
        if isServing { agent.log(.info("The Pod ends; the controller may stop its member first")) }
        for member in homes.compactMap(\.owner) {
            while isServing, .now < deadline, agent.timeSinceCall < Self.absence,
                (try? await host.isRunning(member)) == true
            {
                try? await Task.sleep(for: .milliseconds(100))
            }
            do {
                // etcd hands over the leadership by itself. The order stays, for a next Pod without a controller.
                try await host.supervisor.stop(try host.home(of: member), grace: .seconds(30), force: true)
            } catch {
                agent.log(.warning("\(member) has not stopped: \(error)"))
            }
        }
        for instance in (try? host.gateways()) ?? [] {
            try? await Task.sleep(for: Self.propagation)
            do {
                try await host.instances.stop(instance)
            } catch {
                agent.log(.warning("The gateway has not stopped: \(error)"))
            }
        }
    }
}
