import Archive
import Glibc
import Model
import System
import TestSupport
import Testing

@testable import Diagnosis
@testable import NodeReading
@testable import NodeRepair

struct NodeFileTests {
    private static let etcd = "/etc/kubernetes/manifests/etcd.yaml"
    private static let server = "/etc/kubernetes/manifests/kube-apiserver.yaml"
    private static let certificate = "-----BEGIN CERTIFICATE-----\nAAEC\nAwQF\n-----END CERTIFICATE-----\n"

    private static func entry(_ path: String, _ text: String = "") -> NodeFileSet.Entry {
        var entry = NodeFileSet.Entry()
        (entry.path, entry.content, entry.mode, entry.modified) = (path, Base64.encode(Array(text.utf8)), 0o4640, 1000)
        return entry
    }

    /// Restores files below a root, and returns the replaced ones.
    @discardableResult
    private static func write(_ texts: [String: String], in root: String, _ options: NodeFileWish) throws -> [String] {
        var set = NodeFileSet()
        set.files = texts.map { entry($0, $1) }
        let layout = NodeLayout(distribution: "kubeadm", files: NodeFiles(root: root))
        return try NodeFileWriter(set, isOwn: true, layout, options, startsPods: true).write(at: .now)
    }

    @Test(
        "Differing files and their keys stay unless they are to be replaced, and etcd starts last or not at all",
        arguments: [
            (false, false, ["/z"]), (true, false, ["/ca.crt", "/ca.key", "/z"]), (false, true, ["/z", server, etcd]),
        ])
    func plan(replaces: Bool, startsPods: Bool, written: [String]) {
        let states: [String: NodeFilePlan.State] = [
            Self.etcd: .missing, Self.server: .missing, "/ca.crt": .different, "/ca.key": .missing, "/a": .same,
            "/z": .missing,
        ]
        let plan = NodeFilePlan(states.map { (Self.entry($0), $1) }, replaces: replaces, startsPods: startsPods)
        #expect(plan.writes.map(\.path) == written && plan.unchanged == 1)
    }

    @Test(
        "A file in an unexpected place stops the restore before any file is written",
        arguments: ["/etc/other/a", "/etc/kubernetes-2/a", "/etc/kubernetes/../a", "/etc/kubernetes/link/a", "/srv2/a"])
    func places(path: String) throws {
        let directory = try TemporaryDirectory("node-files")
        defer { withExtendedLifetime(directory) {} }
        let (root, options) = (directory.file("root"), NodeFileWish(allowed: ["/srv/"]))
        try Self.write(["/etc/kubernetes/a": "", "/srv/a": ""], in: root, options)
        try #require(symlink(directory.path, "\(root)/etc/kubernetes/link") == 0)
        #expect(throws: NodeFailure.self) { try Self.write([path: "", "/etc/kubernetes/b": ""], in: root, options) }
        #expect(readTextFile(root + path) == nil && readTextFile("\(root)/etc/kubernetes/b") == nil)
    }

