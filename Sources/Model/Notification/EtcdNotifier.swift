/// A receiver that gets a message when clusters have problems, without Prometheus.
public struct EtcdNotifier: SpecifiedResource {
    public static let summary =
        "A receiver that gets a message about problems of clusters: a chat, PagerDuty, an Alertmanager, a webhook or "
        + "e-mail addresses."
    public static let kind = Kind(
        group: Kind.lodestoneGroup, version: "v1alpha1", name: "EtcdNotifier", plural: "etcdnotifiers",
        shortNames: ["en"], categories: ["etcd"], isNamespaced: false, hasStatus: true, reportsReady: true)
    /// The annotation that requests a test message; its value identifies the request in `status.test`.
    public static let testKey = "lodestone.dev/test"

    @usableFromInline var parts: RecordParts<EtcdNotifierSpec, EtcdNotifierStatus> = RecordParts()

    @inlinable public var metadata: ObjectMeta {
        unsafeAddress { parts.metadata.address }
        _modify { yield &parts.metadata.content }
    }

    @inlinable public var spec: EtcdNotifierSpec {
        unsafeAddress { parts.spec.address }
        _modify { yield &parts.spec.content }
    }

    @inlinable public var status: EtcdNotifierStatus {
        unsafeAddress { parts.status.address }
        _modify { yield &parts.status.content }
    }

    public init() {}

    public static let fields: [Field<EtcdNotifier>] = [
        Field("metadata", \.metadata, "Standard object metadata."),
        Field("spec", \.spec, "Who gets messages, and about what.", required: true),
        Field("status", \.status, "What was delivered and what waits, written by the controller."),
    ]

    public static let columns: [Column<EtcdNotifier>] = [
        Column("Ready", "Whether the last message was delivered.") { record in
            let ready = record.status.conditions[.ready]?.status ?? .unknown
            return .string(ready.rawValue + (record.spec.suspend ? " (suspended)" : ""))
        },
        Column("Receiver", "The type of the receiver.") { record in .string(record.spec.receiverType) },
        Column("Open", "The number of open problems that concern the receiver.", type: .integer) { record in
            .integer(record.status.open)
        },
        Column("Waiting", "The number of problems whose message is not delivered yet.", type: .integer) { record in
            .integer(record.status.waiting)
        },
        Column("Silenced", "The number of problems that are silenced.", type: .integer) { record in
            .integer(record.status.silenced)
        },
        Column("Delivered", "The time since the last delivered message.", since: { $0.status.deliveredTime }),
        .age,
        Column("Message", "The message of the condition Ready.", wide: true) { record in
            .string(record.status.conditions[.ready]?.message ?? "")
        },
    ]

    /// Checks the receiver, the namespaces and the silences.
    public func validate() -> [FieldProblem] { spec.validate(at: "spec") }
}

/// Who gets messages, and about what.
public struct EtcdNotifierSpec: Structure {
    public var alertmanager: AlertmanagerReceiver?
    public var webhook: WebhookReceiver?
    public var email: EmailReceiver?
    public var slack: ChatReceiver?
    public var teams: ChatReceiver?
    public var dingTalk: ChatReceiver?
    public var weCom: ChatReceiver?
    public var feishu: ChatReceiver?
    public var pagerDuty: PagerDutyReceiver?
    /// The URL of the dashboard, for links; empty for the URL of the controller.
    public var dashboardURL: String = ""
    /// The namespaces of the clusters; all if there are none.
    public var namespaces: [String] = []
    /// The labels that a cluster must have.
    public var clusterSelector: [String: String] = [:]
    public var severity = Severity.warning
    /// The codes of the findings; all if there are none.
    public var codes: [FindingCode] = []
    /// How long a critical problem must last before a message is sent.
    public var criticalDelay = Duration.seconds(30)
    /// How long any other problem must last before a message is sent.
    public var warningDelay = Duration.seconds(600)
    /// The shortest time between two messages; problems of this time are sent together.
    public var groupInterval = Duration.seconds(60)
    /// The interval at which open problems are sent again; zero for never.
    public var repeatInterval = Duration.seconds(4 * 3600)
    /// Whether the end of a problem is sent too; an Alertmanager and PagerDuty always get it.
    public var sendResolved = true
    /// Times without messages.
    public var silences: [NotifierSilence] = []
    /// Whether no messages are sent.
    public var suspend = false

    public init() {}

    /// The type of the receiver, as lists show it.
    public var receiverType: String {
        if alertmanager != nil { return "Alertmanager" }
        if let chat { return chat.service.title }
        if pagerDuty != nil { return "PagerDuty" }
        return webhook != nil ? "Webhook" : email != nil ? "Email" : ""
    }

    /// The receiver with its service, if it is a chat.
    public var chat: (service: ChatService, receiver: ChatReceiver)? { chats.first }

