import Crypto
import Etcd
import Model
import Plans
import Store
import Threads
import Transport

/// Sends a message to the receiver of a notifier.
///
/// Credentials come from Secrets at each attempt, and no error contains them.
struct NotifierDelivery: Sendable {
    /// How long a receiver may take.
    static let timeout = Duration.seconds(15)

    let store: RecordStore
    let secretUsers: SecretUsers
    let engine: HTTPEngine
    let pauses: ReceiverPauses
    let notifier: RecordID
    let uid: String

    /// Why a message was not delivered.
    struct Failure: RetryAdvice, CustomStringConvertible {
        let description: String
        var retryAfter: Duration?
    }

    /// Sends a message and returns what the receiver answered.
    ///
    /// - Throws: `Failure`, `MailError` or `HTTPClientError`, whose texts are for users.
    func send(_ message: Notification, by spec: EtcdNotifierSpec) async throws -> NotifierReceipt {
        if let receiver = spec.alertmanager { return try await send(message, to: receiver) }
        if let receiver = spec.webhook { return NotifierReceipt(text: try await send(message, to: receiver)) }
        if let receiver = spec.email { return NotifierReceipt(text: try await send(message, to: receiver)) }
        if let chat = spec.chat {
            return NotifierReceipt(text: try await send(message, to: chat.receiver, of: chat.service))
        }
        if let receiver = spec.pagerDuty { return try await send(message, to: receiver) }
        throw Failure(description: "the notifier has no receiver")
    }

    /// Every replica of an Alertmanager gets the alerts; one that accepts them is enough.
    private func send(_ message: Notification, to receiver: AlertmanagerReceiver) async throws -> NotifierReceipt {
        let headers = try await credentials(receiver.credentialsSecretRef)
        let authority = try await authority(receiver.caSecretRef)
        let body = Array(message.alerts.json.utf8)
        let results = await withTaskGroup(of: Result<String, any Error>.self) { group in
            for url in receiver.urls {
                group.addTask {
                    do {
                        let base = url.hasSuffix("/") ? String(url.dropLast()) : url
                        return .success(try await post(body, to: base + "/api/v2/alerts", headers, authority))
                    } catch {
                        return .failure(error)
                    }
                }
            }
            return await group.reduce(into: []) { $0.append($1) }
        }
        let errors: [any Error] = results.compactMap { if case .failure(let error) = $0 { error } else { nil } }
        // The status must not change each time because another replica failed first.
        let failures: [String] = errors.map { "\($0)" }.sorted()
        guard failures.count < results.count else {
            let first: Duration? = errors.map { ($0 as? Failure)?.retryAfter ?? .zero }.min()
            throw Failure(description: failures.joined(separator: "; "), retryAfter: first)
        }
        let count = "\(results.count - failures.count) of \(results.count) Alertmanagers accepted the alerts"
        return NotifierReceipt(text: ([count] + failures).joined(separator: "; "), isFromAll: failures.isEmpty)
    }

    private func send(_ message: Notification, to receiver: WebhookReceiver) async throws -> String {
        let url = if let reference = receiver.urlSecretRef { try await url(in: reference) } else { receiver.url }
        var headers = try await credentials(receiver.credentialsSecretRef)
        let body = Array(message.webhook.json.utf8)
        if let reference = receiver.signingSecretRef {
            let key = Array(try await line("key", of: reference).utf8)
            headers.append(("X-Lodestone-Signature", "sha256=\(Hex.encode(HMACSHA256.code(of: body, key: key)))"))
        }
        return try await post(body, to: url, headers, try await authority(receiver.caSecretRef))
    }

    private func send(
        _ message: Notification, to receiver: ChatReceiver, of service: ChatService
    ) async throws -> String {
        var key: String?
        if let reference = receiver.signingSecretRef { key = try await line("key", of: reference) }
        let request = ChatRequest(message, to: service, at: try await url(in: receiver.urlSecretRef), key: key)
        return try await post(request.body.jsonBytes, to: request.url, [], try await authority(receiver.caSecretRef)) {
            $0.confirms(service)
        }
    }

    /// PagerDuty takes one event in a request, so it can get a part of a message.
    private func send(_ message: Notification, to receiver: PagerDutyReceiver) async throws -> NotifierReceipt {
        let key = try await line("key", of: receiver.routingKeySecretRef)
        let authority = try await authority(receiver.caSecretRef)
        let events = PagerDutyEvents(message: message, uid: uid, routingKey: key)
        var answer = NotifierReceipt(text: "", unsent: Set(message.items.map(\.alert.id)))
        func send(_ events: [Value]) async throws {
            for event in events {
                answer.text = try await post(
                    event.jsonBytes, to: receiver.url, [], authority, key: key, \.confirmsEvent)
            }
        }
        if message.isTest { try await send(events.test) }
        // The pass must store what was delivered before its own time limit.
        let deadline = ContinuousClock.now + Self.timeout
        for item in message.items where ContinuousClock.now < deadline {
            do {
                try await send(events.events(of: item))
                answer.unsent.remove(item.alert.id)
            } catch  where !(error is CancellationError) {
                answer.failure = error
                break
            }
        }
        return answer
    }

