import Model
import Synchronization
import System
import Threads

/// Keeps the instances of gateways on this machine running.
///
/// Like members, their processes outlive this one.
final class GatewaySupervisor: Sendable {
    /// How often ended processes are looked for.
    private static let interval: Duration = .milliseconds(250)

    private let path: String
    private let program: String
    private let known: Mutex<[String: (gateway: SupervisedGateway, isWanted: Bool)]> = Mutex([:])
    /// Lets the changes of one instance wait for each other.
    private let turns: Limiter = Limiter()

    init(below root: MemberDirectory, program: String) { (path, self.program) = ("\(root.path)/.gateways", program) }

    /// The instances that have a directory.
    func instances() throws -> [String] { try (LocalFiles.names(in: path) ?? []).filter(Self.isName).sorted() }

    /// The ports of the stored configurations.
    var ports: [Int] {
        ((try? instances()) ?? []).compactMap { (try? directory(of: $0).configuration())?.port }
    }

    /// The logs of the supervised instances.
    var logPaths: [String] { known.withLock { Array($0.keys) }.compactMap { try? directory(of: $0).logPath } }

    func directory(of instance: String) throws -> GatewayDirectory {
        guard Self.isName(instance) else { throw GatewayFailure("\"\(instance)\" is not the name of an instance") }
        return GatewayDirectory("\(path)/\(instance)")
    }

    func run(_ configuration: GatewayConfiguration) async throws -> GatewayReport {
        try await turns.run(configuration.instance) {
            try await gateway(configuration.instance, isWanted: true).run(configuration)
        }
    }

    func ask(_ instance: String, _ order: GatewayOrder) async throws -> GatewayReport {
        try await gateway(instance).ask(order)
    }

    /// Ends an instance after its calls, and keeps its files.
    func stop(_ instance: String) async throws {
        try await turns.run(instance) { try await gateway(instance, isWanted: false).stop() }
    }

    func remove(_ instance: String) async throws {
        try await turns.run(instance) {
            let gateway = try gateway(instance, isWanted: false)
            try await gateway.stop()
            try await BlockingTask.run { try LocalFiles.removeTree(gateway.directory.path) }
            known.withLock { $0[instance] = nil }
        }
    }

    /// Supervises the instances that run, without starting any.
    func adopt() async {
        for instance in (try? instances()) ?? [] {
            _ = try? await turns.run(instance) {
                // After an error no process answers, and a controller decides.
                _ = try await ask(instance, GatewayOrder())
                _ = try gateway(instance, isWanted: true)
            }
        }
    }

    /// Lets ``run()`` start all stored instances, as after a restart of the machine.
    func wantAll() {
        for instance in (try? instances()) ?? [] { _ = try? gateway(instance, isWanted: true) }
    }

    /// Restarts ended processes until the task is cancelled.
    func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { await self.adopt() }
            while (try? await Task.sleep(for: Self.interval)) != nil {
                for (instance, entry) in known.withLock(\.self) where entry.isWanted {
                    guard await entry.gateway.isDue else { continue }
                    group.addTask {
                        // The next order of a controller reports the problem.
                        try? await self.turns.run(instance) {
                            // The turn before may have started or removed the instance.
                            guard self.known.withLock({ $0[instance]?.isWanted }) == true, await entry.gateway.isDue
                            else { return }
                            try await entry.gateway.restart()
                        }
                    }
                }
            }
        }
    }

    private func gateway(_ instance: String, isWanted: Bool? = nil) throws -> SupervisedGateway {
        let directory = try directory(of: instance)
        return known.withLock { known in
            let entry = known[instance] ?? (SupervisedGateway(directory, program: program), false)
            known[instance] = (entry.gateway, isWanted ?? entry.isWanted)
            return entry.gateway
        }
    }

    private static func isName(_ text: String) -> Bool {
        (1...64).contains(text.utf8.count)
            && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-") }
    }
}
