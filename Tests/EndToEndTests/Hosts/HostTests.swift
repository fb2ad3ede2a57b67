import Glibc
import Model
import TestSupport
import Testing

/// A controller and the agent of another machine, both on loopback, joined by the printed command.
@Suite(.timeLimit(.minutes(10)))
struct HostTests {
    private func shell(_ command: String) async throws -> ChildProcess.Output {
        try await ChildProcess.run("/bin/sh", ["-c", command])
    }

    private func isReady(_ name: String, _ controller: ControllerFixture) async throws -> Bool {
        try await controller.record(EtcdHost.self, name)?.status.conditions[.ready]?.status == .true
    }

    @Test("A machine joins with the printed command, serves the controller, and is removed")
    func life() async throws {
        try await ControllerFixture.run { controller, _ in
            defer { endMembers(under: controller.file("host")) }
            let (join, port) = (try await controller.invite(), try FreePort.next())
            let options = "--port \(port) --data-dir \(controller.file("host"))"
            let joined = try await shell("\(join) \(options)")
            #expect(joined.output == "This machine has joined as \"rack2\".\n", "\(joined.errors)")
            let again = try await shell("\(join) --data-dir \(controller.file("other"))")
            #expect(again.errors.contains("used or expired"), "\(again.errors)")
            #expect(again.status == 1)

            let ports = try FreePort.range(of: 20)
            let agent = try await controller.startAgent(ports)
            try await eventually("the machine answers the controller", timeout: .seconds(60)) {
                try await isReady("rack2", controller)
            }
            let record = try #require(try await controller.record(EtcdHost.self, "rack2"))
            #expect(record.spec.zone == "b")
            #expect(record.spec.url == "https://127.0.0.1:\(port)")
            #expect(record.status.certificateExpires != nil)

            let second = try await controller.startAgent(ports)
            #expect(try await second.waitForExit() == 1, "a second agent does not run in the same directory")
            try await controller.succeed("host", "remove", "rack2")
            try await eventually("the record is gone") {
                try await controller.record(EtcdHost.self, "rack2") == nil
            }
            try await agent.end()
        }
    }

    @Test(
        "A wrong clock and a slow disk of a machine are found, and both findings end with their cause",
        .enabled(if: SlowFile.isPossible && WrongClock.isPossible, "install strace and libfaketime"))
    func clockAndDisk() async throws {
        try await ControllerFixture.run { controller, _ in
            let home = controller.file("host")
            defer { endMembers(under: home) }
            func findings(
                _ codes: Set<String>, _ what: String, where isWanted: ([Finding]) -> Bool = { _ in true }
            ) async throws -> [Finding] {
                try await eventually("\(what)", timeout: .seconds(100)) { () -> [Finding]? in
                    guard let status = try await controller.record(EtcdInspection.self, "orders-checkup")?.status,
                        status.checks.contains(where: { $0.name == "host" && $0.verdict != .unknown })
                    else { return nil }
                    let found = status.findings.filter { ["HostClockDiffers", "HostDiskSlow"].contains($0.code) }
                    guard Set(found.map(\.code.rawValue)) == codes, isWanted(found) else {
                        throw TestSupportError("\(found)")
                    }
                    return found
                }
            }
            let joined = try await shell(
                "\(try await controller.invite()) --port \(try FreePort.next()) --data-dir \(home)")
            try #require(joined.status == 0, "\(joined.errors)")
            let ports = try FreePort.range(of: 20)
            let misled = try await controller.startAgent(ports, environment: WrongClock.environment)
            defer { misled.signal(SIGKILL) }
            try await controller.succeed("host", "drain", "local")
            try await controller.apply(
                ControllerFixture.manifest("orders", size: 1, more: "  inspections: {checkup: {interval: 2s}}"))
            try await controller.waitForCluster("orders")
            try await SlowFile.with("\(home)/members/.fsync-probe.new", of: misled.pid, delay: .milliseconds(1500)) {
                // An answer that arrives late shows a smaller difference, until the next answer.
                let found = try await findings(["HostClockDiffers", "HostDiskSlow"], "both are found") { found in
                    found.contains { $0.message.contains(/is (598|599|600)s ahead/) }
                }
                #expect(found.allSatisfy { $0.members == ["orders-0"] && $0.message.contains("of rack2") }, "\(found)")
            }
            try await misled.end()
            let agent = try await controller.startAgent(ports)
            defer { agent.signal(SIGKILL) }
            _ = try await findings([], "a machine with a correct clock and a fast disk is silent")
            try await agent.end()
        }
    }
}
