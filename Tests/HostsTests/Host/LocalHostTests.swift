import TestSupport
import Testing
import Transport

@testable import Hosts

@Suite("This machine as a host", .timeLimit(.minutes(10)))
struct LocalHostTests {
    @Test("It keeps every promise of a host")
    func conformance() async throws {
        let root = try TemporaryDirectory("host")
        let engine = HTTPEngine(name: "host")
        defer { engine.shutdown() }
        let ports = try FreePort.range(of: 20)
        let host = try LocalHost(LocalHost.Options(root: root.file("members"), ports: ports), engine: engine)
        try await MemberHostConformance(host, engine: engine).run()
    }

    @Test("After a restart, the ports of stopped members are not allocated")
    func ports() async throws {
        let root = try TemporaryDirectory("host")
        let engine = HTTPEngine(name: "host")
        defer { engine.shutdown() }
        let ports = try FreePort.range(of: 4)
        let host = try LocalHost(LocalHost.Options(root: root.file("members"), ports: ports), engine: engine)
        let identity = MemberIdentity(cluster: "team/orders", clusterUID: "u", incarnation: "i", member: "m0")
        let urls = ports.prefix(2).map { "http://127.0.0.1:\($0)" }
        try host.home(of: identity).claim(for: identity, at: MemberAddresses(client: urls[0], peer: urls[1]))
        await host.adoptMembers()
        #expect(try host.allocatePorts(2) == Array(ports.suffix(2)))
    }
}
