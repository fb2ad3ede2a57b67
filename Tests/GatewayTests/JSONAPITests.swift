import Crypto
import Etcd
import Model
import TestSupport
import Testing
import Transport

@testable import Gateway

/// Trap 17: HTTP on the same port, with curl as the client.
@Suite struct JSONAPITests {
    private struct Answer {
        let status: Int
        let text: String

        var json: Value { (try? Value(json: text)) ?? .string(text) }
    }

    private func curl(_ url: String, _ body: String? = nil, _ options: [String] = []) async throws -> Answer {
        let data = body.map { ["--data-binary", $0] } ?? []
        let result = try await ChildProcess.run(
            "/usr/bin/curl", ["-sS", "--noproxy", "*", "-w", "%{http_code}", url] + data + options,
            timeout: .seconds(180))
        try #require(result.status == 0, "\(url): \(result.errors)")
        return Answer(status: Int(result.output.suffix(3)) ?? 0, text: String(result.output.dropLast(3)))
    }

    private static let versions: [RealEtcd.Version] = Array(
        Set(RealEtcd.availableVersions.prefix(Soak.rounds(0, long: 1)) + RealEtcd.availableVersions.suffix(1)))

    @Test(arguments: versions) func theAnswersAreThoseOfEtcd(version: RealEtcd.Version) async throws {
        try await withRealEtcd(version: version) { etcd in
            try await TestGateway.with(etcd) { gateway in
                let directory = try TemporaryDirectory("json")
                let large = Base64.encode([UInt8](repeating: 9, count: 70_000))
                try writeTextFile(directory.file("large"), #"{"key":"Yg==","value":"\#(large)"}"#)
                let chunked = ["-H", "Transfer-Encoding: chunked", "-H", "Expect: 100-continue"]
                let writes = [
                    ("lease/grant", #"{"TTL":9000,"ID":"7"}"#, []), ("kv/put", "@" + directory.file("large"), chunked),
                    ("kv/put", #"{"key":"YQ==","value":"MQ==","lease":7}"#, ["--http2-prior-knowledge"]),
                    ("auth/role/add", #"{"name":"r"}"#, ["--http1.0"]),
                    ("auth/role/grant", #"{"name":"r","perm":{"permType":"READWRITE","key":"YQ=="}}"#, []),
                ]
                for (path, body, options) in writes {
                    let answer = try await curl("\(gateway.url)/v3/\(path)", body, options)
                    try #require(answer.status == 200, "\(path): \(answer.text)")
                }
                try await compare(gateway, etcd)
                try await watch(gateway, output: directory.file("watch"))
                let members = try await curl("\(gateway.url)/v3/cluster/member/list", "").json["members"]?.array
                #expect(members?.map { $0["clientURLs"] } == [[.string(gateway.url)]])
                #expect(try await curl("\(gateway.url)/health").json["health"] == "true")
                for path in ["/v2/keys", "/debug/vars", "/config/local/log", "//v3/kv/put"] {
                    #expect(try await curl(gateway.url + path, "{}").status == 404)
                }
                try await gateway.wait("all calls have ended") { $0.calls == 0 && $0.bufferedBytes == 0 }
            }
        }
    }

    private func compare(_ gateway: TestGateway, _ etcd: RealEtcd) async throws {
        let transaction =
            #"{"compare":[{"target":"CREATE","key":"eg==","createRevision":"0"}],"success":[{"request_range":"#
            + #"{"key":"YQ=="}},{"requestRange":{"key":"eg=="}}]}"#
        let reads = [
            ("/v3/kv/range", #"{"key":"AA==","range_end":"AA==","sort_order":"DESCEND","unknown":1}"#),
            ("/v3beta/kv/range", #"{"key":"YQ==","rangeEnd":"eg==","limit":1,"keys_only":true}"#),
            ("/v3/kv/txn", transaction), ("/v3/kv/lease/leases", ""), ("/v3/auth/role/get", #"{"role":"r"}"#),
            ("/v3/lease/keepalive", #"{"ID":7}"#), ("/v3/maintenance/alarm", "{}"),
        ]
        let failures = [
            ("/v3/kv/range", ""), ("/v3/kv/range", #"{"key":"YQ==","revision":99}"#), ("/v3/kv/put", #"{"key":"#),
            ("/v3/lease/revoke", #"{"ID":1}"#),
        ]
        for (index, (path, body)) in (reads + failures).enumerated() {
            let direct = try await curl(etcd.endpoints[0] + path, body)
            for http in ["--http1.1", "--http2-prior-knowledge"] {
                let relayed = try await curl(gateway.url + path, body, [http])
                #expect(relayed.status == direct.status && (direct.status == 200) == (index < reads.count), "\(path)")
                let isSame =
                    direct.status == 200 ? relayed.json == direct.json : relayed.json["code"] == direct.json["code"]
                #expect(isSame, "\(path): \(relayed.text.prefix(500)) is not \(direct.text.prefix(500))")
            }
        }
        let (relayed, direct) = try await (curl("\(gateway.url)/version"), curl("\(etcd.endpoints[0])/version"))
        #expect(relayed.json["etcdserver"] == direct.json["etcdserver"])
    }

    private func watch(_ gateway: TestGateway, output: String) async throws {
        let request = #"{"create_request":{"key":"YQ==","start_revision":1}}"#
        let watcher = try await ChildProcess.start(
            "/usr/bin/curl", ["-sN", "--noproxy", "*", "\(gateway.url)/v3/watch", "-d", request], output: output)
        #expect(try await curl("\(gateway.url)/v3/kv/deleterange", #"{"key":"YQ=="}"#).json["deleted"] == "1")
        let types = try await eventually("the watch has both events", timeout: .seconds(60)) { () -> [String]? in
            let lines = (readTextFile(output) ?? "").split(separator: "\n").compactMap { try? Value(json: String($0)) }
            let events = lines.flatMap { $0[path: "result", "events"]?.array ?? [] }
            return events.count < 2 ? nil : events.map { $0["type"]?.string ?? "PUT" }
        }
        #expect(types == ["PUT", "DELETE"])
        try await watcher.end()
    }

    @Test func aJSONClientHasTheSameRightsLimitsAndHold() async throws {
        let authority = try CertificateAuthority(commonName: "authority", lifetime: .seconds(3600))
        let directory = try TemporaryDirectory("json")
        func options(name: String) throws -> [String] {
            let issued = try authority.issueClientCertificate(
                commonName: name, organizations: ["tests"], lifetime: .seconds(3600))
            try writeTextFile(directory.file("ca"), authority.certificatePEM)
            try writeTextFile(directory.file("c" + name), issued.certificatePEM + issued.privateKeyPEM, mode: 0o600)
            return ["--cacert", directory.file("ca"), "--cert", directory.file("c" + name)]
        }
        let version = try #require(RealEtcd.availableVersions.last)
        try await withRealEtcd(version: version, extraArguments: ["--bcrypt-cost", "4"]) { etcd in
            let root = try etcd.direct()
            try await root.userAdd("root", password: "secret")
            try await root.userGrantRole("root", role: "root")
            try await root.authEnable()
            try await TestGateway.with(etcd) { configuration in
                let issued = try authority.issueServerCertificate(
                    commonName: "server", hosts: ["127.0.0.1"], lifetime: .seconds(3600))
                var own = GatewayCertificate()
                own.authorities = authority.certificatePEM
                (own.certificate, own.key) = (issued.certificatePEM, issued.privateKeyPEM)
                (configuration.tls, configuration.cluster.hasUsers) = (own, true)
            } _: { gateway in
                let (put, body, stranger) = ("\(gateway.url)/v3/kv/put", #"{"key":"YQ=="}"#, try options(name: ""))
                // The answer can precede the body. Over HTTP/2 a reset follows then, which some curls report.
                let named = try options(name: "root") + ["--http1.1"]
                #expect(try await curl(put, body, named).text.hasPrefix("CommonName of client"))
                #expect(try await curl(put, body, stranger).json["message"] == "etcdserver: user name is empty")
                #expect(try await curl(put, body, stranger + ["-H", "Authorization: foreign.999999"]).status == 401)
                let login = try await curl(
                    "\(gateway.url)/v3/auth/authenticate", #"{"name":"root","password":"secret"}"#, stranger)
                let user = stranger + ["-H", "Authorization: \(try #require(login.json["token"]?.string))"]

                await gateway.obey(.hold, "h")
                async let first = curl(put, body, user + ["--http1.1"])
                async let second = curl(put, body, user + ["--http2"])
                try await gateway.wait("both writes wait") { $0.hold?.waiting == 2 }
                #expect(try await curl("\(gateway.url)/v3/kv/range", body, user).json["count"] == nil)
                await gateway.obey(.release, "h")
                #expect(try await [first.status, second.status] == [200, 200])

                var rule = GatewayRule()
                (rule.mode, rule.rule.clients.users) = (.enforce, ["root"])
                (rule.limits.rate, rule.limits.maxWait) = (0.001, .zero)
                await gateway.configure { $0.limits.rules = [rule] }
                #expect(try await curl(put, body, user).status == 200)
                let limited = try await curl(
                    "\(gateway.url)/v3/kv/txn", #"{"success":[{"request_put":\#(body)}]}"#, user)
                #expect(limited.status == 429 && limited.json["message"] == "etcdserver: too many requests")
                #expect(await gateway.obey(.report).limits.map(\.lastClient) == ["root at 127.0.0.1"])
            }
        }
    }
}