    @Test("Node files pass a link of root, but not one of another user", .enabled(if: geteuid() == 0, "needs root"))
    func foreignLink() throws {
        let directory = try TemporaryDirectory("node-files")
        defer { withExtendedLifetime(directory) {} }
        let (root, options) = (directory.path, NodeFileWish(allowed: ["/srv"]))
        try Self.write(["/etc/kubernetes/a": "", "/srv/a": ""], in: root, options)
        try #require(symlink("../../srv", "\(root)/etc/kubernetes/pki") == 0)
        try Self.write(["/etc/kubernetes/pki/b": ""], in: root, options)
        try #require(lchown("\(root)/etc/kubernetes/pki", 4321, 0) == 0)
        let error = #expect(throws: NodeFailure.self) {
            try Self.write(["/etc/kubernetes/pki/c": ""], in: root, options)
        }
        #expect(error?.description.contains("/etc/kubernetes/pki, because it belongs to the user 4321") == true)
        #expect(try File.names(in: "\(root)/srv") == ["a", "b"])
    }

    @Test("Replaced files are kept, a former manifest does not run, and a stopped Pod stays stopped")
    func replacing() throws {
        let directory = try TemporaryDirectory("node-files")
        defer { withExtendedLifetime(directory) {} }
        let (root, parked) = (directory.path, "/etc/kubernetes/etcd.yaml")
        try Self.write([Self.server: "old", parked: "old"], in: root, NodeFileWish())
        let former = try Self.write([Self.server: "new", Self.etcd: "new"], in: root, NodeFileWish(mode: .replace))
        #expect(former.map(readTextFile) == ["old", "old"] && readTextFile(root + parked) == "new")
        #expect(try Files.visibleNames(in: root + NodeLayout.manifests) == ["kube-apiserver.yaml"])
        var status = stat()
        try #require(stat(root + Self.server, &status) == 0)
        #expect(status.st_mode & 0o7777 == 0o640 && status.st_mtim.tv_sec == 1000)
    }

    @Test("The encryption configuration is found through mounts and settings", arguments: ["kubeadm", "rke2"])
    func collecting(distribution: String) throws {
        let directory = try TemporaryDirectory("node-files")
        defer { withExtendedLifetime(directory) {} }
        let layout = NodeLayout(distribution: distribution, files: NodeFiles(root: directory.path))
        let pod = """
            kind: Pod
            spec:
              containers:
              - command: [kube-apiserver, --encryption-provider-config=/in/enc.yaml, --audit-log-path=/in/log]
                volumeMounts: [{name: a, mountPath: /in}]
              volumes: [{name: a, hostPath: {path: /srv}}]
            """
        let all = NodeFileWish(allowed: ["/"])
        let settings = "kube-apiserver-arg: [encryption-provider-config=/srv/enc.yaml, audit-log-path=/srv/log]"
        try Self.write(
            [Self.server: pod, "/etc/rancher/rke2/config.yaml": settings, "/srv/log": ""], in: directory.path, all)
        let etcd = NodeDescription(file: "", endpoints: [])
        #expect(throws: NodeFailure.self) { try NodeFileCollector.collect(layout, etcd: etcd) }
        let providers = "{kms: {apiVersion: v2, name: vault}}, {aesgcm: {keys: [{name: a}]}}, {identity: {}}"
        try Self.write(
            ["/srv/enc.yaml": "\u{FEFF}resources:\r\n- providers: [\(providers)]\r\n"], in: directory.path, all)
        let set = try NodeFileCollector.collect(layout, etcd: etcd)
        #expect(set.encryptionPrefixes == ["k8s:enc:aesgcm:v1:a:", "k8s:enc:kms:v2:vault:"])
        #expect(set.files.count == 2 && set.files.filter(\.isShared).map(\.path) == ["/srv/enc.yaml"])
        #expect(NodeFileSet(stored: set.encoded) == set)
    }

    @Test("A server of RKE2 keeps its credentials and the files that its own settings name, and then needs no warning")
    func rancherFiles() throws {
        let directory = try TemporaryDirectory("node-files")
        defer { withExtendedLifetime(directory) {} }
        let (server, etc) = ("/var/lib/rancher/rke2/server", "/etc/rancher/rke2")
        var texts = [
            "\(etc)/config.yaml": "pod-security-admission-config-file: /srv/psa.yaml\naudit-policy-file: /srv/a"
        ]
        let shared = ["cred/ipsec.psk", "cred/passwd", "tls/etcd/peer-ca.crt", "tls/service.key"].map {
            "\(server)/\($0)"
        }
        for path in shared + ["/srv/psa.yaml", "/srv/a", "\(etc)/audit-policy.yaml"] { texts[path] = "x" }
        let files = NodeFiles(root: directory.path)
        var warning: String? {
            RancherServer(program: "rke2", directory: files.path(server), settings: nil, files: files).erasedWarning
        }
        #expect(warning?.contains("--cluster-reset-restore-path") == true)
        try Self.write(texts, in: directory.path, NodeFileWish(allowed: ["/"]))
        let set = try NodeFileCollector.collect(
            NodeLayout(distribution: "rke2", files: files), etcd: NodeDescription(file: "", endpoints: []))
        #expect(set.files.map(\.path) == texts.keys.sorted())
        #expect(set.files.filter(\.isShared).map(\.path) == shared)
        #expect(warning == nil)
    }

    @Test(
        "Files fit if they have each key, the token and an authority of the data",
        arguments: [
            ("a", "t", "c", nil), ("b", "t", "c", "the encryption key \"b\" (aescbc) of 2 objects"),
            ("a", "u", "c", "the server token of the data"),
            ("a", "t", "d", "the certificate authority that the cluster publishes"),
        ] as [(String, String, String, String?)])
    func fit(key: String, token: String, authority: String, lack: String?) {
        var (set, needs) = (NodeFileSet(), NodeFileNeeds())
        (set.node, set.encryptionPrefixes, set.tokenKeys, set.authorities) = (
            "n", ["k8s:enc:aescbc:v1:a:"], ["t"], ["c"]
        )
        (needs.encrypted, needs.tokenKeys, needs.authorities) = (
            ["k8s:enc:aescbc:v1:\(key):": 2], [token], [authority, "x"]
        )
        #expect(needs.problem(with: [set, NodeFileSet()]) == lack.map { "the files of n lack \($0)" })
        #expect(needs.problem(with: [NodeFileSet()]) != nil)
    }

    @Test("An authority is the same in a file, with CRLF, in JSON and in protobuf")
    func fingerprints() {
        let texts = [Self.certificate, Self.certificate.replacing("\n", with: "\r\n"), Self.certificate.encoded.json]
        let forms = texts.map { Array($0.utf8) } + [KubernetesBytes.entry(2, "ca.crt", Self.certificate)]
        let found = forms.flatMap(NodeFileNeeds.fingerprints)
        #expect(found.count == 4 && Set(found).count == 1)
    }
}
