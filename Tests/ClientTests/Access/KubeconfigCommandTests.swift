import API
@testable import Client
import Glibc
import Model
import TestSupport
import Testing
import Transport

struct KubeconfigCommandTests {
    @Test("A kubeconfig for another user is complete and private, and overwrites no file")
    func file() async throws {
        let fixture = try await ControllerFixture()
        try await fixture.serving { server in
            let path = fixture.directory.file("alice.yaml")
            let line = "kubeconfig --user alice --group ops -n red --token-name alice-laptop --output \(path)"
            #expect(try await fixture.run(line) == "")
            var status = stat()
            #expect(stat(path, &status) == 0 && status.st_mode & 0o777 == 0o600)
            let written = try #require(readTextFile(path))
            for part in [
                "server: \(server.url)", "token: lodestone_", "namespace: red", "certificate-authority-data: ",
            ] {
                #expect(written.contains(part), "\(part)")
            }
            let record = try await fixture.run("get token alice-laptop -o json")
            #expect(record.contains(#""user": "alice""#))
            let again = fixture.session()
            #expect(await again.run(line) == .failure)
            #expect(again.errors.contains("exists already; use --force to overwrite it"))
            #expect(readTextFile(path) == written)
        }
    }

    @Test("lodestone works with a kubeconfig that has an existing token")
    func token() async throws {
        try await withTokenKubeconfig { fixture, path in
            let own = TestSession(environment: ["LODESTONE_KUBECONFIG": path])
            #expect(await own.run("get ec -o name") == .success)
            #expect(own.output == "etcdcluster/orders\n")
        }
    }

    @Test("Of several servers in a kubeconfig, the next one serves if the first one does not answer")
    func servers() async throws {
        let fixture = try await ControllerFixture()
        try await fixture.serving { server in
            let path = fixture.directory.file("k.yaml")
            let token = try #require(readTextFile(fixture.directory.file("api/admin.token")))
            let urls = "https://127.0.0.1:\(try FreePort.next()),\(server.url)"
            _ = try await fixture.run("kubeconfig --token-file - --server \(urls) -o \(path)", input: token)
            let own = TestSession(environment: ["LODESTONE_KUBECONFIG": path])
            #expect(await own.run("apply -f -", input: Sample.cluster("orders")) == .success, "\(own.errors)")
            #expect(await own.run("get ec -o name") == .success)
            #expect(own.output.contains("etcdcluster/orders\n"))
            // A kubeconfig that is made from this one names the same servers.
            #expect(await own.run("kubeconfig --token-file -", input: token) == .success)
            #expect(own.output.contains("lodestone.dev/servers") && own.output.contains("- \(server.url)"))
            #expect(!own.errors.contains("works only"))
            #expect(await own.run("kubeconfig --token-file - --server https://0.0.0.0:7420", input: token) == .success)
            #expect(own.errors.contains("https://0.0.0.0:7420 works only on the controller's machine"))
        }
    }

    private static let kubectl = Companions.kubectl.last

    @Test(
        "kubectl works with a kubeconfig that has an existing token",
        .enabled(if: kubectl != nil, "kubectl is not installed"))
    func tokenWithKubectl() async throws {
        let kubectl = try #require(Self.kubectl)
        try await withTokenKubeconfig { fixture, path in
            let shown = try await ChildProcess.run(
                kubectl, ["--kubeconfig", path, "get", "ec", "-o", "name"],
                environment: ["PATH": "/usr/bin:/bin", "HOME": fixture.directory.path])
            #expect(shown.output == "etcdcluster.lodestone.dev/orders\n", "\(shown.errors)")
        }
    }

    /// Writes a kubeconfig with the admin's token, for a controller with the cluster "orders".
    private func withTokenKubeconfig(_ body: (ControllerFixture, String) async throws -> Void) async throws {
        let fixture = try await ControllerFixture()
        try await fixture.serving { _ in
            let path = fixture.directory.file("k.yaml")
            let token = try #require(readTextFile(fixture.directory.file("api/admin.token")))
            _ = try await fixture.run("apply -f -", input: Sample.cluster("orders"))
            _ = try await fixture.run("kubeconfig --token-file - -o \(path)", input: token)
            try await body(fixture, path)
        }
    }

    @Test("The name of a token is made from any user name and the time")
    func names() throws {
        let now = try #require(Timestamp("2026-11-21T12:34:56Z"))
        #expect(KubeconfigCommand.name(of: "Alice B", at: now) == "alice-b-20261121-123456")
        #expect(KubeconfigCommand.name(of: "ci@build.example", at: now) == "ci-build-example-20261121-123456")
        #expect(KubeconfigCommand.name(of: "名前", at: now) == "20261121-123456")
    }
}
