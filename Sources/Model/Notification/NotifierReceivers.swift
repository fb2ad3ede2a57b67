/// A Secret in any namespace, for records without a namespace.
public struct SecretReference: Structure, Hashable {
    public var namespace = "default"
    public var name = ""

    public init() {}

    public init(name: String, namespace: String = "default") {
        self.name = name
        self.namespace = namespace
    }

    public static let fields: [Field<SecretReference>] = [
        Field("namespace", \.namespace, "The namespace of the Secret.", .nonEmpty),
        Field("name", \.name, "The name of the Secret.", required: true, .nonEmpty),
    ]
}

public struct AlertmanagerReceiver: Structure {
    public var urls: [String] = []
    public var credentialsSecretRef: SecretReference?
    public var caSecretRef: SecretReference?

    public init() {}

    public static let fields: [Field<AlertmanagerReceiver>] = [
        Field(
            "urls", \.urls, "The URLs of all replicas, such as \"http://10.0.0.9:9093\"; each gets every alert.",
            required: true, .atMost(10)),
        Field(
            "credentialsSecretRef", \.credentialsSecretRef, "A Secret with token, or with username and password."),
        Field(
            "caSecretRef", \.caSecretRef,
            "A Secret with ca.crt: the certificate authorities to trust instead of those of the system."),
    ]

    func validate(at path: FieldPath) -> [FieldProblem] {
        guard !urls.isEmpty else { return [FieldProblem(path.appending("urls"), .required, "must not be empty")] }
        return urls.enumerated().compactMap { index, url in
            ReceiverURL.problem(url).map { FieldProblem(path.appending("urls").appending(index), .invalid, $0) }
        }
    }
}

/// A URL that gets each message as JSON.
public struct WebhookReceiver: Structure {
    public var url = ""
    public var urlSecretRef: SecretReference?
    public var signingSecretRef: SecretReference?
    public var credentialsSecretRef: SecretReference?
    public var caSecretRef: SecretReference?

    public init() {}

    public static let fields: [Field<WebhookReceiver>] = [
        Field(
            "url", \.url,
            "The URL, such as \"https://hooks.example.com/etcd\". Only users who may change the notifier see its path and query."
        ),
        Field("urlSecretRef", \.urlSecretRef, "A Secret with url, for a URL that contains a secret."),
        Field(
            "signingSecretRef", \.signingSecretRef,
            "A Secret with key. The header X-Lodestone-Signature then has the HMAC-SHA256 of the message."),
        Field(
            "credentialsSecretRef", \.credentialsSecretRef, "A Secret with token, or with username and password."),
        Field(
            "caSecretRef", \.caSecretRef,
            "A Secret with ca.crt: the certificate authorities to trust instead of those of the system."),
    ]

    func validate(at path: FieldPath) -> [FieldProblem] {
        guard url.isEmpty == (urlSecretRef != nil) else {
            return [FieldProblem(path, .required, "must have either url or urlSecretRef")]
        }
        guard !url.isEmpty else { return [] }
        return ReceiverURL.problem(url).map { [FieldProblem(path.appending("url"), .invalid, $0)] } ?? []
    }
}

/// E-mail addresses, and the server that delivers to them.
public struct EmailReceiver: Structure {
    public var server = ""
    public var from = ""
    public var to: [String] = []
    public var credentialsSecretRef: SecretReference?
    public var caSecretRef: SecretReference?
    /// Whether messages may be sent without encryption.
    public var allowInsecure = false

    public init() {}

    public static let fields: [Field<EmailReceiver>] = [
        Field(
            "server", \.server,
            "The URL of the SMTP server: \"smtp://mail.example.com:587\" with STARTTLS, \"smtps://mail.example.com:465\" "
                + "with TLS from the start.", required: true, .nonEmpty),
        Field("from", \.from, "The address of the sender.", required: true, .nonEmpty),
        Field("to", \.to, "The addresses that get messages.", required: true, .atMost(100)),
        Field("credentialsSecretRef", \.credentialsSecretRef, "A Secret with username and password."),
        Field(
            "caSecretRef", \.caSecretRef,
            "A Secret with ca.crt: the certificate authorities to trust instead of those of the system."),
        Field(
            "allowInsecure", \.allowInsecure,
            "Whether messages are sent without encryption if the server does not offer STARTTLS; passwords are never."),
    ]

    func validate(at path: FieldPath) -> [FieldProblem] {
        var problems: [FieldProblem] = []
        if let problem = ReceiverURL.problem(ofMailServer: server) {
            problems.append(FieldProblem(path.appending("server"), .invalid, problem))
        }
        if to.isEmpty { problems.append(FieldProblem(path.appending("to"), .required, "must not be empty")) }
        let addresses =
            [(path.appending("from"), from)] + to.enumerated().map { (path.appending("to").appending($0), $1) }
        for (place, address) in addresses where !Self.isAddress(address) {
            problems.append(
                FieldProblem(
                    place, .invalid, "\"\(address)\" is not an e-mail address; write it like \"ops@example.com\""))
        }
        return problems
    }

    /// Whether a text is a plain address, which cannot end a line or a command of SMTP.
    private static func isAddress(_ text: String) -> Bool {
        let parts = text.split(separator: "@", omittingEmptySubsequences: false)
        return parts.count == 2 && !parts[0].isEmpty && !parts[1].isEmpty && text.utf8.count <= 254
            && text.utf8.allSatisfy { (0x21...0x7e).contains($0) && !"<>()[],;:\\\"".utf8.contains($0) }
    }
}

