import Diagnosis
import Glibc
import System
import Testing

@testable import Client
@testable import NodeReading

/// The files of nodes in all their variants; `KubeadmTests` has those of the real kubeadm.
struct DistributionReaderTests {
    private static let pki = "/host/etc/kubernetes/pki"
    private static let etcdPod = "/host/etc/kubernetes/manifests/etcd.yaml"
    private static let serverPod = "/host/etc/kubernetes/manifests/kube-apiserver.yaml"
    private static let etcd = """
        kind: Pod
        spec:
          containers:
          - name: etcd
            command: [/usr/local/bin/etcd, --client-cert-auth, --name, cp1]
            args:
            - --advertise-client-urls=https://10.0.0.5:2379
            - --listen-client-urls=https://127.0.0.1:2379,https://10.0.0.5:2379
            - --listen-metrics-urls=http://127.0.0.1:2381
            - --initial-advertise-peer-urls=https://10.0.0.5:2380
            - --trusted-ca-file=/certs/ca.crt
            env: [{name: ETCD_DATA_DIR, value: /data/etcd}]
            volumeMounts: [{name: certs, mountPath: /certs/}, {name: other, mountPath: /dat}]
          volumes:
          - {name: certs, hostPath: {path: /etc/kubernetes/pki/etcd}}
          - {name: other, hostPath: {path: /wrong}}
        """
    private static let server = """
        kind: Pod
        spec:
          containers:
          - command:
            - kube-apiserver
            - --etcd-servers=https://10.0.1.1:2379,https://10.0.1.2:2379
            - --etcd-cafile=/etc/ssl/etcd/ca.pem
            - --etcd-certfile=/etc/ssl/etcd/node.pem
            - --etcd-keyfile=/etc/ssl/etcd/node-key.pem
            volumeMounts: [{name: certs, mountPath: /etc/ssl/etcd}]
          volumes: [{name: certs, hostPath: {path: /etc/ssl/etcd}}]
        """

    private static func configuration(_ data: String) -> String {
        """
        client-transport-security:
          cert-file: \(data)/server/tls/etcd/server-client.crt
          client-cert-auth: true
          trusted-ca-file: \(data)/server/tls/etcd/server-ca.crt
        data-dir: \(data)/server/db/etcd
        listen-client-http-urls: https://127.0.0.1:2382
        listen-client-urls: https://127.0.0.1:2379,https://10.0.0.7:2379
        listen-metrics-urls: http://127.0.0.1:2381
        name: edge-933c287a
        peer-transport-security:
          trusted-ca-file: \(data)/server/tls/etcd/peer-ca.crt
        """
    }

    private func node(_ texts: [String: String], pairs: [String] = [], denied: String? = nil) -> NodeFiles {
        NodeFiles(root: "/host") { (path) throws(FileError) in
            if let denied, path.hasPrefix(denied) { throw FileError(path, errno: EACCES) }
            if pairs.contains(where: { ["\($0).crt", "\($0).key"].contains(path) }) { return [] }
            guard let text = texts[path] else { throw FileError(path, errno: ENOENT) }
            return Array(text.utf8)
        }
    }

    private func refusal(_ read: () throws -> NodeDescription) -> String {
        do {
            return "found \(try read())"
        } catch {
            return "\(error)"
        }
    }

    @Test("A member is read from its static pod, as people save it", arguments: [("", "\n"), ("\u{FEFF}", "\r\n")])
    func member(mark: String, lineEnd: String) throws {
        let texts = [Self.etcdPod: mark + Self.etcd.replacing("\n", with: lineEnd), Self.serverPod: Self.server]
        let check = "\(Self.pki)/etcd/healthcheck-client"
        let found = try KubeadmReader(files: node(texts, pairs: [check])).read(manifest: nil)
        #expect(found.file == Self.etcdPod && found.starter == .staticPod && found.distribution == "kubeadm")
        #expect(found.endpoints == ["https://10.0.0.5:2379"] && found.peerURLs == ["https://10.0.0.5:2380"])
        #expect(found.name == "cp1" && found.dataDirectory == "/host/data/etcd" && found.metricsURLs.isEmpty)
        #expect(!found.hasDataOnNode && found.misplaced.map(\.path) == ["/data/etcd"])
        #expect(found.authority == "\(Self.pki)/etcd/ca.crt" && found.needsClient)
        #expect(found.client == .init(certificate: "\(check).crt", key: "\(check).key"))
    }

