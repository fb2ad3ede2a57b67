@testable import Client
@testable import NodeReading
import Etcd
import Model
import Observers
import Synchronization
import TestSupport
import Testing
import Transport

/// What `import --kubernetes` finds, with a server that only serves objects; no test connects to a member.
@Suite(.timeLimit(.minutes(5)))
struct KubernetesSearchTests {
    private struct Outcome {
        var target: ClusterTarget?
        var metrics: [String] = []
        /// The notes, the warnings and the error.
        var text = ""
        var secretsRead: [String] = []

        /// The names of the authority, the certificate and the key, and the password.
        func credentials() throws -> [String] {
            let texts = try KubernetesLayout.texts.get()
            let tls = target?.tls
            return [tls?.certificateAuthority, tls?.clientCertificate, tls?.clientKey].compactMap { pem in
                pem.map { pem in texts.first { $0.value == pem }?.key ?? "unknown" }
            } + [target?.credentials.map { "\($0.user):\($0.password)" }].compactMap(\.self)
        }
    }

    private static func respond(_ value: Value?, status: Int = 200) -> HTTPServerResponse {
        HTTPServerResponse(status: value == nil ? 404 : status, headers: [], body: .bytes(value?.jsonBytes ?? []))
    }

    private static func kubeconfig(port: UInt16) -> String {
        """
        current-context: work
        contexts: [{name: work, context: {cluster: k}}]
        clusters: [{name: k, cluster: {server: "http://127.0.0.1:\(port)"}}]
        """
    }

    private func search(
        _ layout: KubernetesLayout, forbidding forbidden: String = "", place: String = "shop/db",
        secrets: [String] = [], _ change: (inout MemberOptions) -> Void = { _ in }
    ) async throws -> Outcome {
        let texts = try KubernetesLayout.texts.get()
        let read = Mutex<[String]>([])
        func object(_ data: [String: String]?, encode: Bool) -> Value? {
            guard let data else { return nil }
            var values: Value = [:]
            for (key, text) in data {
                values[key] = .string(encode ? Base64.encode(Array((texts[text] ?? text).utf8)) : text)
            }
            return ["data": values]
        }
        let stored = layout.secrets.compactMapValues { object($0, encode: true) }
        let maps = layout.configMaps.compactMapValues { object($0, encode: false) }
        let server = try HTTPServer(options: HTTPServerOptions()) { request in
            let (plural, name) = (request.path.dropFirst(4).first ?? "", request.path.last ?? "")
            guard plural.isEmpty || plural != forbidden else {
                return Self.respond(["kind": "Status", "message": .string("\(plural) is forbidden")], status: 403)
            }
            switch (plural, name) {
            case ("services", "db"): return Self.respond(layout.service)
            case (_, "services"): return Self.respond(["items": [layout.service]])
            case ("pods", _): return Self.respond(["items": .array(layout.pods)])
            case (_, "endpointslices"): return Self.respond(["items": []])
            case ("configmaps", _): return Self.respond(maps[name])
            case ("secrets", _):
                if stored[name] != nil { read.withLock { $0.append(name) } }
                return Self.respond(stored[name])
            default: return Self.respond(nil)
            }
        }
        let serving = Task { await server.run() }
        defer { serving.cancel() }
        return try await withTemporaryDirectory { directory in
            try writeTextFile("\(directory)/config", Self.kubeconfig(port: server.port))
            let console = TestSession(in: directory, environment: ["KUBECONFIG": "\(directory)/config"])
            let (session, options) = (console.session(), KubernetesOptions(place: place, secrets: secrets))
            var (members, outcome) = (MemberOptions(), Outcome())
            change(&members)
            do {
                let reader = try await KubernetesReader(options, timeout: .seconds(60), in: session)
                let etcd = try await KubernetesSearch(options: options, reader: reader, session: session)
                    .find(completing: members)
                outcome.target = try etcd.target(in: session, command: "import")
                outcome.metrics = etcd.members.metricsURLs
            } catch let failure as CommandFailure {
                outcome.text = "\(failure)\n"
            }
            outcome.text += console.errors
            outcome.secretsRead = read.withLock { $0.sorted() }
            #expect(!outcome.text.contains("sesame") && !outcome.text.contains("-----"), "\(outcome.text)")
            return outcome
        }
    }

