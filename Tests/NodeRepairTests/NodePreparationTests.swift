import Archive
import Crypto
import Etcd
import Glibc
import Model
import System
import TestSupport
import Testing

@testable import Diagnosis
@testable import NodeReading
@testable import NodeRepair

struct NodePreparationTests {
    private static let unit = "/etc/systemd/system/etcd.service"
    private static let url = "--advertise-client-urls=http://a:1"

    private static func set(_ texts: [String: String]) -> NodeFileSet {
        var set = NodeFileSet()
        for (path, text) in texts {
            set.files.append(NodeFileSet.Entry())
            set.files[set.files.count - 1].path = path
            set.files[set.files.count - 1].text = text
        }
        return set
    }

    private static let settings: [[String: String]] = [
        [
            NodeLayout.etcdManifest:
                "# mine\r\nkind: Pod\r\nspec:\r\n  containers:\r\n  - command:\r\n    - etcd\r\n    - --data-dir=/d\r\n    - \"--initial-cluster=a=http://a:2\"\r\n    - \(url)\r\n"
        ],
        [
            NodeLayout.parkedManifest:
                "{kind: Pod, spec: {containers: [{command: [etcd, --data-dir=/d, '\(url)'], env: [{name: ETCD_INITIAL_CLUSTER, value: x}]}]}}"
        ],
        [
            unit:
                "# mine\n[Service]\nExecStart=/bin/etcd --force-new-cluster --initial-cluster 'a=http://a:2' \\\n --initial-cluster-state new --data-dir /d \(url)"
        ],
        [
            unit:
                "# mine\n[Service]\nEnvironment=\"ETCD_INITIAL_CLUSTER=x\" \"ETCD_DATA_DIR=/d\"\nExecStart=/bin/etcd \(url)"
        ],
        [
            unit: "[Service]\nEnvironmentFile=/e\nExecStart=/bin/etcd \(url)",
            "/e":
                "\u{FEFF}# mine\r\n#ETCD_INITIAL_CLUSTER_STATE=new\r\nETCD_INITIAL_CLUSTER = \"x\"\r\nETCD_DISCOVERY_SRV=a\nETCD_DATA_DIR=/d",
        ],
        [
            unit: "[Service]\nExecStart=/bin/etcd --config-file /c",
            "/c":
                "# mine\ninitial-cluster: x\nforce-new-cluster: true\ndata-dir: /d\nadvertise-client-urls: http://a:1",
        ],
        [
            unit: "[Service]\nExecStart=/bin/etcd --config-file /c",
            "/c": #"{"data-dir": "/d", "advertise-client-urls": "http://a:1"}"#,
        ],
    ]

    @Test(
        "The flags for joining are set wherever etcd reads them, and comments and other flags stay", arguments: settings
    )
    func flags(texts: [String: String]) throws {
        let files = NodeFiles.saved(Self.set(texts), at: "/nowhere")
        let editor = FlagEditor(node: try #require(try NodeReader(files: files).read()), files: files)
        let edited = files.overlaid(
            with: try editor.edited(editor.joining([EtcdMember(name: "b", peerURLs: ["http://[::1]:2"])])))
        let node = try #require(try NodeReader(files: edited).read())
        #expect(
            node.flags["initial-cluster"] == "b=http://[::1]:2" && node.flags["initial-cluster-state"] == "existing")
        #expect(node.flags["force-new-cluster"] != "true" && node.flags["discovery-srv"] == nil)
        #expect(node.dataDirectory == "/nowhere/d" && node.endpoints == ["http://a:1"])
        for (path, text) in texts where text.contains("# mine") {
            #expect(try edited.read(files.path(path)).starts(with: text.utf8.prefix(9)))
        }
        #expect(throws: NodeFailure.self) { try editor.edited(["initial-cluster": "b\nExecStart=/bin/false"]) }
    }

