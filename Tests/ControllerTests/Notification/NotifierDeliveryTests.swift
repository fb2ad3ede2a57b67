import Crypto
import Model
import Store
import Synchronization
import TestSupport
import Testing
import Transport

@testable import Controller

/// Notifiers against real receivers.
@Suite("Delivery of messages", .timeLimit(.minutes(10)))
struct NotifierDeliveryTests {
    /// A notifier that waits for nothing.
    private static func notifier(_ name: String, _ change: (inout EtcdNotifierSpec) -> Void) -> EtcdNotifier {
        var notifier = EtcdNotifier()
        notifier.metadata = ObjectMeta(name: name, namespace: "")
        (notifier.spec.criticalDelay, notifier.spec.warningDelay) = (.zero, .zero)
        notifier.spec.groupInterval = .seconds(1)
        change(&notifier.spec)
        return notifier
    }

    /// Runs passes over a notifier until its status has a wanted state.
    private static func pass(
        _ parts: ControllerParts, _ name: String, _ what: String,
        until isDone: (EtcdNotifierStatus) async throws -> Bool
    ) async throws {
        let reconciler = parts.services.makeNotifierReconciler()
        try await eventually(what, timeout: .seconds(60), poll: .milliseconds(300)) {
            var notifier = try await parts.store.get(EtcdNotifier.self, named: name)
            notifier.status.retryTime = nil
            let base = notifier
            _ = try await reconciler.reconcile(&notifier)
            _ = try await parts.store.writeBack(notifier, since: base)
            return try await isDone(notifier.status)
        }
    }

    /// A cluster that has lost its quorum, by its status.
    private static func loseCluster(_ parts: ControllerParts, named name: String = "orders") async throws -> EtcdCluster
    {
        var cluster = try await parts.importCluster(name, at: ["http://127.0.0.1:1"])
        cluster.status.phase = .quorumLost
        cluster.status.observedTime = .now + .seconds(3600)
        return try await parts.store.updateStatus(cluster)
    }

    @Test("An e-mail reaches its recipients; a refusal is reported and retried")
    func mail() async throws {
        let sink = try MailSink()
        defer { sink.stop() }
        try await ControllerParts.run { parts in
            _ = try await Self.loseCluster(parts)
            var receiver = EmailReceiver()
            (receiver.server, receiver.from, receiver.to) = (sink.url, "etcd@example.com", ["unknown@example.com"])
            receiver.allowInsecure = true
            var notifier = try await parts.store.create(Self.notifier("mail") { $0.email = receiver })
            try await Self.pass(parts, "mail", "the refusal is in the status") { $0.failures > 0 }
            notifier = try await parts.store.get(EtcdNotifier.self, named: "mail")
            let ready = try #require(notifier.status.conditions[.ready])
            #expect(ready.status == .false && ready.message.contains("550 5.1.1 no such user"), "\(ready.message)")
            #expect(notifier.status.waiting == 1)
            notifier.spec.email?.to = ["ops@example.com", "boss@example.com"]
            try await parts.store.update(notifier)
            try await Self.pass(parts, "mail", "the e-mail is delivered") { $0.waiting == 0 && $0.failures == 0 }
            #expect(sink.lines.contains("RCPT TO:<boss@example.com>"))
            #expect(sink.lines.contains { $0.hasPrefix("Subject: [Critical] orders: ") }, "\(sink.lines)")

            // Without STARTTLS no password is sent.
            var secret = Secret()
            secret.metadata = ObjectMeta(name: "login")
            secret.stringData = ["username": "etcd", "password": "hunter2"]
            secret.applyDefaults()
            try await parts.store.create(secret)
            notifier = try await parts.store.get(EtcdNotifier.self, named: "mail")
            notifier.spec.email?.credentialsSecretRef = SecretReference(name: "login")
            notifier.metadata.annotations[EtcdNotifier.testKey] = "1"
            try await parts.store.update(notifier)
            try await Self.pass(parts, "mail", "the test is over") { $0.test?.id == "1" }
            let status = try await parts.store.get(EtcdNotifier.self, named: "mail").status
            let test = try #require(status.test)
            #expect(!test.isDelivered && test.message.contains("STARTTLS"), "\(test.message)")
            #expect(status.conditions[.ready]?.reason == "TestFailed")
            #expect(!sink.lines.contains { $0.hasPrefix("AUTH") || $0.contains("hunter2") })
        }
    }

