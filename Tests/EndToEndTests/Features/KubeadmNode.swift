import Glibc
import Model
import Synchronization
import TestSupport
import Transport

/// A control-plane node whose files the real kubeadm writes, below a root directory of its own.
///
/// etcd and kube-apiserver run with the flags of their manifests, as the kubelet would start them. Only the ports are
/// not the usual ones, and all addresses are on loopback.
final class KubeadmNode: Sendable {
    /// Whether the programs are here.
    static let isAvailable =
        Companions.kubeadm != nil && Companions.apiServer != nil && RealEtcd.isAvailable(.v3_5_30)
    /// The name of the node and of its member.
    static let name = "cp1"

    let clientURL: String
    let peerURL: String
    let apiPort: Int
    private let metricsPort: Int
    private let encryptsSecrets: Bool
    private let directory: TemporaryDirectory
    private let etcd = Mutex<ChildProcess?>(nil)

    /// The directory that stands for `/`.
    var root: String { directory.path }
    /// The data directory of the member.
    var dataDirectory: String { "\(root)/var/lib/etcd" }
    /// The kubeconfig of an administrator, for kubectl.
    var kubeconfig: String { "\(root)/etc/kubernetes/super-admin.conf" }
    /// The options with which `lodestone` finds this node's etcd.
    var options: [String] { ["--kubeadm", "--root", root] }

    /// What kubeadm's health check has for etcd.
    var access: ClientAccess {
        func text(_ name: String) -> String { readTextFile("\(root)/etc/kubernetes/pki/etcd/\(name)") ?? "" }
        return ClientAccess(
            endpoints: [clientURL], authority: text("ca.crt"), certificate: text("healthcheck-client.crt"),
            key: text("healthcheck-client.key"))
    }

    /// Runs kubeadm and starts etcd.
    init(encryptsSecrets: Bool = false) async throws {
        let ports = try FreePort.next(4)
        (clientURL, peerURL, apiPort) = ("https://127.0.0.1:\(ports[0])", "https://127.0.0.1:\(ports[1])", ports[2])
        directory = try TemporaryDirectory("kubeadm")
        (metricsPort, self.encryptsSecrets) = (ports[3], encryptsSecrets)
        for phase in ["certs all", "etcd local", "control-plane apiserver", "kubeconfig super-admin"] {
            try await runPhase(phase)
        }
        if encryptsSecrets {
            let key = Base64.encode(Array(repeating: 7, count: 32))
            mkdir("\(root)/etc/kubernetes/enc", 0o700)
            try writeTextFile(
                "\(root)/etc/kubernetes/enc/enc.yaml",
                """
                apiVersion: apiserver.config.k8s.io/v1
                kind: EncryptionConfiguration
                resources: [{resources: [secrets], providers: [{aescbc: {keys: [{name: key1, secret: "\(key)"}]}}]}]
                """, mode: 0o600)
        }
        try await startEtcd()
    }

    /// Runs a phase of `kubeadm init`, which changes its root directory and gets no network.
    func runPhase(_ phase: String) async throws {
        try writeTextFile(directory.file("kubeadm.yaml"), configuration)
        let result = try await ChildProcess.run(
            "/usr/bin/unshare",
            ["--map-root-user", "--net", Companions.kubeadm ?? "", "init", "phase"]
                + phase.split(separator: " ").map(String.init) + ["--rootfs", root, "--config", "/kubeadm.yaml"],
            timeout: .seconds(60))
        guard result.status == 0 else { throw TestSupportError("kubeadm init phase \(phase): \(result.errors)") }
    }

    deinit {
        etcd.withLock { $0?.signal(SIGKILL) }
    }

    /// Starts etcd on whatever its data directory holds, and waits until it serves.
    func startEtcd() async throws {
        let log = directory.file("etcd.log")
        let process = try await ChildProcess.start(
            "\(RealEtcd.Version.v3_5_30.directory ?? "")/etcd", flags(of: "etcd"),
            environment: ["ETCD_UNSAFE_NO_FSYNC": "true"], output: log)
        etcd.withLock { $0 = process }
        try await ClientAccess.succeed("the etcd of kubeadm serves") {
            guard process.isRunning else {
                throw TestSupportError("etcd has ended: \(readTextFile(log)?.suffix(1000) ?? "")")
            }
            return try await access.etcdctl("get", "health")
        }
    }

    /// Kills etcd; its data stays.
    func killEtcd() async throws {
        let process = etcd.withLock { $0 }
        process?.signal(SIGKILL)
        try await process?.waitForExit()
    }

    /// Starts kube-apiserver, which runs as long as the result is kept.
    func startAPIServer() async throws -> KubernetesServer {
        let lines = (readTextFile(kubeconfig) ?? "").split(separator: "\n").map { $0.split(separator: " ") }
        func text(_ field: String) -> String? {
            lines.first { $0.first == "\(field):" }?.last.flatMap { Base64.decode(String($0)) }
                .map { String(decoding: $0, as: UTF8.self) }
        }
        let tls = TLSOptions(
            certificateAuthority: text("certificate-authority-data"),
            clientCertificate: text("client-certificate-data"), clientKey: text("client-key-data"))
        return try await KubernetesServer(
            access, flags: flags(of: "kube-apiserver"), port: apiPort, tls: tls, in: directory)
    }

    /// The flags in the manifest of a static pod, with its paths below the root directory.
    private func flags(of pod: String) -> [String] {
        (readTextFile("\(root)/etc/kubernetes/manifests/\(pod).yaml") ?? "").split(separator: "\n")
            .filter { $0.hasPrefix("    - --") }.map { String($0.dropFirst(6)).replacing("=/", with: "=\(root)/") }
    }

    private var configuration: String {
        """
        apiVersion: kubeadm.k8s.io/v1beta4
        kind: InitConfiguration
        # kubeadm refuses a loopback address here. Nothing connects to this one (RFC 5737).
        localAPIEndpoint: {advertiseAddress: 192.0.2.10, bindPort: \(apiPort)}
        nodeRegistration: {name: \(Self.name), criSocket: "unix:///none"}
        ---
        apiVersion: kubeadm.k8s.io/v1beta4
        kind: ClusterConfiguration
        kubernetesVersion: v1.34.0
        controlPlaneEndpoint: 127.0.0.1:\(apiPort)
        apiServer:
          extraArgs:
          - {name: bind-address, value: 127.0.0.1}
          - {name: etcd-servers, value: "\(clientURL)"}
          \(encryptsSecrets ? "- {name: encryption-provider-config, value: /etc/kubernetes/enc/enc.yaml}" : "")
        etcd:
          local:
            imageTag: \(EtcdNumber.v3_5_30)-0
            extraArgs:
            - {name: listen-client-urls, value: "\(clientURL)"}
            - {name: advertise-client-urls, value: "\(clientURL)"}
            - {name: listen-peer-urls, value: "\(peerURL)"}
            - {name: initial-advertise-peer-urls, value: "\(peerURL)"}
            - {name: initial-cluster, value: "\(Self.name)=\(peerURL)"}
            - {name: listen-metrics-urls, value: "http://127.0.0.1:\(metricsPort)"}
        """
    }
}
