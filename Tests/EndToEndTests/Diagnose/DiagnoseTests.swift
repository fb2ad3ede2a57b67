import Glibc
import Model
import TestSupport
import Testing

/// `lodestone diagnose` with TLS and users, read back with the stock `tar`.
@Suite(.timeLimit(.minutes(10)))
struct DiagnoseTests {
    private static let manifest: String = """
        apiVersion: v1
        kind: Secret
        metadata: {name: root}
        stringData: {username: root, password: S3CRET-password}
        ---
        apiVersion: lodestone.dev/v1alpha1
        kind: EtcdCluster
        metadata: {name: orders, annotations: {example.com/login: S3CRET-annotation}}
        spec:
          size: 1
          version: \(EtcdNumber.v3_4)
          tls: {automatic: true}
          backup: {interval: 1h}
          auth: {enabled: true, secretRef: {name: root}}
          args: {enable-pprof: "true"}
        ---
        apiVersion: lodestone.dev/v1alpha1
        kind: RoleBinding
        metadata: {name: vera}
        spec: {role: viewer, namespaces: [default], subjects: [{kind: User, name: vera}]}
        """

    /// Runs the command, and returns the files of its archive by path.
    private static func diagnose(_ fixture: ControllerFixture, _ options: String...) async throws -> [String: [UInt8]] {
        let (file, directory) = (fixture.file("\(uniqueName()).tar.gz"), fixture.file(uniqueName()))
        try await fixture.succeed(all: ["diagnose", "orders", file] + options)
        var status = stat()
        #expect(stat(file, &status) == 0 && status.st_mode & 0o777 == 0o600)
        #expect(try await fixture.lodestone("diagnose", "orders", file).errors.contains("exists already"))
        mkdir(directory, 0o700)
        let tar = try await ChildProcess.run("/usr/bin/tar", ["-xvzf", file, "-C", directory])
        try #require(tar.status == 0 && tar.errors.isEmpty, "\(tar)")
        var files: [String: [UInt8]] = [:]
        for path in tar.output.split(separator: "\n").dropFirst() {
            files[String(path.drop { $0 != "/" }.dropFirst())] = try readFile("\(directory)/\(path)")
        }
        return files
    }

    @Test("The archive has all files and no credentials; its index explains what a viewer or a stopped member lacks")
    func archive() async throws {
        try await ControllerFixture.run { fixture, _ in
            let applied = try await fixture.apply(Self.manifest)
            try #require(applied.status == 0, "\(applied)")
            try await fixture.succeed("wait", "ec/orders", "--for", "condition=UsersReady", "--timeout", "100s")
            let member = "members/\(try #require(try await fixture.waitForCluster("orders").status.members.first).name)"
            func text(_ bytes: [UInt8]?) -> String { String(decoding: bytes ?? [], as: UTF8.self) }

            var files = try await Self.diagnose(fixture)
            #expect(text(files["index.txt"]).contains("Not collected:\n  nothing"), "\(text(files["index.txt"]))")
            for (path, content) in [
                ("report.txt", "orders"), ("cluster.yaml", "enable-pprof"), ("etcdinspections.yaml", "orders-health"),
                ("events.txt", "etcdcluster/orders"), ("\(member)/metrics.txt", "etcd_server_has_leader"),
                ("\(member)/etcd.log", #""initial-cluster-token":"[removed]""#),
            ] {
                #expect(text(files[path]).contains(content), "\(path)")
            }
            for profile in MemberProfile.allCases {
                #expect(files["\(member)/\(profile.rawValue).pb.gz"]?.starts(with: [0x1F, 0x8B]) == true)
            }
            #expect(files.filter { text($0.value).contains("S3CRET") }.map(\.key) == [])

            try await fixture.apply(Self.manifest.replacing("  size: 1\n", with: "  size: 1\n  hibernated: true\n"))
            try await fixture.waitForCluster("orders", .hibernated)
            let token = try await fixture.succeed("token", "create", "vera", "--user", "vera")
            let own = try #require(readTextFile(fixture.data + "/kubeconfig"))
            let kubeconfig = own.replacing(/token: \S+/, with: "token: \(token.filter { !$0.isNewline })")
            try writeTextFile(fixture.file("vera"), kubeconfig, mode: 0o600)
            files = try await Self.diagnose(fixture, "--kubeconfig", fixture.file("vera"))
            let index = text(files["index.txt"])
            #expect(
                index.contains("\(member)/heap.pb.gz: not allowed") && index.contains("leaks: not allowed"), "\(index)")
            #expect(files["\(member)/metrics.txt"] == nil && index.contains("did not send the page"), "\(index)")
            #expect(files["report.txt"] != nil && files["\(member)/etcd.log"] != nil)
        }
    }
}