    private func send(_ message: Notification, to receiver: EmailReceiver) async throws -> String {
        var server = MailServer(url: receiver.server, allowsPlainText: receiver.allowInsecure)
        server.certificateAuthority = try await authority(receiver.caSecretRef)
        if let reference = receiver.credentialsSecretRef {
            server.login = (try await line("username", of: reference), try await line("password", of: reference))
        }
        let mail = message.mail(for: receiver)
        let target = server
        try await BlockingTask.run { try mail.send(to: target, timeout: Self.timeout) }
        return "\(receiver.server) accepted the message for \(receiver.to.joined(separator: ", "))"
    }

    /// Posts JSON; `key` is a credential in the body, and `isAccepted` judges an answer with a good status.
    private func post(
        _ body: [UInt8], to url: String, _ credentials: [(name: String, value: String)], _ authority: String?,
        key: String = "", _ isAccepted: (ReceiverAnswer) -> Bool = { !$0.isError }
    ) async throws -> String {
        let (server, target): (String, Substring) = Endpoint.split(url)
        let isEncrypted = url.hasPrefix("https://")
        var endpoint: Endpoint
        do throws(EndpointError) {
            endpoint = try Endpoint(
                url: server,
                tls: isEncrypted ? authority.map { TLSOptions(certificateAuthority: $0) } : nil)
        } catch {
            throw Failure(description: error.description)
        }
        let isHere = endpoint.host == "localhost" || endpoint.host == "::1" || endpoint.host.hasPrefix("127.")
        endpoint.proxy = isHere ? .never : .ofEnvironment
        let rest = String(target)
        // PagerDuty limits each routing key by itself.
        let receiver: String = "\(url) \(key)"
        if let remaining = pauses.remaining(of: receiver) {
            throw Failure(
                description: "\(endpoint.url) has asked for a pause with Retry-After, which has not ended yet",
                retryAfter: remaining)
        }
        let response = try await HTTPClient(engine: engine, endpoint: endpoint).send(
            HTTPClientRequest(
                method: "POST", path: rest.hasPrefix("/") ? rest : "/" + rest,
                headers: [("Content-Type", "application/json")] + credentials, body: body, timeout: Self.timeout,
                maximumAnswerByteCount: 1 << 20))
        let answer = ReceiverAnswer(text: response.text)
        guard (200..<300).contains(response.status), isAccepted(answer) else {
            let excerpt = answer.hiding([rest, key]).excerpt
            let detail = excerpt.isEmpty ? "" : ": \(excerpt)"
            let pause: Duration? = response.head.retryAfter
            if let pause { pauses.pause(receiver, for: pause) }
            let request: String = pause.map { " and asked for a pause of \($0.goText)" } ?? ""
            throw Failure(
                description: "\(endpoint.url) answered with status \(response.status)\(request)\(detail)",
                retryAfter: pause)
        }
        return "\(endpoint.url) answered with status \(response.status)"
    }

    // MARK: Secrets

    private func secret(_ reference: SecretReference, for key: String) async throws -> Secret {
        secretUsers.note(notifier, uses: reference.name, in: reference.namespace)
        guard
            let secret = try await store.find(Secret.self, named: reference.name, in: reference.namespace)
        else {
            throw Failure(
                description:
                    "Secret \"\(reference.name)\" does not exist in namespace \(reference.namespace); create it")
        }
        guard let problem = secret.encodingProblem(of: [key]) else { return secret }
        throw Failure(description: "Secret \"\(reference.name)\" \(problem)")
    }

    private func line(_ key: String, of reference: SecretReference) async throws -> String {
        guard let text = try await secret(reference, for: key).line(key), !text.isEmpty else {
            throw Failure(description: "Secret \"\(reference.name)\" has no value \"\(key)\"; add it")
        }
        return text
    }

    private func url(in reference: SecretReference) async throws -> String {
        let url = try await line("url", of: reference)
        // Later errors would repeat an invalid URL.
        let isURL = url.hasPrefix("https://") || url.hasPrefix("http://")
        guard isURL, url.utf8.allSatisfy({ (0x21...0x7e).contains($0) && $0 != UInt8(ascii: "#") }) else {
            throw Failure(description: "the value \"url\" of Secret \"\(reference.name)\" is not a URL")
        }
        return url
    }

    private func authority(_ reference: SecretReference?) async throws -> String? {
        guard let reference else { return nil }
        guard let text = try await secret(reference, for: "ca.crt").text("ca.crt"), !text.isEmpty else {
            throw Failure(description: "Secret \"\(reference.name)\" has no value \"ca.crt\"; add it")
        }
        return text
    }

    /// The header that identifies the controller.
    private func credentials(_ reference: SecretReference?) async throws -> [(name: String, value: String)] {
        guard let reference else { return [] }
        if let token = try await secret(reference, for: "token").line("token"), !token.isEmpty {
            return [("Authorization", "Bearer \(token)")]
        }
        let user = try await line("username", of: reference)
        let password = try await line("password", of: reference)
        return [("Authorization", "Basic \(Base64.encode(Array("\(user):\(password)".utf8)))")]
    }
}
