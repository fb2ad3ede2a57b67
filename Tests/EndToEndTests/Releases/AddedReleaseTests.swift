import Crypto
import Model
import TestSupport
import Testing
import Transport

/// Releases of etcd that an administrator adds, and a stopped upgrade that is tried again.
@Suite(.timeLimit(.minutes(15)))
struct AddedReleaseTests {
    @Test(
        "A release from a mirror reaches the machines that need it, and cannot be removed while they do",
        .enabled(if: RealEtcd.isAvailable(.v3_5_30), "an etcd is missing"))
    func fromMirror() async throws {
        try await ControllerFixture.run { fixture, _ in
            let agent = try await fixture.addHost(arguments: [])
            defer { endMembers(under: fixture.file("host")) }
            try await fixture.apply(
                ControllerFixture.manifest("far", size: 1, more: "  placement: {hostSelector: {rack: \"2\"}}"))
            let host = try await fixture.wait(for: EtcdHost.self, "rack2", until: "names its architecture") {
                !$0.status.architecture.isEmpty
            }
            try await Self.refuse(with: fixture)
            try await Self.add(for: host.status.architecture, with: fixture)

            try await fixture.waitForCluster("far")
            #expect(directoryEntries(fixture.file("host/members/.releases")).isEmpty, "no member needs it yet")
            let versions = try Value(json: try await fixture.succeed("versions", "-o", "json"))
            #expect(versions["best"] == .string(EtcdNumber.v3_4), "\(versions.json)")
            let available: Value = [.string(EtcdNumber.v3_4), .string(EtcdNumber.v3_5_30)]
            #expect(versions["available"] == available, "\(versions.json)")
            #expect(
                try await fixture.succeed("versions").contains(try Regex("\(EtcdNumber.v3_4) +1 +1 .* default/far")))
            #expect(try await !fixture.succeed("versions", "-n", "other").contains("far"))

            try await fixture.succeed(
                "upgrade", "far", "--to", EtcdNumber.v3_5_30, "--rehearse", "--wait", timeout: .seconds(300))
            try await eventually("the agent has rehearsed") {
                try await fixture.succeed("events").contains("Rehearsed")
            }
            try await fixture.succeed("host", "cordon", "rack2")
            try await fixture.wait(for: EtcdHost.self, "rack2", until: "is cordoned") {
                $0.status.observedGeneration == $0.metadata.generation
            }
            try await fixture.apply(ControllerFixture.manifest("near", size: 1, version: EtcdNumber.v3_5_30))
            try await fixture.waitForCluster("near", timeout: .seconds(180))
            try await eventually("both machines have it", timeout: .seconds(60)) {
                try await fixture.succeed("etcd", "list").contains(try Regex("\(EtcdNumber.v3_5_30) .* Stored +2 +2"))
            }
            let refused = try await fixture.lodestone("etcd", "remove", EtcdNumber.v3_5_30)
            #expect(refused.status == 1 && refused.errors.contains("in use by EtcdCluster default/far and 1 more"))

            try await fixture.succeed("delete", "ec", "far", "near", "--unprotect")
            try await fixture.succeed("etcd", "remove", EtcdNumber.v3_5_30)
            let places = [
                "\(fixture.data)/releases", "\(fixture.data)/members/.releases", fixture.file("host/members/.releases"),
            ]
            try await eventually("no copy is left", timeout: .seconds(60)) {
                places.flatMap(directoryEntries).allSatisfy { $0 == ".incoming" }
            }
            try await agent.end()
        }
    }

    /// Offers archives that must be refused, and one as a user who is no administrator.
    private static func refuse(with fixture: ControllerFixture) async throws {
        let (path, sound) = (fixture.file("sample.tar.gz"), SampleRelease())
        let escaping = SampleRelease(adding: [.init("\(SampleRelease.folder)/../x")])
        let user = fixture.file("user.yaml")
        try await fixture.succeed("kubeconfig", "--user", "alice", "-o", user)
        for (sample, options, words) in [
            (escaping, ["--sha256", sound.sha256], "has the SHA-256 \(escaping.sha256), not \(sound.sha256)"),
            (escaping, ["--sha256", escaping.sha256], "lies outside the archive's folder"),
            (sound, ["--sha256", sound.sha256, "--kubeconfig", user], "only administrators"),
        ] {
            try writeFile(sample.bytes, to: path)
            let result = try await fixture.call(["etcd", "add", path] + options)
            #expect(result.status == 1 && result.errors.contains(words), "\(result)")
        }
        #expect(try await fixture.records(EtcdRelease.self).isEmpty)
        #expect(directoryEntries("\(fixture.data)/releases").isEmpty)
    }

    /// Packs the local etcd 3.5 like an official release, and adds it from a server that redirects.
    private static func add(for architecture: String, with fixture: ControllerFixture) async throws {
        let (folder, programs) = (
            "etcd-v\(EtcdNumber.v3_5_30)-linux-\(architecture)", try #require(RealEtcd.Version.v3_5_30.directory)
        )
        let packed = try await ChildProcess.run(
            "/usr/bin/tar",
            ["-chf", fixture.file("etcd.tar"), "--transform", "s,^,\(folder)/,", "-C", programs, "etcd", "etcdutl"])
        try #require(packed.status == 0, "\(packed.errors)")
        let archive = SampleRelease.compressed(try readFile(fixture.file("etcd.tar")))
        try writeTextFile(
            fixture.file("SHA256SUMS"), "\u{FEFF}\(Hex.encode(SHA256.hash(archive))) *\(folder).tar.gz\r\n")
        let server = try HTTPServer(options: HTTPServerOptions()) { request in
            switch request.path {
            case ["v\(EtcdNumber.v3_5_30)", "\(folder).tar.gz"]:
                HTTPServerResponse(status: 302, headers: [HTTPServerField("Location", "blob?key=1")], body: .bytes([]))
            case ["v\(EtcdNumber.v3_5_30)", "blob"]: HTTPServerResponse(status: 200, headers: [], body: .bytes(archive))
            default: .text("no such file", status: 404)
            }
        }
        try await withThrowingTaskGroup { group in
            group.addTask { await server.run() }
            defer { group.cancelAll() }
            let (mirror, sums) = ("http://127.0.0.1:\(server.port)", ["--sums", fixture.file("SHA256SUMS")])
            let missing = try await fixture.call(["etcd", "add", "\(mirror)/x?token=secret"] + sums)
            #expect(missing.errors.contains("\(mirror)/x: the server answers with status 404"), "\(missing)")
            let added = try await fixture.succeed(
                all: ["etcd", "add", "\(mirror)/v\(EtcdNumber.v3_5_30)/\(folder).tar.gz"] + sums)
            #expect(added.contains("etcd \(EtcdNumber.v3_5_30) for \(architecture) added"))
        }
    }

    @Test(
        "An upgrade that has stopped continues with --retry",
        .enabled(if: RealEtcd.isAvailable(.v3_5_30), "an etcd is missing"))
    func retry() async throws {
        let binaries = try TemporaryDirectory("etcd-3.5")
        try writeTextFile(
            binaries.file("etcd"),
            """
            #!/bin/sh
            [ "$1" = --version ] || [ -e \(binaries.file("repaired")) ] || exit 2
            exec \(try #require(RealEtcd.Version.v3_5_30.directory))/etcd "$@"
            """, mode: 0o755)
        try await ControllerFixture.run(extraArguments: ["--etcd-dir", binaries.path]) { fixture, _ in
            try await fixture.apply(ControllerFixture.manifest("orders", size: 1))
            try await fixture.waitForCluster("orders")
            #expect(try await fixture.call(["upgrade", "orders", "--retry"]).errors.contains("has no stopped change"))
            let pid = try #require(try await fixture.record(EtcdCluster.self, "orders")?.status.members.first?.pid)
            let rehearsed = try await fixture.call(
                ["upgrade", "orders", "--to", EtcdNumber.v3_5_30, "--rehearse", "--wait"], .seconds(300))
            #expect(rehearsed.status == 1 && rehearsed.errors.contains("RehearsalFailed"), "\(rehearsed)")
            #expect(try await fixture.record(EtcdCluster.self, "orders")?.status.members.first?.pid == pid)
            try await fixture.succeed("patch", "ec", "orders", "-p", #"{"spec":{"rehearseUpgrades":null}}"#)
            let stopped = try await fixture.call(
                ["upgrade", "orders", "--to", EtcdNumber.v3_5_30, "--wait"], .seconds(300))
            #expect(stopped.status == 1 && stopped.errors.contains("`lodestone upgrade orders --retry`"), "\(stopped)")
            try writeTextFile(binaries.file("repaired"), "")
            try await fixture.succeed("upgrade", "orders", "--retry", "--wait", timeout: .seconds(300))
            let cluster = try #require(try await fixture.record(EtcdCluster.self, "orders"))
            #expect(cluster.status.members.map(\.version) == [EtcdNumber.v3_5_30] && cluster.metadata.generation == 3)
        }
    }
}
