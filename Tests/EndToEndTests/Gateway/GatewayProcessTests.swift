import Glibc
import Model
import Hosts
import TestSupport
import Testing
import Transport

/// The process of a gateway on its host, without a controller.
struct GatewayProcessTests {
    private struct Stage {
        let etcd: RealEtcd
        let host: LocalHost
        let configuration: GatewayConfiguration

        var directory: String { "\(etcd.scratchDirectory)/members/.gateways/one" }
        var processes: [Int32] { runningGateways(under: etcd.scratchDirectory) }

        func put(_ key: String) async throws {
            let result = try await ChildProcess.run(
                "/usr/bin/etcdctl",
                ["--endpoints=127.0.0.1:\(configuration.port)", "--command-timeout=50s", "put", key, "x"],
                timeout: .seconds(60))
            guard result.status == 0 else { throw TestSupportError(result.errors) }
        }

        /// Runs another process for the instance, which is expected to end.
        func refusal(_ options: String...) async throws -> String {
            try await ChildProcess.run(
                ControllerFixture.executable, ["gateway", "--data-dir=\(directory)"] + options, timeout: .seconds(60)
            ).errors
        }

        static func run(_ body: @Sendable (Stage) async throws -> Void) async throws {
            try await withRealEtcd { etcd in
                let engine = HTTPEngine()
                defer {
                    engine.shutdown()
                    endMembers(under: "\(etcd.scratchDirectory)/members")
                }
                var options = LocalHost.Options(root: "\(etcd.scratchDirectory)/members")
                options.program = ControllerFixture.executable
                var configuration = GatewayConfiguration()
                (configuration.instance, configuration.port) = ("one", try FreePort.next())
                (configuration.hold.maxWait, configuration.cluster.epoch) = (.seconds(60), 2)
                configuration.cluster.members = [GatewayMember(name: "m0", endpoint: etcd.endpoints[0])]
                try await body(
                    Stage(etcd: etcd, host: try LocalHost(options, engine: engine), configuration: configuration))
            }
        }
    }

    @Test("A killed instance runs again from what it has stored, and a removed one does not", .timeLimit(.minutes(5)))
    func supervised() async throws {
        try await Stage.run { stage in
            let host = stage.host
            var wanted = stage.configuration
            wanted.port = stage.etcd.members[0].clientPort
            let taken = await #expect(throws: (any Error).self) { try await host.runGateway(wanted) }
            #expect(taken.map { "\($0)" }?.contains("\(wanted.port)") == true)
            #expect(try await host.runGateway(stage.configuration).refusal == "")
            try await stage.put("first")
            var status = stat()
            #expect(stat("\(stage.directory)/configuration.json", &status) == 0 && status.st_mode & 0o077 == 0)

            let supervision = Task { await host.run() }
            defer { supervision.cancel() }
            let first = try #require(stage.processes.first)
            kill(first, SIGKILL)
            try await eventually("another process answers", timeout: .seconds(60)) {
                try await host.askGateway("one", GatewayOrder()).epoch == 2 && !stage.processes.contains(first)
            }
            try await stage.put("second")

            wanted = stage.configuration
            wanted.cluster.epoch = 1
            #expect(try await host.runGateway(wanted).epoch == 2)
            #expect(try host.gateways() == ["one"])
            try await host.removeGateway("one")
            #expect(try host.gateways() == [] && stage.processes == [])
            await #expect(throws: (any Error).self) { try await host.removeGateway("../one") }
        }
    }

    @Test("A new process takes the port without a failed write, but not during a hold", .timeLimit(.minutes(5)))
    func takeOver() async throws {
        try await Stage.run { stage in
            _ = try await stage.host.runGateway(stage.configuration)
            let first = try #require(stage.processes.first)
            var hold = GatewayOrder(.hold, id: "h")
            hold.duration = .seconds(600)
            _ = try await stage.host.askGateway("one", hold)
            #expect(try await stage.refusal("--take-over").contains("a hold or a drain is in effect"))
            #expect(try await stage.refusal().contains("another process serves"))
            _ = try await stage.host.askGateway("one", GatewayOrder(.release, id: "h"))

            let second = try await ChildProcess.start(
                ControllerFixture.executable, ["gateway", "--data-dir=\(stage.directory)", "--take-over"])
            var writes = 0
            repeat {
                try await stage.put("key-\(writes)")
                writes += 1
            } while second.isRunning && stage.processes.contains(first)
            try await stage.put("key-\(writes)")
            #expect(stage.processes == [second.pid])
            let keys = try await stage.etcd.etcdctl("get", "key-", "--prefix", "--keys-only")
            #expect(keys.split(separator: "\n").count == writes + 1)
            second.signal(SIGTERM)
            #expect(try await second.waitForExit(timeout: .seconds(60)) == 0)
        }
    }
}
