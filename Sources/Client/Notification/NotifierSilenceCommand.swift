import Model

/// `lodestone notifier silence`: stops the messages of a notifier for some time.
struct NotifierSilenceCommand: Command {
    var notifier = ""
    var clusters: [String] = []
    var length = Duration.seconds(3600)
    var codes: [String] = []
    var reason = ""
    var isDryRun: Bool = false
    var connection = ConnectionOptions()

    static let name = "notifier silence"
    static let summary = "Stop the messages of a notifier for some time"
    static let discussion = """
        Problems that are still open afterwards are sent then. "lodestone notifier unsilence" ends the silence early.
        A silence that recurs, such as each Sunday night, is a window in spec.silences of the EtcdNotifier.
        """
    static let operands: [Operand<NotifierSilenceCommand>] = [
        Operand("NOTIFIER", \.notifier, completing: .records(EtcdNotifier.kind), "Name of the EtcdNotifier"),
        Operand(
            "[NAMESPACE/]CLUSTER", \.clusters, completing: .records(EtcdCluster.kind),
            "Names of clusters, with NAMESPACE/ unless that is \"default\" or given with -n; all if not given"),
    ]
    static let options: [CommandOption<NotifierSilenceCommand>] =
        [
            CommandOption("for", \.length, "Length of the silence"),
            CommandOption("code", \.codes, placeholder: "CODE", "Only findings with this code, such as BackupOverdue"),
            CommandOption("reason", \.reason, placeholder: "TEXT", "Reason, for other users"),
            CommandOption("dry-run", \.isDryRun, "Let the controller check the change; nothing is stored"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample("lodestone notifier silence on-call --for 2h", "Send no messages to \"on-call\" for two hours."),
        CommandExample(
            "lodestone notifier silence on-call orders --reason \"new disks\"",
            "Send no messages about one cluster for an hour."),
    ]
    static let exitCodes = [ExitCode.unreachable]

    func complaint() -> String? { length > .zero ? nil : "\"--for\" must be longer than 0s, such as 2h" }

    func run(in session: Session) async throws -> ExitCode {
        let client = try await connection.connect(in: session).client
        var names: [String] = []
        for text in self.clusters { names.append(try await RecordName.cluster(text, asking: client)) }
        let clusters = Self.places(of: names, in: connection.namespace)
        let query = RecordQuery(EtcdNotifier.kind, namespace: nil, name: notifier)
        let now = session.now()
        var silence = NotifierSilence()
        silence.clusters = clusters
        silence.codes = codes.map { FindingCode(rawValue: $0) }
        silence.reason = reason
        silence.until = (now + length).wholeSeconds
        let added = silence
        let record = try await client.change(query, dryRun: isDryRun) { (notifier: inout EtcdNotifier) in
            notifier.spec.silences.removeAll { $0.until.map { $0 <= now } ?? false }
            notifier.spec.silences.append(added)
        }
        for cluster in clusters { try await Self.warnIfMissing(cluster, client, session) }
        let topics = [codes, clusters].filter { !$0.isEmpty }.map { $0.joined(separator: ", ") }
        let subject = topics.isEmpty ? "" : " about \(topics.joined(separator: " of "))"
        let end: String = (silence.until?.description ?? "") + (isDryRun ? " (dry run)" : "")
        try session.console.print("\(record.reference) is silent\(subject) until \(end)")
        return .success
    }

    /// Warns if a cluster does not exist, because the messages that the user wants to stop then continue.
    private static func warnIfMissing(_ cluster: String, _ client: APIClient, _ session: Session) async throws {
        let parts = cluster.split(separator: "/", maxSplits: 1).map(String.init)
        let (namespace, name) = parts.count == 2 ? (parts[0], parts[1]) : ("default", cluster)
        do {
            let query = RecordQuery(EtcdCluster.kind, namespace: namespace, name: name)
            guard try await client.find(query) == nil else { return }
        } catch is APIError {
            // The silence is stored, and a user who may not read clusters can create it too.
            return
        }
        try session.warnOnce(
            "there is no cluster \"\(name)\" in namespace \(namespace), so the silence has no effect on it; name a "
                + "cluster of another namespace as NAMESPACE/NAME")
    }

    /// Returns names of clusters as a silence has them: with their namespace unless that is `default`.
    ///
    /// `namespace` belongs to names without one.
    static func places(of clusters: [String], in namespace: String?) -> [String] {
        guard let namespace, namespace != "default" else { return clusters }
        return clusters.map { $0.contains("/") ? $0 : "\(namespace)/\($0)" }
    }
}
