import Glibc
import Model
import TestSupport

/// A running proxy in front of one member.
struct Proxy {
    /// The proxies that are compared.
    enum Kind: String, CaseIterable {
        case gateway = "`lodestone gateway`"
        case haproxy = "HAProxy"
        case grpcProxy = "`etcd grpc-proxy`"
    }

    static let haproxy: String = "/usr/sbin/haproxy"

    let process: ChildProcess
    let url: String

    /// Starts a proxy, which uses TLS on both sides if the member does; `limits` replace the gateway's 20 rules.
    init(_ kind: Kind, before etcd: RealEtcd, _ options: BenchOptions, limits: GatewayLimits? = nil) async throws {
        let port = try FreePort.next()
        let directory = "\(etcd.scratchDirectory)/proxy-\(port)"
        mkdir(directory, 0o700)
        let command =
            switch kind {
            case .gateway: try Self.gateway(at: port, before: etcd, in: directory, options, limits: limits)
            case .haproxy: try Self.haproxy(at: port, before: etcd, in: directory)
            case .grpcProxy: Self.grpcProxy(at: port, before: etcd, in: directory)
            }
        url = "\(etcd.tls == nil ? "http" : "https")://127.0.0.1:\(port)"
        process = try await ChildProcess.start(command[0], Array(command.dropFirst()), output: "\(directory)/log")
        try await eventually("\(kind.rawValue) listens") {
            guard !FreePort.isBindable(port) else { throw BenchError(readTextFile("\(directory)/log") ?? "") }
            return true
        }
    }

    /// The gateway enforces 20 rules.
    ///
    /// The one with the lowest priority matches, and its rate is never reached.
    private static func gateway(
        at port: Int, before etcd: RealEtcd, in directory: String, _ options: BenchOptions, limits: GatewayLimits?
    ) throws -> [String] {
        var configuration = GatewayConfiguration()
        (configuration.instance, configuration.port, configuration.requiresClientCertificate) = ("bench", port, false)
        configuration.cluster.members = [GatewayMember(name: "m0", endpoint: etcd.endpoints[0])]
        if let tls = etcd.tls {
            var own = GatewayCertificate()
            own.authorities = readTextFile(tls.authority) ?? ""
            configuration.cluster.tls = own
            (own.certificate, own.key) = (readTextFile(tls.certificate) ?? "", readTextFile(tls.key) ?? "")
            configuration.tls = own
        }
        configuration.limits.rules = (0..<20).map { number in
            var rule = GatewayRule()
            (rule.policy, rule.mode, rule.exempt) = ("bench", .enforce, [.kubernetes])
            (rule.limits.name, rule.limits.rate, rule.limits.burst) = ("wide", 1_000_000, 1_000_000)
            (rule.rule.name, rule.rule.priority, rule.rule.className) = ("rule-\(number)", number, "wide")
            rule.rule.prefix = number == 0 ? "/registry/" : "/registry/resource-\(number)/"
            rule.rule.bucketPer.prefixDepth = 3
            return rule
        }
        configuration.limits = limits ?? configuration.limits
        try writeTextFile("\(directory)/configuration.json", configuration.encoded.json, mode: 0o600)
        return [options.lodestone, "gateway", "--data-dir=\(directory)"]
    }

    private static func haproxy(at port: Int, before etcd: RealEtcd, in directory: String) throws -> [String] {
        var (front, back) = ("proto h2", "proto h2")
        if let tls = etcd.tls {
            let both = [tls.certificate, tls.key].compactMap { readTextFile($0) }.joined(separator: "\n")
            try writeTextFile("\(directory)/both.pem", both, mode: 0o600)
            (front, back) = ("ssl crt \(directory)/both.pem alpn h2", "ssl ca-file \(tls.authority) alpn h2")
        }
        let settings = """
            global
              nbthread 1
              maxconn 400
            defaults
              mode http
              http-reuse always
              timeout connect 10s
              timeout client 60s
              timeout server 60s
            listen etcd
              bind 127.0.0.1:\(port) \(front)
              server m0 127.0.0.1:\(etcd.members[0].clientPort) \(back)

            """
        try writeTextFile("\(directory)/haproxy.cfg", settings)
        return [haproxy, "-db", "-f", "\(directory)/haproxy.cfg"]
    }

    private static func grpcProxy(at port: Int, before etcd: RealEtcd, in directory: String) -> [String] {
        let tls = etcd.tls.map {
            [
                "--cacert=\($0.authority)", "--cert-file=\($0.certificate)", "--key-file=\($0.key)",
                "--cert=\($0.client?.certificate ?? "")", "--key=\($0.client?.key ?? "")",
            ]
        }
        // It calls its own port, and ends after five seconds if it does not trust it. The option for that authority
        // would also ask clients for certificates.
        return [
            "/usr/bin/env", "SSL_CERT_FILE=\(etcd.tls?.authority ?? "")",
            "\(etcd.version.directory ?? "")/etcd", "grpc-proxy", "start", "--endpoints=\(etcd.endpoints[0])",
            "--listen-addr=127.0.0.1:\(port)", "--advertise-client-url=127.0.0.1:\(port)", "--data-dir=\(directory)",
        ] + (tls ?? [])
    }
}