    @Test("A webhook gets signed messages, and the end of a problem")
    func webhook() async throws {
        let requests = Mutex<[(signature: String, body: [UInt8])]>([])
        let server = try HTTPServer(options: HTTPServerOptions()) { request in
            requests.withLock { $0.append((request.header("X-Lodestone-Signature") ?? "", request.body)) }
            return .text("thanks")
        }
        let running = Task { await server.run() }
        defer { running.cancel() }
        try await ControllerParts.run { parts in
            let cluster = try await Self.loseCluster(parts)
            var secret = Secret()
            secret.metadata = ObjectMeta(name: "hook")
            secret.stringData = ["url": "http://127.0.0.1:\(server.port)/etcd?key=s3cret", "key": "k"]
            secret.applyDefaults()
            try await parts.store.create(secret)
            try await parts.store.create(
                Self.notifier("hook") { spec in
                    spec.webhook = WebhookReceiver()
                    spec.webhook?.urlSecretRef = SecretReference(name: "hook")
                    spec.webhook?.signingSecretRef = SecretReference(name: "hook")
                })
            try await Self.pass(parts, "hook", "the problem is delivered") { _ in !requests.withLock(\.isEmpty) }
            let first = requests.withLock { $0.first ?? ("", []) }
            let code = HMACSHA256.code(of: first.body, key: Array("k".utf8))
            #expect(first.signature == "sha256=\(Hex.encode(code))")
            #expect(try Value(json: String(decoding: first.body, as: UTF8.self))["status"] == "firing")
            #expect(!(try await parts.store.get(EtcdNotifier.self, named: "hook").document.json.contains("s3cret")))
            try await parts.store.delete(cluster)
            try await Self.pass(parts, "hook", "the end is delivered") { $0.alerts.isEmpty }
            let last = requests.withLock { $0.last ?? ("", []) }
            #expect(try Value(json: String(decoding: last.body, as: UTF8.self))["status"] == "resolved")
        }
    }

