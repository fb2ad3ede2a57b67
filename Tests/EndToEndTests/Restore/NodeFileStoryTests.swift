import Glibc
import Model
import TestSupport
import Testing

/// The files of a k3s server, in its layout, beside a real etcd and controller.
@Suite(.timeLimit(.minutes(10)))
struct NodeFileStoryTests {
    private static let server = "/var/lib/rancher/k3s/server"
    /// k3s puts the time into the names of its keys.
    private static let keyNames = ["aescbckey-2026-01-01T10:00:00Z", "aescbckey-2026-01-01T10:30:00Z"]

    private static func configure(_ root: String, key: String) throws {
        try writeTextFile(
            "\(root)\(server)/cred/encryption-config.json",
            #"{"resources":[{"providers":[{"aescbc":{"keys":[{"name":"\#(key)","secret":"AA=="}]}}]}]}"#)
    }

    private static func makeNode(_ name: String, _ etcd: RealEtcd) async throws -> String {
        let root = "\(etcd.scratchDirectory)/node-\(name)"
        _ = try await ChildProcess.run("/bin/mkdir", ["-p", "\(root)\(server)/db/etcd", "\(root)\(server)/cred"])
        try writeTextFile(
            "\(root)\(server)/db/etcd/config",
            "name: \(name)\ndata-dir: \(server)/db/etcd\nlisten-client-urls: \(etcd.members[0].clientURL)")
        try writeTextFile("\(root)\(server)/token", "example\n", mode: 0o600)
        try configure(root, key: keyNames[0])
        return root
    }

    @Test("Node files are offered, judged by the data, renewed, and restored only for those who may read them")
    func life() async throws {
        try await withRealEtcd { etcd in
            let root = try await Self.makeNode(etcd.members[0].name, etcd)
            try await etcd.etcdctl("put", "/bootstrap/50d858e0985e", "sealed")
            try await etcd.etcdctl("put", "/registry/secrets/a/b", "k8s:enc:aescbc:v1:\(Self.keyNames[0]):data")
            try await ControllerFixture.run { controller, _ in
                @discardableResult
                func run(_ line: String, _ status: Int32 = 0) async throws -> String {
                    let result = try await controller.call(line.split(separator: " ").map(String.init))
                    try #require(result.status == status, "\(line): \(result.errors)")
                    return result.output + result.errors
                }
                func expectReport(_ words: String, isShown: Bool = true) async throws {
                    try await eventually("the report shows \(words): \(isShown)", poll: .seconds(0.5)) {
                        try await controller.call(["report", "a", "-o", "json"]).output.contains(words) == isShown
                    }
                }
                let again = "import a --k3s --drill=false --change-log=false --root"
                #expect(try await run("\(again) \(root) --keep-node-files", 1).contains("needs encrypted backups"))
                let plain = try await run("\(again) \(root)")
                #expect(plain.contains("add --to") && !plain.contains("WARNING  NodeFiles"), "\(plain)")
                let keys = controller.file("keys.yaml")
                try writeTextFile(keys, try await controller.succeed("backup", "key", "new"))
                try await run("apply -f \(keys)")
                try await run("\(again) \(root) --keep-node-files --encryption-secret backup-keys")
                try await expectReport("NodeFiles", isShown: false)

                // The history still has a value of the former key, which no API server reads.
                try await etcd.etcdctl("put", "/registry/secrets/a/b", "k8s:enc:aescbc:v1:\(Self.keyNames[1]):data")
                try Self.configure(root, key: Self.keyNames[1])
                try await run("backup a")
                try await expectReport("NodeFilesOutdated")
                try await run("delete secret a-node-files")
                try await run("backup a")
                try await expectReport("NodeFilesMissing")
                try await run("\(again) \(root)")
                try await expectReport("NodeFiles", isShown: false)

                // The author of a backup cannot get the files under a key of their own.
                let ownKey = try #require(readTextFile(keys)).replacing("backup-keys", with: "own-key")
                let ownBackup = """
                    apiVersion: lodestone.dev/v1alpha1
                    kind: EtcdBackup
                    metadata: {name: own}
                    spec: {clusterRef: {name: a}, encryption: {secretRef: {name: own-key}}}
                    """
                try #require(try await controller.apply("\(ownKey)\n---\n\(ownBackup)").status == 0)
                try await run("wait eb/own --for condition=Ready")
                let own = try #require(
                    try await controller.records(EtcdBackup.self).first { $0.metadata.name == "own" })
                #expect(own.status.conditions[.nodeFilesFit]?.message.contains("spec.backup.encryption") == true)
                #expect(directoryEntries(own.status.location).count == 2)

                // This user sees only masks of the other entries.
                let user = try await Self.makeUser(controller)
                let second = try await Self.makeNode("second", etcd)
                try await etcd.etcdctl("put", "/later", "1")
                #expect(try await run("\(again) \(second) \(user)").contains("the files of second lack the encryption"))

                let fresh = controller.file("fresh")
                let (restore, token) = ("restore member a --k3s --root \(fresh)", "\(fresh)\(Self.server)/token")
                #expect(try await run("\(restore) \(user)", 1).contains("\"reveal\" on secrets"))
                #expect(try await run("\(restore) --dry-run").contains("\(token) would be written"))
                #expect(directoryEntries(fresh).isEmpty)
                let restored = try await run(restore)
                #expect(restored.contains("4 written") && !restored.contains("token"), "\(restored)")
                #expect(readTextFile(token) == "example\n")
                try writeTextFile(token, "other")
                #expect(try await run(restore).contains("another server token") && readTextFile(token) == "other")

                let backups = try await controller.records(EtcdBackup.self)
                let newest = try #require(backups.max { $0.status.revision ?? 0 < $1.status.revision ?? 0 })
                let direct = "\(restore) --from \(newest.status.location) --key-file \(keys)"
                try await run("\(direct) --only-node-files --node-files replace")
                #expect(readTextFile(token) == "example\n")
                try #require(unlink("\(newest.status.location)/node-files.json.zst.sealed") == 0)
                #expect(try await run(direct, 3).contains("--node-files none"))
                try await run("\(direct) --node-files none")
                #expect(try await controller.call(["backup", "verify", newest.metadata.name]).status != 0)
                try await expectReport("are missing")
            }
        }
    }

    /// Returns the option for a user of one namespace who may restore members, but not read Secrets.
    private static func makeUser(_ controller: ControllerFixture) async throws -> String {
        let head = "apiVersion: lodestone.dev/v1alpha1\nmetadata: {name: "
        let bindings = ["operator", "restorer"].map {
            "\(head)\($0)}\nkind: RoleBinding\nspec: {role: \($0), subjects: [{kind: User, name: ops}], namespaces: [default]}"
        }
        let role =
            "\(head)restorer}\nkind: Role\nspec: {rules: [{verbs: [get, reveal], resources: [etcdclusters/values]}]}"
        let applied = try await controller.apply(([role] + bindings).joined(separator: "\n---\n"))
        try #require(applied.status == 0, "\(applied.errors)")
        try await controller.succeed("kubeconfig", "--user", "ops", "-o", controller.file("ops.yaml"))
        return "--kubeconfig \(controller.file("ops.yaml"))"
    }
}
