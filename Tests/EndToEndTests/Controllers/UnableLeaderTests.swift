import Etcd
import Model
import Synchronization
import TestSupport
import Testing
import Transport

/// A leader that holds its lease, but cannot work.
@Suite(.timeLimit(.minutes(4)))
struct UnableLeaderTests {
    private static func options(_ name: String, _ etcd: RealEtcd) -> [String] {
        ["--name", name, "--store", "etcd", "--store-endpoints", etcd.endpoints.joined(separator: ",")]
    }

    @Test(
        "With the etcd of the records at its quota, the controller is not ready, sends a message, and its remedy works")
    func fullRecords() async throws {
        let messages = Mutex<[String]>([])
        var listener = HTTPServerOptions()
        listener.port = 0
        let receiver = try HTTPServer(options: listener) { request in
            messages.withLock { $0.append(String(decoding: request.body, as: UTF8.self)) }
            return HTTPServerResponse(status: 200, headers: [], body: .bytes([]))
        }
        let receiving = Task { await receiver.run() }
        defer { receiving.cancel() }
        try await withRealEtcd(quota: 3_000_000) { etcd in
            try await ControllerFixture.run(extraArguments: Self.options("one", etcd)) { controller, _ in
                let applied = try await controller.apply(
                    """
                    apiVersion: lodestone.dev/v1alpha1
                    kind: EtcdNotifier
                    metadata: {name: hook}
                    spec: {webhook: {url: "http://127.0.0.1:\(receiver.port)/"}, criticalDelay: 1s, groupInterval: 1s}
                    """)
                try #require(applied.status == 0, "\(applied.errors)")
                try await eventually("the controller leads") {
                    try await controller.record(EtcdNotifier.self, "hook")?.status.observedGeneration != nil
                }
                try await Self.fill(etcd)
                try await eventually("the message arrives", timeout: .seconds(90)) {
                    messages.withLock { $0.contains { $0.contains("RecordsFull") } }
                }
                #expect(try await controller.lodestone("wait", "--for", "ready", "--timeout", "1s").status != 0)

                let report = try Value(json: try await controller.lodestone("report", "-o", "json").output)
                let finding = report["findings"]?.array?.first { $0["code"] == "RecordsFull" }
                let commands = Remedy(stored: try #require(finding?["remedy"]?.string)).commands
                #expect(commands.count == 3)
                let directory = try #require(RealEtcd.Version.v3_4.directory)
                for command in commands {
                    let result = try await ChildProcess.run(
                        "\(directory)/\(command.arguments[0])", Array(command.arguments.dropFirst()),
                        environment: [
                            "PATH": "/usr/bin:/bin", "ETCDCTL_COMMAND_TIMEOUT": "20s", "ETCDCTL_DIAL_TIMEOUT": "20s",
                        ])
                    #expect(result.status == 0, "\(command): \(result.errors)")
                }
                try await controller.succeed("wait", "--for", "ready", "--timeout", "60s")
                #expect(messages.withLock { $0.count { $0.contains("has reached its quota") } } == 1)
            }
        }
    }

    /// Writes history until etcd refuses.
    private static func fill(_ etcd: RealEtcd) async throws {
        let engine = HTTPEngine(name: "test")
        defer { engine.shutdown() }
        let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
        try await eventually("etcd is full") {
            do throws(EtcdError) {
                try await client.put("/filler", String(repeating: "x", count: 300_000))
                return false
            } catch {
                return error.code == .noSpace
            }
        }
    }

    @Test("A leader that lacks the key of a new Secret steps down", .enabled(if: Soak.isLong, "only in make soak"))
    func missingKey() async throws {
        try await withRealEtcd { etcd in
            try await ControllerFixture.run(extraArguments: Self.options("one", etcd)) { first, leader in
                let keys = first.file("keys.tar.gz")
                let files = ["keys", "api/authority.pem", "api/admin.token"]
                let packed = try await ChildProcess.run("/usr/bin/tar", ["-czf", keys, "-C", first.data] + files)
                try #require(packed.status == 0, "\(packed.errors)")
                try await ControllerFixture.run(extraArguments: Self.options("two", etcd), opening: keys) {
                    second, follower in
                    try await second.succeed("secrets-key", "rotate", "--data-dir", second.data)
                    try await second.killAndStart(&follower)
                    let applied = try await second.apply(
                        "apiVersion: v1\nkind: Secret\nmetadata: {name: s}\nstringData: {a: b}")
                    try #require(applied.status == 0, "\(applied.errors)")
                    try await eventually("the other one leads", timeout: .seconds(120)) {
                        try await second.succeed("controller", "list").contains(/two +Leader/)
                    }
                    #expect(first.lastWords.contains("steps down"))
                    try await leader.waitForExit()
                }
            }
        }
    }
}