    private var chats: [(service: ChatService, receiver: ChatReceiver)] {
        let all: [(ChatService, ChatReceiver?)] = [
            (.slack, slack), (.teams, teams), (.dingTalk, dingTalk), (.weCom, weCom), (.feishu, feishu),
        ]
        return all.compactMap { service, receiver in receiver.map { (service, $0) } }
    }

    public static let fields: [Field<EtcdNotifierSpec>] = [
        Field("alertmanager", \.alertmanager, "The Alertmanager that gets the problems as alerts."),
        Field("webhook", \.webhook, "The URL that gets the problems as JSON, in the form of Alertmanager's webhooks."),
        Field("email", \.email, "The e-mail addresses that get messages."),
        Field("slack", \.slack, "The Slack channel that gets messages, through an incoming webhook."),
        Field(
            "teams", \.teams, "The channel of Microsoft Teams that gets messages, through the webhook of a workflow."),
        Field("dingTalk", \.dingTalk, "The DingTalk group that gets messages, through a custom robot."),
        Field("weCom", \.weCom, "The WeCom group that gets messages, through a group robot."),
        Field("feishu", \.feishu, "The Feishu or Lark group that gets messages, through a custom bot."),
        Field("pagerDuty", \.pagerDuty, "The PagerDuty service that gets an alert for each problem."),
        Field(
            "dashboardURL", \.dashboardURL,
            "The URL at which readers reach the dashboard, such as \"https://etcd.example.com/ui/\". Without it, chats "
                + "and PagerDuty get links to the controller's own URL, and other receivers get no links."),
        Field(
            "namespaces", \.namespaces, "The namespaces of the clusters; all if there are none.", .atMost(1000)),
        Field("clusterSelector", \.clusterSelector, "The labels that a cluster must have."),
        Field("severity", \.severity, "The least severity of a problem: Critical, Warning or Info."),
        Field("codes", \.codes, "The codes of the findings, such as QuorumLost; all if there are none.", .atMost(200)),
        Field(
            "criticalDelay", \.criticalDelay, "How long a critical problem must last before a message is sent.",
            .between(.zero, .seconds(86400))),
        Field(
            "warningDelay", \.warningDelay, "How long any other problem must last before a message is sent.",
            .between(.zero, .seconds(86400))),
        Field(
            "groupInterval", \.groupInterval,
            "The shortest time between two messages; problems of this time are sent together.",
            .between(.seconds(1), .seconds(86400))),
        Field(
            "repeatInterval", \.repeatInterval,
            "The interval at which open problems are sent again; 0s for never. An Alertmanager repeats messages itself.",
            .between(.zero, .seconds(30 * 86400))),
        Field(
            "sendResolved", \.sendResolved,
            "Whether the end of a problem is sent too. An Alertmanager and PagerDuty always get it."),
        Field("silences", \.silences, "Times without messages, for all or some clusters.", .atMost(1000), .decision),
        Field("suspend", \.suspend, "Whether no messages are sent."),
    ]

    /// Whether the notifier is responsible for a cluster.
    package func selects(namespace: String, labels: [String: String]) -> Bool {
        (namespaces.isEmpty || namespaces.contains(namespace))
            && clusterSelector.allSatisfy { labels[$0.key] == $0.value }
    }

    func validate(at path: FieldPath) -> [FieldProblem] {
        var problems: [FieldProblem] = []
        if [alertmanager != nil, webhook != nil, email != nil, pagerDuty != nil].count(where: \.self) + chats.count != 1
        {
            let names = "alertmanager, webhook, email, slack, teams, dingTalk, weCom, feishu and pagerDuty"
            problems.append(FieldProblem(path, .required, "must have exactly one of \(names)"))
        }
        problems += chats.flatMap { $0.receiver.validate(for: $0.service, at: path.appending($0.service.rawValue)) }
        problems += pagerDuty?.validate(at: path.appending("pagerDuty")) ?? []
        if !dashboardURL.isEmpty, let problem = ReceiverURL.problem(ofDashboard: dashboardURL) {
            problems.append(FieldProblem(path.appending("dashboardURL"), .invalid, problem))
        }
        problems += alertmanager?.validate(at: path.appending("alertmanager")) ?? []
        problems += webhook?.validate(at: path.appending("webhook")) ?? []
        problems += email?.validate(at: path.appending("email")) ?? []
        for (index, name) in namespaces.enumerated() where !ObjectMeta.isSubdomain(name) || name.utf8.count > 63 {
            problems.append(
                FieldProblem(
                    path.appending("namespaces").appending(index), .invalid,
                    "\"\(name)\" is not a valid namespace name; remove the list for all namespaces"))
        }
        for (index, silence) in silences.enumerated() {
            problems += silence.validate(at: path.appending("silences").appending(index))
        }
        return problems
    }
}
