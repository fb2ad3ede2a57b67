import Glibc
import Model
import TestSupport
import Testing

/// Patroni with PostgreSQL, and etcd3gw, as clients of a gateway; both use the JSON API.
@Suite(
    .timeLimit(.minutes(30)),
    .enabled(
        if: system("/usr/bin/python3 -c 'import patroni, etcd3gw' 2>/dev/null && test -d /usr/lib/postgresql") == 0,
        "needs patroni, postgresql and python3-etcd3gw"),
    .enabled(if: access(PythonCompanion.patroni, R_OK) == 0, "a newer Patroni is missing"),
    .enabled(if: RealEtcd.isAvailable(.v3_5_16) && RealEtcd.isAvailable(.v3_5_30), "an etcd is missing"))
struct JSONClientTests {
    /// A script of `Tests/Rigs/Verifier` that prints "passed STAGE" after its checks of each stage.
    private struct Client {
        let process: ChildProcess
        let output: String

        init(_ script: String, _ arguments: [String], _ fixture: ControllerFixture) async throws {
            let path = "\(Project.root)/Tests/Rigs/Verifier/\(script)"
            output = fixture.file(script + ".out")
            process = try await ChildProcess.start(
                "/usr/bin/python3", ["-Bu", path, fixture.file("stage")] + arguments, output: output)
        }

        func pass(_ stage: String) async throws {
            let text = try await eventually("\(output) has the stage \(stage)", timeout: .seconds(400)) {
                () -> String? in
                let text = readTextFile(output) ?? ""
                return text.contains("passed \(stage)\n") || text.contains("Traceback") ? text : nil
            }
            try #require(text.contains("passed \(stage)\n"), "\(text)")
        }
    }

    private static let users = """
          args: {bcrypt-cost: "4"}
          auth: {enabled: true, secretRef: {name: root}}
        """

    /// Debian's Patroni, unless etcd checks the token of a renewal: that Patroni then does not log in again.
    private static func package(for version: RealEtcd.Version, hasUsers: Bool) -> String {
        let checksRenewals = hasUsers && ![.v3_4, .v3_5, .v3_5_16].contains(version)
        return checksRenewals ? PythonCompanion.patroni : "/usr/lib/python3/dist-packages/patroni"
    }

    /// One case for each Patroni; a long run has all releases, with and without users.
    static let cases: [(RealEtcd.Version, Bool)] =
        Soak.isLong
        ? RealEtcd.availableReleases.flatMap { [($0, true), ($0, false)] } : [(.v3_5_16, true), (.v3_5_30, true)]

    @Test("Patroni keeps its primary and still fails over, and etcd3gw gets every event", .serialized, arguments: cases)
    func cutOverAndFailOver(version: RealEtcd.Version, hasUsers: Bool) async throws {
        try await ControllerFixture.run(extraArguments: FeatureCluster.etcdDirectories) { fixture, _ in
            func run(_ command: String) async throws {
                try await fixture.succeed(all: command.split(separator: " ").map { String($0) }, timeout: .seconds(600))
            }
            try await fixture.apply(
                ControllerFixture.manifest("a", size: 1, version: version.number, more: hasUsers ? Self.users : ""))
            _ = try await fixture.wait(for: EtcdCluster.self, "a", until: "is ready", timeout: .seconds(240)) {
                $0.status.conditions[hasUsers ? "UsersReady" : "Ready"]?.status == .true
            }
            try await run("expose a --timeout 4m")
            let url = try #require(try await fixture.record(EtcdGateway.self, "a")?.status.endpoints.first)
            let password = try await fixture.record(Secret.self, "root")?.text("password") ?? ""
            let ports = try (0..<4).map { _ in String(try FreePort.next()) }
            let package = Self.package(for: version, hasUsers: hasUsers)
            let patroni = try await Client("patroni_pair.py", [url, password, package] + ports, fixture)
            defer { patroni.process.signal(SIGTERM) }
            let watcher = try await Client("gw_watcher.py", [url, password], fixture)
            defer { watcher.process.signal(SIGTERM) }
            let stages = [
                ("start", []), ("cutover", ["migrate a b --automatic"]), ("standby", ["migrate b c --standby"]),
                ("failover", ["migrate failover b-to-c --lose-writes"]),
            ]
            for (stage, commands) in stages {
                for command in commands { try await run(command) }
                try writeTextFile(fixture.file("stage"), stage)
                for client in [watcher, patroni] { try await client.pass(stage) }
            }
            for client in [watcher, patroni] { #expect(try await client.process.waitForExit() == 0) }
        }
    }
}
