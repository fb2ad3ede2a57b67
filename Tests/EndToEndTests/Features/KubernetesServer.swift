import Crypto
import Glibc
import Model
import TestSupport
import Transport

/// A kube-apiserver on loopback, whose ConfigMaps a test writes and lists.
final class KubernetesServer: Sendable {
    static let path = "/api/v1/namespaces/default/configmaps"

    let access: ClientAccess
    private let directory: TemporaryDirectory
    private let process: ChildProcess
    private let client: HTTPClient

    convenience init(_ access: ClientAccess) async throws {
        let (directory, port) = (try TemporaryDirectory("kubernetes", holdsMembers: false), try FreePort.next())
        let authority = try CertificateAuthority(commonName: "kubernetes", lifetime: .seconds(3600))
        let own = try authority.issueServerCertificate(
            commonName: "api", hosts: ["127.0.0.1"], lifetime: .seconds(3600))
        let admin = try authority.issueClientCertificate(commonName: "admin", lifetime: .seconds(3600))
        for (name, text) in ["ca": authority.certificatePEM, "cert": own.certificatePEM, "key": own.privateKeyPEM] {
            try writeTextFile(directory.file(name), text, mode: 0o600)
        }
        let flags = [
            "etcd-servers": access.endpoints.joined(separator: ","), "bind-address": "127.0.0.1",
            "secure-port": "\(port)", "advertise-address": "127.0.0.1", "endpoint-reconciler-type": "none",
            "tls-cert-file": directory.file("cert"), "tls-private-key-file": directory.file("key"),
            "client-ca-file": directory.file("ca"), "service-account-issuer": "https://127.0.0.1",
            "service-account-key-file": directory.file("cert"),
            "service-account-signing-key-file": directory.file("key"),
            "service-cluster-ip-range": "192.0.2.0/24", "enable-priority-and-fairness": "false",
        ]
        let files = try access.flags(
            authority: "etcd-cafile", certificate: "etcd-certfile", key: "etcd-keyfile", in: directory)
        let tls = TLSOptions(
            certificateAuthority: authority.certificatePEM, clientCertificate: admin.certificatePEM,
            clientKey: admin.privateKeyPEM)
        try await self.init(access, flags: flags.map { "--\($0)=\($1)" } + files, port: port, tls: tls, in: directory)
    }

    /// Starts a server with complete flags; `tls` has the certificates of an administrator.
    init(_ access: ClientAccess, flags: [String], port: Int, tls: TLSOptions, in directory: TemporaryDirectory)
        async throws
    {
        (self.access, self.directory) = (access, directory)
        client = HTTPClient(engine: HTTPEngine(), endpoint: try Endpoint(url: "https://127.0.0.1:\(port)", tls: tls))
        process = try await ChildProcess.start(Companions.apiServer ?? "", flags, output: directory.file("log"))
    }

    deinit {
        stop()
    }

    /// A kubeconfig of the administrator.
    var kubeconfig: String {
        let tls = client.endpoint.tls
        func data(_ pem: String?) -> String { Base64.encode(Array((pem ?? "").utf8)) }
        return """
            current-context: test
            contexts: [{name: test, context: {cluster: test, user: admin}}]
            clusters:
            - name: test
              cluster: {server: "\(client.endpoint.url)", certificate-authority-data: \(data(tls?.certificateAuthority))}
            users:
            - name: admin
              user: {client-certificate-data: \(data(tls?.clientCertificate)), client-key-data: \(data(tls?.clientKey))}
            """
    }

    func stop() { process.signal(SIGKILL) }

    /// Creates a ConfigMap as soon as the server can.
    func create(_ name: String) async throws {
        let body: Value = ["apiVersion": "v1", "kind": "ConfigMap", "metadata": ["name": .string(name)]]
        try await eventually("kube-apiserver stores \(name)", timeout: .seconds(60), poll: .milliseconds(500)) {
            // The answer to an earlier attempt may have been lost.
            try await send("POST", Self.path, body.jsonBytes, accepting: [201, 409]) != nil
        }
    }

    /// Waits until the cache, which only the watch of etcd feeds, has these ConfigMaps; returns their resource versions.
    @discardableResult
    func waitForCache(_ names: [String]) async throws -> [String] {
        try await eventually("kube-apiserver lists \(names)", timeout: .seconds(60), poll: .milliseconds(500)) {
            let items = try await send("GET", "\(Self.path)?resourceVersion=0")?["items"]?.array ?? []
            let listed = items.compactMap { $0[path: "metadata", "name"]?.string }
            guard listed.sorted() == names else { throw TestSupportError("It lists \(listed).") }
            return items.compactMap { $0[path: "metadata", "resourceVersion"]?.string }.sorted()
        }
    }

    /// Sends a request until the server answers with one of the codes.
    @discardableResult
    func request(_ method: String, _ path: String, _ body: Value? = nil, accepting codes: [Int] = [200]) async throws
        -> Value
    {
        try await eventually("kube-apiserver answers \(method) \(path)", timeout: .seconds(60), poll: .seconds(0.5)) {
            try await send(method, path, body?.jsonBytes, accepting: codes)
        }
    }

    /// Opens a watch, whose lines are events.
    func watch(_ path: String) async throws -> HTTPClientStream {
        try await client.stream(HTTPClientRequest(path: path))
    }

    /// Sends a request once.
    @discardableResult
    func send(_ method: String, _ path: String, _ body: [UInt8]? = nil, accepting codes: [Int] = [200])
        async throws -> Value?
    {
        guard process.isRunning else {
            throw TestSupportError(
                "kube-apiserver has ended: \(readTextFile(directory.file("log"))?.suffix(1000) ?? "")")
        }
        let answer = try await client.send(
            HTTPClientRequest(method: method, path: path, headers: [("Content-Type", "application/json")], body: body))
        guard codes.contains(answer.status) else { throw TestSupportError(answer.text) }
        return try Value(json: answer.text)
    }
}