    @Test(
        "The layouts of charts and operators lead to their members and credentials",
        arguments: [
            ("bitnami", "http://db-N.headless.shop.svc.cluster.local:2379", "root:sesame"),
            (
                "bitnami with TLS", "https://db-N.headless.shop.svc.cluster.local:2379",
                "ca server server-key root:sesame"
            ),
            ("druid", "https://db-N.headless.shop.svc:2379", "ca client client-key"),
            ("coreos", "https://db.shop.svc:2379", "ca client client-key"),
            ("etcd-io", "http://db-N.db.shop.svc.example.org:2379", ""),
            ("aenix", "https://db-N.headless.shop.svc:2379", "ca foreign foreign-key"),
            ("kamaji", "https://db-N.db.shop.svc.cluster.local:2379", "ca client client-key"),
            ("kstone", "https://db-N.headless.shop.svc:2379", "ca client client-key"),
            ("script", "http://db-N.db.shop.svc.cluster.local:4001", ""),
        ])
    func layouts(name: String, url: String, credentials: String) async throws {
        let found = try await search(.named(name))
        #expect(found.target?.endpoints == ["0", "1"].map { url.replacing("N", with: $0) }.distinct, "\(found.text)")
        #expect(try found.credentials().joined(separator: " ") == credentials)
        #expect(found.target?.tls?.serverName == (name == "kstone" ? "db.shop.svc" : nil))
        #expect(found.text.contains("warning:") == (name == "bitnami with TLS"), "\(found.text)")
        #expect(found.target?.endpointMap.isEmpty == (name != "script"))
        #expect(!found.secretsRead.contains("peer"))
    }

    @Test("Short names get their full form, and a separate port for metrics is found")
    func shortNames() async throws {
        let full = "http://db-0.db.shop.svc.cluster.local"
        let found = try await search(.named("script"))
        #expect(found.target?.endpointMap["http://db-0.db:4001"] == "\(full):4001")
        #expect(found.metrics.first == "\(full):81")
        let mapped = try await search(.named("script")) { $0.map = ["\(full):4001=http://192.0.2.7:1"] }
        #expect(mapped.target?.endpointMap["http://db-0.db:4001"] == "http://192.0.2.7:1")
        #expect(mapped.target?.endpoints.first == "http://192.0.2.7:1")
    }

    @Test("Named Secrets and options replace what the Pods show")
    func replaced() async throws {
        var layout = try KubernetesLayout.named("bitnami with TLS")
        layout.secrets["mine"] = KubernetesLayout.pair("client").merging(["username": "u", "password": "sesame2"]) {
            $1
        }
        let named = try await search(layout, secrets: ["mine"])
        #expect(try named.credentials() == ["ca", "client", "client-key", "u:sesame2"])
        #expect(!named.text.contains("warning:"), "\(named.text)")
        let given = try await search(layout) { ($0.endpoints, $0.user, $0.password) = (["192.0.2.7:1"], "me", "mine") }
        #expect(given.target?.endpoints == ["https://192.0.2.7:1"])
        #expect(given.target?.tls?.serverName == "db.shop.svc")
        #expect(given.target?.credentials == EtcdCredentials(user: "me", password: "mine"))
        let blind = try await search(layout, forbidding: "pods", secrets: ["mine"])
        #expect(blind.target?.endpoints == ["https://db.shop.svc.cluster.local:80"])
        #expect(try blind.credentials() == named.credentials())
        #expect(blind.text.contains("warning: not allowed in Kubernetes: pods is forbidden"), "\(blind.text)")
    }

    @Test(
        "A refusal names the cause and the next step",
        arguments: [
            ("bitnami", "services", "shop/db", "", "services is forbidden\nthe command needs the rights"),
            (
                "bitnami", "secrets", "shop/db", "",
                "etcd-root-password of Secret \"db\", which cannot be read: not allowed"
            ),
            (
                "kamaji", "secrets", "shop/db", "",
                "none was found\nnot allowed in Kubernetes: secrets is forbidden\nname"
            ),
            (
                "kamaji", "", "shop/etcd", "",
                "no Service \"shop/etcd\"; name one of these Services:\n  --kubernetes shop/db"
            ),
            ("kamaji", "", "shop", "", "--kubernetes shop/db   headless, ports 2379 (client), 2380 (peer)"),
            ("kamaji", "", "*", "", "nothing was imported; name one of these Services"),
            ("script", "", "shop", "", "no Service in the namespace shop looks like etcd"),
            ("kamaji", "", "shop/db", "absent", "\"--kubernetes-secret\": "),
            (
                "kamaji", "", "shop/db", "empty",
                "has no certificate, and no key password or etcd-root-password; its keys: a"
            ),
            ("kamaji", "", "shop/db", "expired", "tls.crt of Secret \"expired\" has expired"),
            ("kamaji", "", "shop/db", "foreign", "\"foreign\" is from an authority that etcd does not trust"),
        ])
    func refusals(name: String, forbidden: String, place: String, secret: String, message: String) async throws {
        var layout = try KubernetesLayout.named(name)
        layout.secrets["empty"] = ["a": "sesame"]
        for name in ["expired", "foreign"] { layout.secrets[name] = KubernetesLayout.pair(name) }
        let found = try await search(
            layout, forbidding: forbidden, place: place, secrets: secret.isEmpty ? [] : [secret])
        #expect(found.target == nil && found.text.contains(message), "\(found.text)")
    }