    @Test("Without the certificate of the health check, that of kube-apiserver is used")
    func otherClients() throws {
        func key(_ files: NodeFiles) throws -> String? {
            try KubeadmReader(files: files).read(manifest: nil).client?.key
        }
        #expect(
            try key(node([Self.etcdPod: Self.etcd, Self.serverPod: Self.server])) == "/host/etc/ssl/etcd/node-key.pem")
        let usual = "\(Self.pki)/apiserver-etcd-client"
        #expect(try key(node([Self.etcdPod: Self.etcd], pairs: [usual])) == "\(usual).key")
        #expect(try key(node([Self.etcdPod: Self.etcd])) == nil)
    }

    @Test("An external etcd is read from the manifest of kube-apiserver")
    func external() throws {
        let found = try KubeadmReader(files: node([Self.serverPod: Self.server])).read(manifest: nil)
        #expect(found.endpoints == ["https://10.0.1.1:2379", "https://10.0.1.2:2379"])
        #expect(found.authority == "/host/etc/ssl/etcd/ca.pem" && found.name == nil && found.dataDirectory == nil)
    }

    @Test("A node without etcd, a wrong file and missing rights are named")
    func kubeadmRefusals() {
        func read(_ files: NodeFiles, _ manifest: String? = nil) -> String {
            refusal { try KubeadmReader(files: files).read(manifest: manifest) }
        }
        #expect(read(node([:])).contains("run the command on a control-plane node"))
        #expect(read(node([:])).contains("if this node was erased, run `lodestone recover NAME --here --from"))
        #expect(read(node([:]), "/x.yaml") == "\"--manifest\": /x.yaml does not exist")
        #expect(read(node([Self.etcdPod: "kind: Secret"])).contains("is not the manifest of a Pod"))
        #expect(read(node([Self.etcdPod: "kind: ["])).hasPrefix("\(Self.etcdPod): line "))
        // An unreadable manifest of etcd must not pass for a node with an external etcd.
        let locked = node([Self.serverPod: Self.server], denied: Self.etcdPod)
        #expect(read(locked) == "cannot read \(Self.etcdPod): permission denied; run the command as root, with sudo")
    }

    @Test("k3s and RKE2 are read from the configuration of etcd, also in another data directory")
    func rancher() throws {
        let usual = "/var/lib/rancher/k3s"
        let k3s = node(
            ["/host\(usual)/server/db/etcd/config": Self.configuration(usual)],
            pairs: ["client", "server-client"].map { "/host\(usual)/server/tls/etcd/\($0)" })
        let found = try RancherReader(program: "k3s", files: k3s).read(manifest: nil)
        #expect(found.endpoints == ["https://10.0.0.7:2379"] && found.metricsURLs == ["http://127.0.0.1:2381"])
        #expect(found.authority == "/host\(usual)/server/tls/etcd/server-ca.crt")
        #expect(found.client?.key == "/host\(usual)/server/tls/etcd/client.key")
        #expect(found.name == "edge-933c287a" && found.dataDirectory == "/host\(usual)/server/db/etcd")

        let pod = """
            kind: Pod
            spec:
              containers: [{name: etcd, args: [--config-file=/config], volumeMounts: [{name: a, mountPath: /config}]}]
              volumes: [{name: a, hostPath: {path: /srv/server/db/etcd/config}}]
            """
        let rke2 = node(
            [
                "/host/etc/rancher/rke2/config.yaml": "data-dir: /srv", "/pod.yaml": pod,
                "/host/srv/server/db/etcd/config": Self.configuration("/srv"),
            ], pairs: ["/host/srv/server/tls/etcd/server-client"])
        for manifest in [nil, "/pod.yaml", "/host/srv/server/db/etcd/config"] {
            let found = try RancherReader(program: "rke2", files: rke2).read(manifest: manifest)
            #expect(found.client?.key == "/host/srv/server/tls/etcd/server-client.key")
        }
    }

    @Test("The files of config.yaml.d replace the settings of config.yaml, in the order of their names")
    func dropIns() throws {
        let place = "/host/etc/rancher/k3s/config.yaml"
        let texts = [
            place: "data-dir: /first\ntoken: old", "\(place).d/10.yaml": "data-dir: /second",
            "\(place).d/50.YML": "data-dir+: [/srv/]\ntoken: example", "\(place).d/90.yaml.bak": "data-dir: /third",
            "/host/srv/server/db/etcd/config": Self.configuration("/srv"),
        ]
        for texts in [texts, texts.filter { $0.key != place }] {
            var files = node(texts)
            let names = ["10.yaml", "50.YML", "90.yaml.bak"]
            files.list = { (path) throws(FileError) in path == "\(place).d" ? names : [] }
            let server = try #require(try RancherReader(program: "k3s", files: files).read(manifest: nil).server)
            #expect(server.directory == "/host/srv/server")
            #expect(server.tokenProblem(with: [RancherServerTests.key]) == nil)
            #expect(server.tokenProblem(with: ["/bootstrap/0"])?.hasSuffix("50.YML") == true)
        }
    }

    @Test("k3s without its own etcd names the database that it has, but no password")
    func otherDatabases() throws {
        func read(_ files: NodeFiles) throws -> NodeDescription {
            try RancherReader(program: "k3s", files: files).read(manifest: nil)
        }
        let (settings, database) = ("/host/etc/rancher/k3s/config.yaml", "/host/var/lib/rancher/k3s/server/db")
        #expect(refusal { try read(node(["\(database)/state.db": ""])) }.hasSuffix("restart k3s with --cluster-init"))
        #expect(refusal { try read(node([:])) }.contains("run the command on a server node"))
        #expect(refusal { try read(node([:], denied: database)) }.hasSuffix("as root, with sudo"))
        #expect(
            refusal { try read(node([settings: "datastore-endpoint: postgres://k3s:secret@db/k3s"])) }
                == "\(settings): datastore-endpoint names another database than etcd")
        let external = try read(node([settings: "datastore-endpoint: https://a:2379\ndatastore-cafile: /ca.crt"]))
        #expect(external.endpoints == ["https://a:2379"] && external.authority == "/host/ca.crt")
    }

    @Test("A metrics port that is open to other machines is expected on every member")
    func metrics() {
        let (own, members) = ("http://127.0.0.1:2381", ["https://10.0.0.7:2379", "https://[fd00::8]:2379"])
        #expect(MetricsAddresses.urls(like: [own], for: members, isOnNode: true) == [own])
        #expect(MetricsAddresses.urls(like: [own], for: members, isOnNode: false).isEmpty)
        #expect(
            MetricsAddresses.urls(like: [own, "http://10.0.0.7:2381"], for: members, isOnNode: false)
                == ["http://10.0.0.7:2381", "http://[fd00::8]:2381"])
    }
}