    @Test("Only the whole address is replaced, and a list with both addresses stays")
    func addresses() {
        let move = NodeRelocation(hosts: ["10.0.0.1": "10.0.0.2", "etcd": "other"], authorities: [])
        #expect(
            move.adapt("host: 10.0.0.1\r\n//10.0.0.1:1,10.0.0.11,110.0.0.1\n10.0.0.1,10.0.0.2\n/etcd ://etcd:1")
                == "host: 10.0.0.2\r\n//10.0.0.2:1,10.0.0.11,110.0.0.1\n10.0.0.1,10.0.0.2\n/etcd ://other:1")
        #expect(
            StaticPod.replacing("3.5.9", with: EtcdVersion(3, 6, 1), in: "image: r/etcd:3.5.9-1@sha256:ab\nb")
                == "image: r/etcd:3.6.1-0\nb")
    }

    @Test("The plan for a new address names no certificate and no backup that the node does not have")
    func plainMove() throws {
        let directory = try TemporaryDirectory("node", holdsMembers: false)
        defer { withExtendedLifetime(directory) {} }
        let machine = NodeFiles(root: directory.path)
        try File.makeDirectory(File.parent(machine.path(Self.unit)))
        try writeTextFile(
            machine.path(Self.unit),
            "[Service]\nExecStart=/bin/etcd --name a --data-dir /d --advertise-client-urls http://192.0.2.1:1")
        let notes = try NodePreparation(on: machine, sets: [], version: nil, .init(address: "192.0.2.9")).notes
        #expect(notes.first == "Write 1 node file of a, with 192.0.2.9 in place of 192.0.2.1.")
        #expect(!notes.contains { $0.contains("backup") })
    }

    @Test("A node that takes the files of another one keeps that member among the servers of its API server")
    func servers() {
        let move = NodeRelocation(hosts: ["10.0.0.1": "10.0.0.9"], names: ("cp1", "cp2"), authorities: [])
        let table = [
            ("//10.0.0.1:1,//10.0.0.2:1", "//10.0.0.1:1,//10.0.0.2:1,//10.0.0.9:1"),
            ("//10.0.0.1:1,//10.0.0.9:1", "//10.0.0.1:1,//10.0.0.9:1"), ("//10.0.0.1:1", "//10.0.0.9:1"),
        ]
        for (saved, expected) in table {
            #expect(move.adapt("  - --etcd-servers=\(saved)") == "  - --etcd-servers=\(expected)")
        }
    }

    @Test(
        "A service beside kubeadm returns whole at a new address, also from the files of another node",
        arguments: ["etcd1", "etcd2"])
    func kubespray(member: String) throws {
        let directory = try TemporaryDirectory("node", holdsMembers: false)
        defer { withExtendedLifetime(directory) {} }
        let (old, new) = (NodeFiles(root: directory.file("old")), NodeFiles(root: directory.file("new")))
        let authority = try CertificateAuthority(commonName: "etcd", lifetime: .seconds(3600))
        let served = try authority.issueServerCertificate(
            commonName: "m", hosts: ["localhost", "::1", "192.0.2.1"], lifetime: .seconds(3600))
        let texts = [
            Self.unit: "[Service]\nEnvironmentFile=/etc/etcd.env\nExecStart=/bin/etcd",
            "/etc/etcd.env":
                "ETCD_NAME=etcd1\nETCD_DATA_DIR=/d\nETCD_ADVERTISE_CLIENT_URLS=https://192.0.2.1:1\nETCD_TRUSTED_CA_FILE=/s/ca.pem\nETCD_CERT_FILE=/s/m.pem\nETCD_KEY_FILE=/s/m-key.pem",
            "/s/ca.pem": authority.certificatePEM, "/s/ca-key.pem": authority.privateKeyPEM,
            "/s/m.pem": served.certificatePEM, "/s/m-key.pem": served.privateKeyPEM,
            "\(NodeLayout.manifests)/kube-apiserver.yaml":
                "{kind: Pod, spec: {containers: [{command: [kube-apiserver, '--etcd-servers=https://192.0.2.1:1']}]}}",
            "\(NodeLayout.manifests)/kube-scheduler.yaml":
                "{kind: Pod, spec: {containers: [{command: [kube-scheduler, --config=/k/a.yaml], "
                + "volumeMounts: [{name: k, mountPath: /k}]}], volumes: [{name: k, hostPath: {path: /k}}]}}",
            "/k/a.yaml": "clientConnection: {kubeconfig: /k/b.conf}",
            "/k/b.conf": "users: [{user: {client-key: c.key}}]", "/k/c.key": "c",
        ]
        for (path, text) in texts {
            try File.makeDirectory(File.parent(old.path(path)))
            try writeTextFile(old.path(path), text)
        }
        var set = try NodeFileCollector.collect(
            NodeLayout(distribution: "kubeadm", files: old), etcd: try #require(try NodeReader(files: old).read()))
        #expect(
            set.files.map(\.path) == texts.keys.sorted() && set.node == "etcd1"
                && set.omitted.contains("the program /bin/etcd"))

        let options = NodePreparation.Wish(member: member, address: "192.0.2.9")
        let preparation = try NodePreparation(on: new, sets: [set], version: nil, options)
        #expect(!File.exists(new.root))
        #expect(preparation.notes.first?.hasSuffix("new certificates and 192.0.2.9 in place of 192.0.2.1.") == true)
        set.files.removeAll { $0.path == "/s/ca-key.pem" }
        #expect(throws: NodeFailure.self) { try NodePreparation(on: new, sets: [set], version: nil, options) }
        try preparation.write(at: .now)
        let node = try #require(try NodeReader(files: new).read())
        #expect(node == preparation.node && node.name == member && node.endpoints == ["https://192.0.2.9:1"])
        let issued = try Certificate(pem: readTextFile(new.path("/s/m.pem")) ?? "")
        let covered = try ["localhost", "::1", "192.0.2.9", "192.0.2.1"].map { try issued.covers(host: $0) }
        #expect(covered == [true, true, true, false])
        #expect(try issued.belongs(toPrivateKeyPEM: readTextFile(new.path("/s/m-key.pem")) ?? ""))
    }

    @Test("An erased service is restored beside another one, but the files of another node never replace a member")
    func neighbour() throws {
        func unit(_ name: String, _ port: Int) -> String {
            "[Service]\nExecStart=etcd --name \(name) --data-dir /\(name) --advertise-client-urls http://localhost:1\(port) "
                + "--initial-advertise-peer-urls http://localhost:\(port)"
        }
        let directory = try TemporaryDirectory("node", holdsMembers: false)
        defer { withExtendedLifetime(directory) {} }
        let machine = NodeFiles(root: directory.path)
        try File.makeDirectory(File.parent(machine.path(Self.unit)))
        try writeTextFile(machine.path(Self.unit), unit("a", 2380))
        for (port, isRestored) in [(2382, true), (2380, false)] {
            let other = NodeFiles(root: directory.file("\(port)"))
            try File.makeDirectory(other.path("/etc/systemd/system"))
            try writeTextFile(other.path("/etc/systemd/system/b.service"), unit("b", port))
            let set = try NodeFileCollector.collect(
                NodeLayout(distribution: "systemd", files: other),
                etcd: try #require(try NodeReader(files: other).read()))
            let preparation = try? NodePreparation(on: machine, sets: [set], version: nil, .init(member: "b"))
            #expect(preparation?.node.unit == (isRestored ? "b.service" : nil))
        }
    }
}
