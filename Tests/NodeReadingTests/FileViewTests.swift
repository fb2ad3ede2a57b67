import Diagnosis
import Model
import NodeReading
import System
import TestSupport
import Testing

struct FileViewTests {
    private static let manifest = """
        kind: Pod
        spec:
          containers:
          - command: [etcd, '--advertise-client-urls=http://a:1', FLAGS]
            volumeMounts:
            - {name: scratch, mountPath: /data/scratch}
            - {name: data, mountPath: /data/}
            - {name: data, mountPath: /part, subPath: one}
            - {name: certs, mountPath: /certs, readOnly: true}
            - {name: certs, mountPath: /data/split/member/wal}
          volumes:
          - {name: data, hostPath: {path: /mnt/etcd}}
          - {name: certs, hostPath: {path: /pki}}
          - {name: scratch, emptyDir: {}}
        """

    private func member(_ flags: String) throws -> (data: String, node: NodeDescription) {
        let root = try TemporaryDirectory("node", holdsMembers: false)
        defer { withExtendedLifetime(root) {} }
        let files = NodeFiles(root: root.path)
        for directory in [NodeLayout.manifests, "/mnt/etcd/linked"] { try File.makeDirectory(files.path(directory)) }
        try writeTextFile(files.path(NodeLayout.etcdManifest), Self.manifest.replacing("FLAGS", with: flags))
        let links = [
            "out": "/srv/disk", "up": "../disk", "near": "real", "inner": "/data/real", "linked/member": "/srv",
        ]
        for (name, target) in links { try #require(LinkGuard.symlink(target, files.path("/mnt/etcd/\(name)")) == 0) }
        let node = try NodeReader(files: files).read("kubeadm")
        return (String((node.dataDirectory ?? "").dropFirst(root.path.count)), node)
    }

    @Test(
        "A directory in a volume is found on the node",
        arguments: [
            ("/data", "/mnt/etcd"), ("/data//a/", "/mnt/etcd/a"), ("data/a", "/mnt/etcd/a"),
            ("/part/a", "/mnt/etcd/one/a"), ("/certs/../data/a", "/mnt/etcd/a"), ("/data/near", "/mnt/etcd/near"),
            ("/data/inner", "/mnt/etcd/real"),
        ])
    func onNode(inside: String, outside: String) throws {
        let (data, node) = try member("--data-dir=\(inside)")
        #expect(data == outside && node.misplaced == [] && node.hasDataOnNode)
    }

    @Test("A path outside all volumes, in one of the Pod alone, or behind a link that leaves the volume is misplaced")
    func misplaced() throws {
        let outside = MisplacedPath.Flaw.notOnNode(by: nil)
        let table: [(String, MisplacedPath)] = [
            ("--data-dir=/data-new", MisplacedPath("data-dir", "/data-new", outside)),
            ("--name=a", MisplacedPath("data-dir", "a.etcd", outside)),
            ("--data-dir=/data/out", MisplacedPath("data-dir", "/data/out", outside)),
            ("--data-dir=/data/up", MisplacedPath("data-dir", "/data/up", outside)),
            ("--data-dir=/data/linked", MisplacedPath("data-dir", "/data/linked/member", outside)),
            (
                "--data-dir=/data/scratch",
                MisplacedPath("data-dir", "/data/scratch", .notOnNode(by: "the volume scratch"))
            ),
            ("--data-dir=/certs", MisplacedPath("data-dir", "/certs", .readOnly(by: "the volume certs"))),
            ("--data-dir=/data/split", MisplacedPath("data-dir", "/data/split/member/wal", .apart("/pki"))),
            ("--data-dir=/data, --wal-dir=/wal", MisplacedPath("wal-dir", "/wal", outside)),
            (
                "--data-dir=/data, --cert-file=/pki/a, --key-file=/certs/b",
                MisplacedPath("cert-file", "/pki/a", outside)
            ),
        ]
        for (flags, expected) in table { #expect(try member(flags).node.misplaced == [expected], "\(flags)") }
        #expect(throws: NodeFailure.self) { try member("--config-file=/pki/etcd.yaml") }
    }

    @Test("A unit hides directories, and makes them read-only")
    func unit() {
        let strict = ["ProtectSystem": ["strict"]]
        let table: [([String: [String]], String, MemberPath)] = [
            ([:], "/link", .node("/link")), (["ProtectHome": ["no"], "PrivateTmp": ["no"]], "/tmp/a", .node("/tmp/a")),
            (strict, "/srv", .node("/srv", readOnlyBy: "ProtectSystem=")),
            (["ProtectSystem": ["full"]], "/etc/a", .node("/etc/a", readOnlyBy: "ProtectSystem=")),
            (["ProtectSystem": ["true"]], "/etc/a", .node("/etc/a")),
            (strict.merging(["ReadWritePaths": ["-/link"]]) { $1 }, "/home/etcd/a", .node("/home/etcd/a")),
            (strict.merging(["StateDirectory": ["etcd"]]) { $1 }, "/var/lib/etcd/a", .node("/var/lib/etcd/a")),
            (["ProtectHome": ["yes"]], "/link", .container(by: "ProtectHome=")),
            (["PrivateTmp": ["true"]], "/var/tmp/a", .container(by: "PrivateTmp=")),
            (["InaccessiblePaths": ["/srv"]], "/srv/a", .container(by: "InaccessiblePaths=")),
            (["BindPaths": ["/mnt/disk:/srv:rbind"]], "/srv/a", .node("/mnt/disk/a")),
            (["RootDirectory": ["/jail"]], "/srv", .node("/jail/srv")),
        ]
        for (settings, path, expected) in table {
            let view = FileView(unit: settings) { $0 == "/link" ? "/home/etcd" : nil }
            #expect(view.place(of: path) == expected, "\(settings)")
        }
    }
}
