import Crypto
import Etcd
import TestSupport
import Transport

/// Many clusters with an hourly backup and a change log, each of which takes one write a second.
///
/// As in `Fleet`, few real clusters answer for all records, and each record has its own addresses and connections. The
/// records of one real cluster see its writes at the same moment. Every sixth has a backup every 10 minutes, so that a
/// window of that length has as many backups as the average of an hour.
struct ProtectedFleet: Sendable {
    /// The names are those of the benchmarks.
    enum Kind: Sendable {
        /// One member without TLS.
        case protected
        /// Three members with TLS, and a client certificate of its own in a Secret for each cluster.
        case realistic

        var members: Int { self == .realistic ? 3 : 1 }
    }

    private static let serverName: String = "etcd.example.org"
    private static let lifetime: Duration = .seconds(365 * 86_400)

    let servers: [BusyEtcd]
    /// The file with all records.
    let manifest: String
    /// The options with which etcdctl connects.
    let stockOptions: [String]

    /// Lends a fleet whose writers run, and ends it afterwards.
    static func with(_ kind: Kind, _ options: BenchOptions, _ body: (ProtectedFleet) async throws -> String)
        async throws -> String
    {
        let directory: TemporaryDirectory = try TemporaryDirectory("fleet")
        let authority: CertificateAuthority? =
            kind == .realistic ? try CertificateAuthority(commonName: "fleet", lifetime: lifetime) : nil
        let tls: TLSOptions? = try authority.map { try writeCertificates(of: $0, in: directory) }
        let share: Int = min(max((options.clusters + 9) / 10, 10), 250)
        var servers: [BusyEtcd] = []
        defer { for server in servers { server.kill() } }
        for first in stride(from: 0, to: options.clusters, by: share) {
            servers.append(
                try await BusyEtcd.start(
                    number: servers.count, members: kind.members, addresses: min(share, options.clusters - first),
                    tls: tls == nil ? nil : directory.path, of: options.etcd, in: directory.path))
        }
        let files: [String] = [
            "--cacert", directory.file("ca.crt"), "--cert", directory.file("tls.crt"), "--key",
            directory.file("tls.key"),
        ]
        let fleet: ProtectedFleet = ProtectedFleet(
            servers: servers, manifest: directory.file("fleet.yaml"), stockOptions: tls == nil ? [] : files)
        try writeTextFile(fleet.manifest, try fleet.records(authority), mode: 0o600)
        let text: String = try await fleet.writing(tls) { try await body(fleet) }
        _ = consume directory
        return text
    }

    /// Writes the files of the members, and returns them as the options of a client.
    private static func writeCertificates(of authority: CertificateAuthority, in directory: TemporaryDirectory) throws
        -> TLSOptions
    {
        let own: IssuedCertificate = try authority.issueServerCertificate(
            commonName: "etcd", hosts: ["127.0.0.1", serverName], lifetime: lifetime)
        for (name, text) in files(own, authority) { try writeTextFile(directory.file(name), text, mode: 0o600) }
        return TLSOptions(
            certificateAuthority: authority.certificatePEM, clientCertificate: own.certificatePEM,
            clientKey: own.privateKeyPEM)
    }

    private static func files(_ own: IssuedCertificate, _ authority: CertificateAuthority) -> [(String, String)] {
        [("ca.crt", authority.certificatePEM), ("tls.crt", own.certificatePEM), ("tls.key", own.privateKeyPEM)]
    }

    /// Waits until all members serve, and then writes 100 random characters to each cluster every second.
    private func writing(_ tls: TLSOptions?, _ body: () async throws -> String) async throws -> String {
        let engine: HTTPEngine = HTTPEngine(name: "writer")
        defer { engine.shutdown() }
        let clients: [[EtcdClient]] = try servers.map { server in
            try server.advertised.map { EtcdClient(engine: engine, endpoint: try Endpoint(url: $0, tls: tls)) }
        }
        for client in clients.joined() {
            try await eventually("\(client.endpoint) takes writes", timeout: .seconds(30), poll: .milliseconds(200)) {
                try await client.put("bench/writer", "")
                return true
            }
        }
        return try await withThrowingTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            for (index, members) in clients.enumerated() {
                group.addTask {
                    let start: ContinuousClock.Instant = .now + Duration.seconds(index) / clients.count
                    for second in 0... {
                        try await Task.sleep(until: start + .seconds(second), clock: .continuous)
                        let value: [UInt8] = (0..<100).map { _ in UInt8.random(in: 33...126) }
                        // A cluster that takes no writes shows as the lag of its logs.
                        _ = try? await members[0].put("bench/writer", String(decoding: value, as: UTF8.self))
                    }
                }
            }
            return try await body()
        }
    }

    private func records(_ authority: CertificateAuthority?) throws -> String {
        var records: [String] = []
        for server in servers {
            for endpoints in server.endpoints {
                let name: String = Fleet.name(records.count)
                let map: [String] = zip(server.advertised, endpoints).map {
                    "{advertised: '\($0)', reachable: '\($1)'}"
                }
                records.append(
                    """
                    \(try authority.map { try Self.secret(name, $0) } ?? "")
                    ---
                    apiVersion: lodestone.dev/v1alpha1
                    kind: EtcdCluster
                    metadata: {name: \(name)}
                    spec:
                      provider: Imported
                      endpoints: \(endpoints)
                      endpointMap: [\(map.joined(separator: ", "))]
                      backup:
                        interval: \(records.count.isMultiple(of: 6) ? "10m" : "1h")
                        log: {}
                        drill: {enabled: false}
                      \(authority == nil ? "" : "tls: {secretRef: {name: \(name)}, serverName: \(Self.serverName)}")

                    """)
            }
        }
        return records.joined()
    }

    private static func secret(_ name: String, _ authority: CertificateAuthority) throws -> String {
        let own: IssuedCertificate = try authority.issueClientCertificate(commonName: name, lifetime: lifetime)
        return """
            ---
            apiVersion: v1
            kind: Secret
            metadata: {name: \(name)}
            stringData: {\(files(own, authority).map { "\($0): \($1.debugDescription)" }.joined(separator: ", "))}
            """
    }
}
