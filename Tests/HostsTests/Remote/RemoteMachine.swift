import Crypto
import Glibc
import Model
import Hosts
import TestSupport
import Transport

/// An agent on loopback with an authority of its own, and the record of its machine.
struct RemoteMachine {
    let authority: CertificateAuthority
    let engine: HTTPEngine
    let identity: HostIdentity
    let record: EtcdHost
    let options: LocalHost.Options
    private let root: TemporaryDirectory
    private let port: Int

    init(_ engine: HTTPEngine, version: String = "9.9.9") throws {
        self.engine = engine
        root = try TemporaryDirectory("agent")
        port = try FreePort.next()
        authority = try CertificateAuthority(commonName: "machines", lifetime: .seconds(3600))
        var record = EtcdHost()
        record.metadata = ObjectMeta(name: "rack2", namespace: "")
        record.metadata.uid = "uid-1"
        record.spec.url = "https://127.0.0.1:\(port)"
        self.record = record
        identity = try HostIdentity(
            Self.certificate(of: authority, for: record), name: "rack2", address: "127.0.0.1", port: UInt16(port),
            path: root.file("identity.json"))
        var options = LocalHost.Options(
            root: root.file("members"), ports: try FreePort.range(of: 20), name: "rack2", version: version)
        options.keepsOrders = true
        self.options = options
    }

    private static func certificate(of authority: CertificateAuthority, for record: EtcdHost) throws -> HostCredentials
    {
        let request = try CertificateRequest(commonName: "rack2")
        let certificate = try authority.issueServerCertificate(
            for: request.pem, commonName: "rack2", hosts: [HostCredentials.serverName(of: record.metadata)],
            lifetime: .seconds(600))
        return HostCredentials(
            authority: authority.certificatePEM, certificate: certificate, key: request.privateKeyPEM)
    }

    /// The credentials of a client with a certificate of an authority.
    func client(
        _ name: String = HostCredentials.controllerName, of issuer: CertificateAuthority? = nil
    ) throws -> HostCredentials {
        let issued = try (issuer ?? authority).issueClientCertificate(commonName: name, lifetime: .seconds(600))
        return HostCredentials(
            authority: authority.certificatePEM, certificate: issued.certificatePEM, key: issued.privateKeyPEM)
    }

    /// A connection to the agent.
    func connect(
        as credentials: HostCredentials? = nil, term: Int64 = 0, version: String = "9.9.9", _ record: EtcdHost? = nil
    ) throws -> RemoteHost {
        let hosts = RemoteHosts(engine: engine, version: version, term: { term })
        hosts.credentials = try credentials ?? client()
        return try hosts.remote(record ?? self.record)
    }

    /// Runs `body` while the agent serves, and passes on its notes; its members keep running afterwards.
    func serving(
        silence: Duration = .seconds(60), registry: (any HostRegistry)? = nil,
        notes: AsyncStream<HostAgent.Note>.Continuation? = nil,
        _ body: () async throws -> Void
    ) async throws {
        let agent = try HostAgent(
            LocalHost(options, engine: engine), identity: identity, listen: ("127.0.0.1", UInt16(port)),
            silence: silence, registry: registry, log: { note in notes?.yield(note) })
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { await agent.run() }
            try await body()
            group.cancelAll()
        }
    }

    /// A member that is alone in its cluster.
    func member(_ name: String = "orders-0", on host: any MemberHost) async throws -> MemberSpec {
        let urls = try await host.allocatePorts(2).map { "http://127.0.0.1:\($0)" }
        return MemberSpec(
            identity: MemberIdentity(cluster: "team/orders", clusterUID: "u", incarnation: "i", member: name),
            version: "3.4", clientURL: urls[0], peerURL: urls[1], initialCluster: [.init(name: name, url: urls[1])])
    }
}