    @Test("A chat's error in an answer with status 200 is a failure; PagerDuty's partial delivery is remembered")
    func services() async throws {
        let events = Mutex<[Value]>([])
        let isWilling = Atomic(false)
        let server = try HTTPServer(options: HTTPServerOptions()) { request in
            let accepts = isWilling.load(ordering: .relaxed)
            guard request.path == ["enqueue"] else {
                let token = request.query("access_token") ?? ""
                let isSigned = request.query("sign")?.hasSuffix("=") ?? false
                return .text(accepts && isSigned ? #"{"errcode":0}"# : #"{"errcode":300005,"errmsg":"no \#(token)"}"#)
            }
            guard accepts || events.withLock(\.isEmpty) else { return .text("limit of s3cret-key", status: 429) }
            events.withLock { $0.append((try? Value(json: request.body)) ?? .null) }
            return .text(#"{"status":"success"}"#, status: 202)
        }
        let running = Task { await server.run() }
        defer { running.cancel() }
        try await ControllerParts.run { parts in
            for name in ["orders", "billing"] { _ = try await Self.loseCluster(parts, named: name) }
            var secret = Secret()
            secret.metadata = ObjectMeta(name: "hook")
            let root = "http://127.0.0.1:\(server.port)"
            secret.stringData = ["url": "\(root)/send?access_token=s3cret-token", "key": "s3cret-key"]
            secret.applyDefaults()
            try await parts.store.create(secret)
            var (chat, pager) = (ChatReceiver(), PagerDutyReceiver())
            let reference = SecretReference(name: "hook")
            (chat.urlSecretRef, chat.signingSecretRef) = (reference, reference)
            (pager.url, pager.routingKeySecretRef) = ("\(root)/enqueue", reference)
            try await parts.store.create(Self.notifier("chat") { $0.dingTalk = chat })
            try await parts.store.create(Self.notifier("pager") { $0.pagerDuty = pager })
            for (name, cause, waiting) in [("chat", "300005", Int64(2)), ("pager", "status 429", 1)] {
                try await Self.pass(parts, name, "the refusal is in the status") { $0.failures > 0 }
                let status = try await parts.store.get(EtcdNotifier.self, named: name).status
                let message = status.conditions[.ready]?.message ?? ""
                #expect(
                    message.contains(cause) && !message.contains("s3cret") && status.waiting == waiting, "\(status)")
            }
            isWilling.store(true, ordering: .relaxed)
            for name in ["chat", "pager"] {
                try await Self.pass(parts, name, "all is delivered") { $0.waiting == 0 && $0.failures == 0 }
            }
            let received = events.withLock(\.self)
            #expect(received.map { $0[path: "payload", "source"] } == ["billing", "orders"])
            #expect(received.allSatisfy { $0["routing_key"] == "s3cret-key" })
        }
    }

    @Test("No receiver gets a request before the time in Retry-After, also if it is one replica of two")
    func retryAfter() async throws {
        let paths = Mutex<[String]>([])
        let server = try HTTPServer(options: HTTPServerOptions()) { request in
            paths.withLock { $0.append(request.path.first ?? "") }
            guard request.path.first != "willing" else { return .text("") }
            var answer = HTTPServerResponse.text("slow down", status: 429)
            answer.headers.append(HTTPServerField("Retry-After", "1800"))
            return answer
        }
        let running = Task { await server.run() }
        defer { running.cancel() }
        try await ControllerParts.run { parts in
            _ = try await Self.loseCluster(parts)
            let (root, reference) = ("http://127.0.0.1:\(server.port)", SecretReference(name: "hook"))
            var secret = Secret()
            (secret.metadata, secret.stringData) = (ObjectMeta(name: "hook"), ["url": "\(root)/chat", "key": "k"])
            secret.applyDefaults()
            try await parts.store.create(secret)
            var (hook, chat) = (WebhookReceiver(), ChatReceiver())
            var (pager, alerts) = (PagerDutyReceiver(), AlertmanagerReceiver())
            (hook.url, chat.urlSecretRef) = ("\(root)/hook", reference)
            (pager.url, pager.routingKeySecretRef) = ("\(root)/pager", reference)
            alerts.urls = ["\(root)/replica", "\(root)/willing"]
            let notifiers = [
                Self.notifier("hook") { $0.webhook = hook }, Self.notifier("chat") { $0.slack = chat },
                Self.notifier("pager") { $0.pagerDuty = pager }, Self.notifier("alerts") { $0.alertmanager = alerts },
            ]
            let reconciler = parts.services.makeNotifierReconciler()
            for new in notifiers {
                var notifier = try await parts.store.create(new)
                try await eventually("a message is tried") {
                    _ = try await reconciler.reconcile(&notifier)
                    return notifier.status.failures > 0 || notifier.status.deliveredTime != nil
                }
                let isPaused = notifier.status.retryTime.map { $0 > .now + .seconds(1500) } ?? false
                #expect(isPaused == (notifier.spec.alertmanager == nil))
                // As after an edit, and with a test.
                (notifier.status.retryTime, notifier.metadata.annotations[EtcdNotifier.testKey]) = (nil, "1")
                _ = try await reconciler.reconcile(&notifier)
                #expect(notifier.status.test?.message.contains("Retry-After") == true)
            }
            #expect(paths.withLock(\.self).sorted() == ["chat", "hook", "pager", "replica", "willing", "willing"])
        }
    }

    @Test("The end of an alert is kept for a replica that does not answer")
    func replicas() async throws {
        let server = try HTTPServer(options: HTTPServerOptions()) { request in
            request.path.first == "down" ? .text("it is down", status: 503) : .text("")
        }
        let running = Task { await server.run() }
        defer { running.cancel() }
        try await ControllerParts.run { parts in
            let cluster = try await Self.loseCluster(parts)
            try await parts.store.create(
                Self.notifier("alerts") { spec in
                    spec.alertmanager = AlertmanagerReceiver()
                    spec.alertmanager?.urls = ["", "/down"].map { "http://127.0.0.1:\(server.port)\($0)" }
                })
            try await Self.pass(parts, "alerts", "a replica has the alert") { $0.alerts.first?.deliveredTime != nil }
            try await parts.store.delete(cluster)
            try await Self.pass(parts, "alerts", "a replica has the end") { $0.alerts.first?.endDeliveredTime != nil }
            #expect(try await parts.store.get(EtcdNotifier.self, named: "alerts").status.waiting == 0)
        }
    }

    @Test(
        "A real Alertmanager has the alert until the problem ends",
        .enabled(if: MonitoringServer.areInstalled, "Alertmanager is missing: run scripts/fetch-companions"))
    func realAlertmanager() async throws {
        let alertmanager = try await MonitoringServer.startAlertmanager()
        func alerts() async throws -> [Value] { try await alertmanager.get("/api/v2/alerts").array ?? [] }
        try await ControllerParts.run { parts in
            let cluster = try await Self.loseCluster(parts)
            try await parts.store.create(
                Self.notifier("alerts") { spec in
                    spec.alertmanager = AlertmanagerReceiver()
                    // The second replica is down.
                    spec.alertmanager?.urls = ["http://\(alertmanager.address)", "http://127.0.0.1:1"]
                })
            try await Self.pass(parts, "alerts", "Alertmanager has the alert") { _ in
                try await alerts().first?["labels"]?["alertname"] == "ClusterQuorumLost"
            }
            #expect(try await alerts().first?["labels"]?["cluster"] == "orders")
            try await parts.store.delete(cluster)
            try await Self.pass(parts, "alerts", "the alert has ended") { _ in try await alerts().isEmpty }
        }
        try await alertmanager.stop()
    }
}