    @Test("A certificate that etcd has made itself is accepted only on request, and a Service needs Pods")
    func unverifiable() async throws {
        var layout = try KubernetesLayout(
            service: "ports: [{port: 2379}]", pod: "containers: [{name: etcd, args: [--auto-tls]}]")
        #expect(try await search(layout).text.contains("makes its own certificates"))
        let accepted = try await search(layout) { $0.skipsVerification = true }
        #expect(accepted.target?.endpoints == ["https://db.shop.svc.cluster.local:2379"])
        layout.pods = []
        #expect(try await search(layout).text.contains("Service \"shop/db\" selects no Pod"))
    }

    @Test("In a Pod without a kubeconfig, the service account reads all pages")
    func serviceAccount() async throws {
        let tls = try TLSFixture()
        var settings = HTTPServerOptions()
        settings.tls = tls.http
        let pages = Mutex<[Value]>([["items": [2]], ["items": [1], "metadata": ["continue": "next"]]])
        let server = try HTTPServer(options: settings) { request in
            guard request.headers.contains(where: { $0.value == "Bearer t" }) else {
                return Self.respond([:], status: 401)
            }
            return Self.respond(pages.withLock { $0.popLast() })
        }
        let serving = Task { await server.run() }
        defer { serving.cancel() }
        let environment = [
            "HOME": "/nowhere", "KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": "\(server.port)",
        ]
        let authority = tls.client.certificateAuthority ?? ""
        let files = NodeFiles { path in Array((path.hasSuffix("/token") ? "t\n" : authority).utf8) }
        let reader = try await KubernetesReader(
            KubernetesOptions(), timeout: .seconds(60), files: files,
            in: TestSession(environment: environment).session())
        #expect(try await reader.list("services", in: nil) == [1, 2])
    }

    @Test(
        "The answer of a server that is not Kubernetes is explained",
        arguments: [
            (200, "is not Kubernetes: its answer is not JSON"), (401, "rejected the credentials"),
            (502, "answered 502 to GET /api/v1/namespaces/shop/services/db: no upstream"),
        ])
    func foreignAnswers(status: Int, message: String) async throws {
        let server = try HTTPServer(options: HTTPServerOptions()) { _ in
            HTTPServerResponse(status: status, headers: [], body: .bytes(Array("no upstream\n".utf8)))
        }
        let serving = Task { await server.run() }
        defer { serving.cancel() }
        try await withTemporaryDirectory { directory in
            try writeTextFile("\(directory)/config", Self.kubeconfig(port: server.port))
            let session = TestSession(in: directory, environment: ["KUBECONFIG": "\(directory)/config"]).session()
            let reader = try await KubernetesReader(KubernetesOptions(), timeout: .seconds(60), in: session)
            let failure = await #expect(throws: CommandFailure.self) {
                try await reader.get("services", "db", in: "shop")
            }
            #expect(failure?.description.contains(message) == true, "\(failure?.description ?? "")")
        }
    }

    @Test(
        "Wrong options are refused before any request",
        arguments: [
            ("--kubernetes a/b/c", "use NAMESPACE/SERVICE"), ("--kubernetes ../b", "use NAMESPACE/SERVICE"),
            ("--kubernetes a/", "use NAMESPACE/SERVICE"), ("--kubernetes a/b --k3s", "use only one of"),
            ("--kubernetes-context c", "\"--kubernetes-context\" needs \"--kubernetes\""),
            ("--kubernetes a/b --kubernetes-secret a/c", "use the name of a Secret"),
            ("--kubernetes a/b", "no kubeconfig of Kubernetes in /nowhere/.kube/config"),
        ])
    func options(line: String, message: String) async {
        let session = TestSession(environment: ["HOME": "/nowhere"])
        #expect(await session.run("import shop \(line)") != .success)
        #expect(session.errors.contains(message), "\(session.errors)")
    }
}
