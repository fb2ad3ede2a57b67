import Model
import Synchronization
import TestSupport
import Testing
import Transport

@testable import Pods

/// An API server that gives prepared answers in their order, and then holds each watch open.
private final class ScriptedServer: Sendable {
    struct Answer {
        var status = 200
        var lines: [Value]
        var retryAfter: Int?
    }

    let requests = Mutex<[(query: [String: String], time: ContinuousClock.Instant)]>([])
    private let answers: Mutex<[Answer]>

    init(_ answers: [Answer]) { self.answers = Mutex(answers) }

    func answer(_ request: HTTPServerRequest) -> HTTPServerResponse {
        let query = Dictionary(request.query.map { ($0.name, $0.value) }) { first, _ in first }
        requests.withLock { $0.append((query, .now)) }
        guard let answer = answers.withLock({ $0.isEmpty ? nil : $0.removeFirst() }) else {
            let silence = HTTPServerStream(heartbeat: [0x0A]) { writer in
                try? await writer.write([0x0A])
                try? await Task.sleep(for: .seconds(600))
                return .finished
            }
            return HTTPServerResponse(status: 200, body: .stream(silence))
        }
        return HTTPServerResponse(
            status: answer.status, headers: answer.retryAfter.map { [HTTPServerField("Retry-After", "\($0)")] } ?? [],
            body: .bytes(answer.lines.flatMap { $0.jsonBytes + [0x0A] }))
    }

    /// Each request as `list`, `list TOKEN` or `watch VERSION`.
    var log: [String] {
        requests.withLock(\.self).map { query, _ in
            query["watch"] == nil
                ? "list\(query["continue"].map { " \($0)" } ?? "")" : "watch \(query["resourceVersion"] ?? "")"
        }
    }
}

@Suite struct ObjectMirrorTests {
    private typealias Answer = ScriptedServer.Answer

    private static func object(_ name: String, _ version: String) -> Value {
        ["metadata": ["name": .string(name), "resourceVersion": .string(version)]]
    }

    private static func page(_ names: [String], _ version: String, next: String = "") -> Answer {
        let metadata: Value = ["resourceVersion": .string(version), "continue": .string(next)]
        return Answer(lines: [["metadata": metadata, "items": .array(names.map { object($0, "1") })]])
    }

    private static func event(_ type: String, _ object: Value) -> Value { ["type": .string(type), "object": object] }

    private static let expired: Value = ["kind": "Status", "code": 410, "message": "too old resource version"]

    /// Runs a mirror until it has sent these requests, and returns each content that it has announced.
    @discardableResult
    private func follow(_ script: ScriptedServer, until log: [String]) async throws -> [ObjectMirror<String>.Content] {
        let tls = try TLSFixture()
        var options = HTTPServerOptions()
        options.tls = HTTPServerOptions.TLS(
            certificatePEM: tls.http.certificatePEM, privateKeyPEM: tls.http.privateKeyPEM)
        options.stopGrace = .zero
        let server = try HTTPServer(options: options) { script.answer($0) }
        let engine = HTTPEngine(name: "mirror")
        defer { engine.shutdown() }
        let kubeconfig = KubernetesAccessTests.kubeconfig(
            server: "https://127.0.0.1:\(server.port)", cluster: "insecure-skip-tls-verify: true")
        let api = KubernetesAPI(try KubernetesAccess(kubeconfig: Array(kubeconfig.utf8)), engine: engine)
        let witness = Witness()
        let mirror = ObjectMirror("/api/v1/pods", selector: "lodestone.dev/pool=a", on: api) {
            $0[path: "metadata", "resourceVersion"]?.string ?? ""
        } changed: { _ in
            witness.note()
        }
        witness.mirror.withLock { $0 = mirror }
        defer { witness.mirror.withLock { $0 = nil } }
        try await withThrowingTaskGroup { group in
            group.addTask { await server.run() }
            group.addTask { await mirror.run() }
            defer { group.cancelAll() }
            try await eventually("the mirror has sent its requests, and is up to date") {
                guard case .current = witness.seen.withLock(\.last) else { return false }
                return script.log.count >= log.count
            }
        }
        #expect(script.log == log)
        #expect(script.requests.withLock { $0.allSatisfy { $0.query["labelSelector"] == "lodestone.dev/pool=a" } })
        return witness.seen.withLock(\.self)
    }

    private final class Witness: Sendable {
        let mirror = Mutex<ObjectMirror<String>?>(nil)
        let seen = Mutex<[ObjectMirror<String>.Content]>([])

        func note() {
            if let content = mirror.withLock(\.self)?.content { seen.withLock { $0.append(content) } }
        }
    }

    @Test func readsPagesAndContinuesAtTheLastVersion() async throws {
        let events = [
            Self.event("MODIFIED", Self.object("a", "8")), Self.event("DELETED", Self.object("b", "9")),
            Self.event("BOOKMARK", Self.object("", "12")),
        ]
        let script = ScriptedServer([Self.page(["a"], "7", next: "x+/="), Self.page(["b"], "7"), Answer(lines: events)])
        let seen = try await follow(script, until: ["list", "list x+/=", "watch 7", "watch 12"])
        #expect(seen == [.current(["a": "1", "b": "1"]), .current(["a": "8", "b": "1"]), .current(["a": "8"])])
    }

    @Test func listsAgainAfterAnExpiredVersionAndShowsNoPartOfAList() async throws {
        let script = ScriptedServer([
            Self.page(["a", "b"], "7"), Answer(lines: [Self.event("ERROR", Self.expired)]),
            Self.page(["a"], "20", next: "x"), Answer(status: 410, lines: [Self.expired]), Self.page(["a", "c"], "30"),
        ])
        let seen = try await follow(script, until: ["list", "watch 7", "list", "list x", "list", "watch 30"])
        #expect(seen == [.current(["a": "1", "b": "1"]), .current(["a": "1", "c": "1"])])
    }

    @Test func waitsAsLongAsTheServerAsksAndIsUnknownMeanwhile() async throws {
        let busy = Answer(status: 429, lines: [["message": "too many requests"]], retryAfter: 2)
        let script = ScriptedServer([Self.page(["a"], "7"), busy])
        let seen = try await follow(script, until: ["list", "watch 7", "watch 7"])
        let failure = KubernetesError(status: 429, description: "too many requests")
        #expect(seen == [.current(["a": "1"]), .failed(failure), .current(["a": "1"])])
        let times = script.requests.withLock { $0.map(\.time) }
        #expect(times[2] - times[1] >= .seconds(2))
    }

    @Test func takesNoOtherDocumentForAnEmptyList() async throws {
        let script = ScriptedServer([Answer(lines: [["status": "ok"]]), Self.page(["a"], "7")])
        let seen = try await follow(script, until: ["list", "list", "watch 7"])
        #expect(!seen.contains(.current([:])) && seen.last == .current(["a": "1"]))
    }
}
