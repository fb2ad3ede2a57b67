import Crypto
import Etcd
import Glibc
import Model
import TestSupport
import Transport

/// What a proxy costs: the gateway with 20 rules and its analysis, beside HAProxy and `etcd grpc-proxy`.
struct GatewayBenchmark {
    let options: BenchOptions

    init(_ options: BenchOptions) { self.options = options }

    private static let key: String = "/registry/configmaps/bench/small"

    /// One row of the table: for each proxy, a figure of each round.
    private struct Row {
        let name: String
        let format: (Double) -> String
        var figures: [Proxy.Kind: [Double]] = [:]
    }

    /// Runs it and returns a table; `--keys` is the number of small calls in a round.
    func run() async throws -> String {
        guard access(CallLoad.h2load, X_OK) == 0, access(Proxy.haproxy, X_OK) == 0 else {
            throw BenchError("h2load or HAProxy is not installed; run `scripts/setup --bench`")
        }
        var table = Table("", "Lodestone", "HAProxy", "grpc-proxy", "÷ HAProxy", "÷ grpc-proxy")
        for tls in [nil, try certificates()] {
            // With an authority, etcd asks every client for a certificate.
            let etcd = try await RealEtcd.start(version: options.etcd, tls: tls, extraArguments: ["--trusted-ca-file="])
            for row in try await measure(etcd) {
                let medians = Proxy.Kind.allCases.map { Spread(row.figures[$0] ?? []).median }
                let ratios = [Proxy.Kind.haproxy, .grpcProxy].map { other in
                    Spread(zip(row.figures[.gateway] ?? [], row.figures[other] ?? []).map { $0 / $1 }).text(Text.ratio)
                }
                table.add([row.name + (tls == nil ? "" : ", TLS")] + medians.map(row.format) + ratios)
            }
            try await etcd.stopAll()
        }
        return
            "One member of \(options.etcd) without fsync; 8 connections of 8 calls; values of 256 bytes.\n\n\(table.text)"
    }

    private func measure(_ etcd: RealEtcd) async throws -> [Row] {
        try await fill(etcd)
        let (loads, single) = (loads, Self.read(count: calls / 4, connections: 1, depth: 1))
        let microseconds = { (value: Double) in "\(Text.fixed(value, value < 100 ? 1 : 0)) µs" }
        var rows = loads.map { Row(name: "CPU of \($0.name)", format: microseconds) }
        rows += [Row(name: "added latency", format: microseconds), Row(name: "peak memory", format: Text.mebibytes)]
        for round in 1...options.rounds {
            for kind in Proxy.Kind.allCases {
                options.say("round \(round) of \(options.rounds): \(kind.rawValue)")
                let proxy = try await Proxy(kind, before: etcd, options)
                _ = try await Self.read(count: 256, connections: 8, depth: 8).run(
                    at: proxy.url, in: etcd.scratchDirectory)
                var figures: [Double] = []
                for load in loads {
                    let before = try ProcessFigures(of: proxy.process.pid).processor
                    _ = try await load.run(at: proxy.url, in: etcd.scratchDirectory)
                    let used = try ProcessFigures(of: proxy.process.pid).processor - before
                    figures.append(used.seconds * 1e6 / Double(load.count))
                }
                let direct = try await single.run(at: etcd.endpoints[0], in: etcd.scratchDirectory)
                figures.append(try await single.run(at: proxy.url, in: etcd.scratchDirectory) - direct)
                figures.append(Double(try ProcessFigures(of: proxy.process.pid).peakMemory))
                for (index, figure) in figures.enumerated() { rows[index].figures[kind, default: []].append(figure) }
                try await proxy.process.end()
            }
        }
        return rows
    }

    private var calls: Int { max(256, options.givenKeys ?? 20_000) }

    private var loads: [CallLoad] {
        let write = CallLoad(name: "a write", method: "Put", count: calls, connections: 8, depth: 8, answerBytes: 20) {
            $0.string(1, "/registry/configmaps/bench/written")
            $0.bytes(2, [UInt8](repeating: 7, count: 256))
        }
        let large = CallLoad(
            name: "a range of 5 MB", method: "Range", count: 40, connections: 4, depth: 1, answerBytes: 5_000_000
        ) {
            $0.string(1, "/registry/pods/")
            $0.string(2, "/registry/pods0")
        }
        return [Self.read(count: calls, connections: 8, depth: 8), write, large]
    }

    private static func read(count: Int, connections: Int, depth: Int) -> CallLoad {
        CallLoad(
            name: "a linearizable read", method: "Range", count: count, connections: connections, depth: depth,
            answerBytes: 256
        ) { $0.string(1, key) }
    }

    private func fill(_ etcd: RealEtcd) async throws {
        let engine = HTTPEngine()
        defer { engine.shutdown() }
        let tls = etcd.tls.map { TLSOptions(certificateAuthority: readTextFile($0.authority)) }
        let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0], tls: tls))
        try await client.put(Self.key, String(repeating: "x", count: 256))
        _ = try await EtcdEndpoints(client).bulkWrite { writer in
            for index in 0..<5_000 {
                try await writer.put(
                    Array("\(Work.prefix)\(Work.key(index))".utf8), [UInt8](repeating: 7, count: 1_000))
            }
        }
    }

    /// `h2load` cannot show a certificate, so none is required; grpc-proxy starts only with one that has no common name.
    private func certificates() throws -> RealEtcd.TLS {
        let authority = try CertificateAuthority(commonName: "bench", lifetime: .seconds(86_400))
        let issued = try authority.issueServerCertificate(
            commonName: "etcd", hosts: ["127.0.0.1"], lifetime: .seconds(86_400))
        let client = try authority.issueClientCertificate(
            commonName: "", organizations: ["bench"], lifetime: .seconds(86_400))
        func file(_ name: String, _ text: String) throws -> String {
            let path = "\(options.directory)/gateway-\(name)"
            try writeTextFile(path, text, mode: 0o600)
            return path
        }
        return try RealEtcd.TLS(
            authority: file("ca.crt", authority.certificatePEM), certificate: file("tls.crt", issued.certificatePEM),
            key: file("tls.key", issued.privateKeyPEM),
            client: (file("client.crt", client.certificatePEM), file("client.key", client.privateKeyPEM)),
            requiresClientCertificate: false)
    }
}
