import Glibc
import Model
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(15)))
struct SelfBackupTests {
    private let site: TemporaryDirectory
    private var options: [String] {
        ["--self-backup", site.path, "--self-backup-key-file", site.file("keys.yaml"), "--self-backup-interval", "2s"]
    }

    init() throws { site = try TemporaryDirectory("site") }

    private func restore(_ fixture: ControllerFixture, _ more: String...) async throws -> ChildProcess.Output {
        try await fixture.lodestone(
            all: ["controller", "restore", "--from", site.path, "--key-file", site.file("keys.yaml")] + more)
    }

    /// Gives the controller its key, so that its first backup has the present records.
    private func backUp(_ fixture: ControllerFixture) async throws {
        try await waitForFinding("SelfBackupFailing", fixture)
        try writeTextFile(site.file("keys.yaml"), try await fixture.succeed("backup", "key", "new"))
        try await waitForFinding("SelfBackupFailing", fixture, isPresent: false)
        #expect(try await fixture.call(["status"]).output.contains("The controller's backup: Stored, the newest is"))
    }

    private func waitForFinding(_ code: String, _ fixture: ControllerFixture, isPresent: Bool = true) async throws {
        try await eventually("the report has \(code): \(isPresent)", timeout: .seconds(90), poll: .seconds(1)) {
            try await fixture.call(["report", "-o", "json"]).output.contains(code) == isPresent
        }
    }

    @Test("A restored controller takes over running members, restores lost ones, and stops its predecessor")
    func lostMachine() async throws {
        try await ControllerFixture.run(extraArguments: options) { fixture, controller in
            let policy = "  backup: {interval: 24h, storage: {path: \(site.path)}}"
            let manifest: String = ControllerFixture.manifest("near", size: 1, more: policy)
            try await fixture.apply(manifest)
            try await fixture.waitForCluster("near")
            let agent = try await fixture.addHost(arguments: [])
            defer {
                agent.signal(SIGKILL)
                endMembers(under: fixture.file("host"))
            }
            for (name, rack) in [("far", 2), ("waiting", 3)] {
                try await fixture.apply(
                    ControllerFixture.manifest(name, size: 1, more: "  placement: {hostSelector: {rack: \"\(rack)\"}}"))
            }
            let far = try await fixture.waitForCluster("far")
            try await backUp(fixture)
            #expect(try await restore(fixture, "--data-dir", site.file("second")).errors.contains("still runs"))

            // The newest data is in a backup that the restored records do not know.
            try #require(rename(site.file("keys.yaml"), site.file("away")) == 0)
            try await waitForFinding("SelfBackupFailing", fixture)
            try await fixture.succeed("load", "near", "--keys", "20")
            try await fixture.succeed("backup", "near")
            try await controller.end()
            endMembers(under: fixture.data)
            try #require(rename(site.file("away"), site.file("keys.yaml")) == 0)
            try #require(rename(fixture.data, site.file("former")) == 0)

            let restored = try await restore(fixture, "--data-dir", fixture.data)
            try #require(restored.status == 0, "\(restored.errors)")
            controller = try await fixture.start()
            try await fixture.waitUntilReady()
            let start = Timestamp.now
            try await eventually("far is observed again", timeout: .seconds(90), poll: .seconds(1)) {
                let status = try await fixture.record(EtcdCluster.self, "far")?.status
                return status?.phase == .running && status?.observedTime ?? start > start
                    && status?.members.map(\.pid) == far.status.members.map(\.pid)
            }
            try await fixture.waitForCluster("near", .failed)
            #expect(fixture.members.isEmpty)
            try await waitForFinding("RecordHeld", fixture)
            let commands = restored.output.matches(of: /\s\slodestone ((?:recover|annotate) [^#\n]*)/)
            try #require(commands.count == 2, "\(restored.output)")
            for command in commands {
                let words: [String] = command.1.split(separator: " ").map(String.init)
                try await fixture.succeed(all: words.first == "recover" ? words + ["--yes"] : words)
            }
            // The unchanged manifest starts no second cluster.
            try await fixture.apply(manifest)
            #expect(try await fixture.waitForCluster("near").status.restore?.keys == 21)
            try await waitForFinding("RecordHeld", fixture, isPresent: false)
            #expect(try await fixture.call(["annotate", "ec", "far", "lodestone.dev/held=x"]).status == 1)

            let former = [
                "controller", "--data-dir", site.file("former"), "--listen", "127.0.0.1:\(try FreePort.next())",
            ]
            for arguments in [former + options, former] {
                let returned = try await fixture.lodestone(all: arguments)
                #expect(returned.status == 1 && returned.errors.contains("runs the fleet now"), "\(returned.errors)")
            }
        }
    }

    @Test("Records in etcd are restored into a file, and move back into an etcd")
    func sharedRecords() async throws {
        try await withRealEtcd { etcd in
            let endpoints = ["--store-endpoints", etcd.endpoints.joined(separator: ",")]
            try await ControllerFixture.run(extraArguments: options + endpoints + ["--store", "etcd", "--name", "one"])
            {
                fixture, controller in
                try await fixture.apply("{apiVersion: v1, kind: Secret, metadata: {name: lock}, data: {key: c2VjcmV0}}")
                try await backUp(fixture)
                try await controller.end()
                let erased = try await ChildProcess.run(
                    (RealEtcd.Version.v3_4.directory ?? "/usr/bin") + "/etcdctl",
                    ["--endpoints", etcd.endpoints[0], "del", "--prefix", "/lodestone"])
                try #require(erased.status == 0, "\(erased.errors)")
                #expect(try await restore(fixture, "--data-dir", fixture.data).errors.contains("add --replace"))
                let restored = try await restore(fixture, "--data-dir", fixture.data, "--replace")
                try #require(restored.status == 0, "\(restored.errors)")
                let moved = try await fixture.lodestone(
                    all: ["store", "move", "--to", "etcd", "--data-dir", fixture.data] + endpoints)
                try #require(moved.status == 0, "\(moved.errors)")
                controller = try await fixture.start()
                try await fixture.waitUntilReady()
                #expect(try await fixture.record(Secret.self, "lock")?.text("key") == "secret")
                try await eventually("the successor backs itself up", timeout: .seconds(60)) {
                    directoryEntries(site.file("_controller/backups")).contains { $0.contains("-g1-") }
                }
            }
        }
    }
}
