import Glibc
import Model
import TestSupport
import Testing

/// What a cut-over must leave to the clients of a gateway.
@Suite(.timeLimit(.minutes(15)), .enabled(if: RealEtcd.isAvailable(.v3_5_30), "an etcd is missing"))
struct GatewayCutOverTests {
    private static func create(_ name: String, _ more: String, _ fixture: ControllerFixture) async throws {
        try await fixture.apply(ControllerFixture.manifest(name, size: 1, more: more))
        try await fixture.succeed("wait", "ec/\(name)", "--timeout", "4m", timeout: .seconds(300))
    }

    @Test("A controller that stops during a cut-over leaves no seal, and unchanged passwords are not set again")
    func stop() async throws {
        try await ControllerFixture.run { fixture, controller in
            let users = """
                  args: {bcrypt-cost: "4"}
                  auth: {enabled: true, secretRef: {name: root}, users: [{name: app, secretRef: {name: app}}]}
                """
            try await Self.create("a", users, fixture)
            try await fixture.succeed("expose", "a", "--timeout", "4m", timeout: .seconds(300))
            let access = ClientAccess(
                endpoints: try #require(try await fixture.record(EtcdGateway.self, "a")).status.endpoints,
                password: try #require(try await fixture.record(Secret.self, "root")?.text("password")))
            try await fixture.succeed("migrate", "a", "b", "--automatic", "--wait=false")
            var found = glob_t()
            defer { globfree(&found) }
            try #require(glob(fixture.data + "/members/.gateways/*/gateway.log", 0, nil, &found) == 0)
            let log = String(cString: try #require(found.gl_pathv[0]))
            try await eventually("the gateway is sealed", timeout: .seconds(300), poll: .milliseconds(1)) {
                readTextFile(log)?.contains("Sealed") == true
            }
            controller.signal(SIGTERM)
            #expect(try await controller.waitForExit(timeout: .seconds(120)) == 0)
            try await ClientAccess.succeed("the gateway serves") { try await access.etcdctl("put", "a", "1") }

            controller = try await fixture.start()
            try await fixture.waitUntilReady()
            _ = try await fixture.wait(for: EtcdCluster.self, "b", until: "has its users", timeout: .seconds(240)) {
                $0.status.conditions["UsersReady"]?.status == .true
            }
            let lines = try await fixture.succeed("logs", "b")
            #expect(!lines.isEmpty && !lines.contains("changed a password"))
        }
    }

    @Test(
        "A new client gets the files for a gateway that keeps the authority of a deleted source",
        arguments: ["  tls: {automatic: true}", ""])
    func authority(ofDestination tls: String) async throws {
        try await ControllerFixture.run { fixture, _ in
            try await Self.create("a", "  tls: {automatic: true}", fixture)
            try await Self.create("b", tls, fixture)
            try await fixture.succeed("expose", "a", "--timeout", "4m", timeout: .seconds(300))
            try await fixture.succeed(
                "migrate", "a", "b", "--method", "Copy", "--pad-revisions", "--automatic", timeout: .seconds(600))
            try await fixture.succeed("delete", "em", "a-to-b")
            try await fixture.succeed("delete", "ec", "a", "--unprotect")
            let url = try await fixture.succeed("endpoints", "b", "--certificates", fixture.file("tls")).dropLast()
            #expect(try await fixture.record(EtcdGateway.self, "a")?.status.endpoints == [String(url)])
            let files = ["ca.crt", "tls.crt", "tls.key"].map { readTextFile(fixture.file("tls/" + $0)) ?? "" }
            let access = ClientAccess(
                endpoints: [String(url)], authority: files[0], certificate: files[1], key: files[2])
            try await ClientAccess.succeed("the gateway serves") { try await access.etcdctl("put", "a", "1") }
        }
    }
}