/// A chat service that takes messages at a webhook; the raw value is its field in the spec of a notifier.
public enum ChatService: String, Sendable, CaseIterable {
    case slack
    case teams
    case dingTalk
    /// WeCom, also called WeChat Work.
    case weCom
    /// Feishu, also called Lark.
    case feishu

    public var title: String { rawValue.prefix(1).uppercased() + rawValue.dropFirst() }
}

/// A channel or group of a chat service.
public struct ChatReceiver: Structure {
    /// A Secret with `url`; the URL of a chat's webhook is a credential.
    public var urlSecretRef: SecretReference = SecretReference()
    public var signingSecretRef: SecretReference?
    public var caSecretRef: SecretReference?

    public init() {}

    public static let fields: [Field<ChatReceiver>] = [
        Field("urlSecretRef", \.urlSecretRef, "A Secret with url: the URL of the webhook.", required: true),
        Field(
            "signingSecretRef", \.signingSecretRef,
            "A Secret with key: the signing secret of the robot. Only DingTalk and Feishu have one."),
        Field(
            "caSecretRef", \.caSecretRef,
            "A Secret with ca.crt: the certificate authorities to trust instead of those of the system."),
    ]

    func validate(for service: ChatService, at path: FieldPath) -> [FieldProblem] {
        guard signingSecretRef != nil, service != .dingTalk, service != .feishu else { return [] }
        let problem = "\(service.title) does not check signatures; remove it"
        return [FieldProblem(path.appending("signingSecretRef"), .forbidden, problem)]
    }
}

/// A service of PagerDuty, with an integration of the type Events API v2.
public struct PagerDutyReceiver: Structure {
    public var routingKeySecretRef: SecretReference = SecretReference()
    public var url: String = "https://events.pagerduty.com/v2/enqueue"
    public var caSecretRef: SecretReference?

    public init() {}

    public static let fields: [Field<PagerDutyReceiver>] = [
        Field(
            "routingKeySecretRef", \.routingKeySecretRef,
            "A Secret with key: the integration key of an integration of the type Events API v2.", required: true),
        Field(
            "url", \.url,
            "The URL of the Events API; \"https://events.eu.pagerduty.com/v2/enqueue\" for the service region EU."),
        Field(
            "caSecretRef", \.caSecretRef,
            "A Secret with ca.crt: the certificate authorities to trust instead of those of the system."),
    ]

    func validate(at path: FieldPath) -> [FieldProblem] {
        let problem = ReceiverURL.problem(ofPublic: url, example: Self().url)
        return problem.map { [FieldProblem(path.appending("url"), .invalid, $0)] } ?? []
    }
}

enum ReceiverURL {
    /// The problem of an HTTP URL that takes no credentials; nil if there is none.
    static func problem(ofPublic url: String, example: String) -> String? {
        guard !url.contains("@") else {
            return "must not contain a user name or password; write it like \"\(example)\""
        }
        return problem(url, schemes: ["http://", "https://"], example: example)
    }

    /// The problem of the URL of the dashboard; nil if there is none.
    ///
    /// Links append a fragment to it, and stand in the markup of chats.
    static func problem(ofDashboard url: String) -> String? {
        let example = "https://etcd.example.com/ui/"
        if let problem = problem(ofPublic: url, example: example) { return problem }
        guard url.utf8.count <= 300 else { return "is longer than 300 characters; write it like \"\(example)\"" }
        return url.first(where: "#?<>|\"\\`".contains).map {
            "must not contain \"\($0)\"; write it like \"\(example)\""
        }
    }

    /// The problem of an HTTP URL; nil if there is none.
    static func problem(_ url: String) -> String? {
        problem(url, schemes: ["http://", "https://"], example: "https://alerts.example.com:9093")
    }

    /// The problem of the URL of a mail server; nil if there is none.
    static func problem(ofMailServer url: String) -> String? {
        let example = "smtp://mail.example.com:587"
        if let problem = problem(url, schemes: ["smtp://", "smtps://"], example: example) { return problem }
        let server = url.drop { $0 != "/" }.dropFirst(2)
        return server.contains("/") ? "\"\(url)\" has a path; write it like \"\(example)\"" : nil
    }

    private static func problem(_ url: String, schemes: [String], example: String) -> String? {
        guard let scheme = schemes.first(where: { url.hasPrefix($0) }) else {
            // The message does not repeat a text that may contain a password.
            let text = url.contains("@") ? "" : "\"\(url)\" "
            return "\(text)must begin with \(schemes.joined(separator: " or "))"
        }
        let rest = url.dropFirst(scheme.count)
        let authority = rest.prefix { !"/?#".contains($0) }
        guard !authority.contains("@") else {
            return "must not contain a user name or password; put them into a Secret and set credentialsSecretRef"
        }
        let isPlain = url.utf8.allSatisfy { (0x21...0x7e).contains($0) }
        guard isPlain, !authority.isEmpty, authority.first != ":", url.utf8.count <= 2000 else {
            return "\"\(url)\" is not a URL; write it like \"\(example)\""
        }
        return nil
    }
}
