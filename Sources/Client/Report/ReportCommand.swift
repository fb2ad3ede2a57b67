import Model
import Report

/// `lodestone report`: shows the status of the fleet.
struct ReportCommand: Command {
    /// The lowest severity that sets the exit code 3.
    enum Threshold: String, OptionValue, CaseIterable {
        /// No severity does.
        case never
        /// Warnings, unknown states and critical findings.
        case warning
        /// Critical findings only.
        case critical

        var severity: Severity? {
            switch self {
            case .never: nil
            case .warning: .warning
            case .critical: .critical
            }
        }
    }

    /// The values of `--output`.
    private enum Form: String, OptionValue, CaseIterable {
        case table
        case json
        case yaml
        case html
    }

    var clusters: [String] = []
    var output = OutputFormat.table
    var isPage: Bool = false
    var threshold = Threshold.never
    var detail = ReportText.Detail.auto
    var labels: String?
    var since: PastTime?
    var watches = false
    var interval = Duration.seconds(2)
    var connection = ConnectionOptions()

    private var form: Form {
        get { isPage ? .html : Form(rawValue: output.rawValue) ?? .table }
        set {
            isPage = newValue == .html
            output = OutputFormat(rawValue: newValue.rawValue) ?? .table
        }
    }

    /// Above this number of clusters, the controller builds the report.
    private static let largeFleet: Int64 = 200

    static let name = "report"
    static let summary = "Show the status of the fleet: members, checks, backups, and findings with remedies"
    static let discussion = """
        The report covers all namespaces, unless --namespace selects one. Stale results are shown as Unknown: the result
        of an inspection that has missed three runs, and the state of a cluster without recent observations.

        If you cannot read all namespaces, the report covers that of your context. --fail-on then needs -n or a cluster.

        With --watch the report on a terminal is refreshed until Ctrl-C. In a pipe it is printed again when its content
        changes. With --fail-on the watch ends at the first finding of that severity or above.

        With --since the report shows the incidents and changes from then until now, also of deleted clusters. --fail-on
        then judges the worst state of that period, and --detail full shows every entry.
        """
    static let operands: [Operand<ReportCommand>] = [
        Operand("CLUSTER", \.clusters, completing: .records(EtcdCluster.kind), "Names of clusters; all if not given")
    ]
    static let options: [CommandOption<ReportCommand>] =
        [
            CommandOption(
                "cluster", \.clusters, placeholder: "NAME", completing: .records(EtcdCluster.kind),
                "Show only this cluster"),
            CommandOption(
                "selector", short: "l", \.labels, placeholder: "LABELS",
                "Show only clusters with these labels, such as team=a"
            ).orEmpty,
            CommandOption(
                "output", short: "o", \.form, only: Form.allCases,
                "Output format; use json or yaml in scripts, and html with --since for a page"),
            CommandOption(
                "fail-on", \.threshold,
                "Exit with code 3 at findings of this severity or above; an unknown state is a warning"
            ),
            CommandOption(
                "detail", \.detail,
                "Lines for a healthy cluster: all (full) or one (brief); auto is full if it is named or the only one"),
            CommandOption(
                "since", \.since, "Show what happened since a time or for a duration, such as 12h or 7d; up to 90 days"),
            CommandOption("watch", short: "w", \.watches, "Refresh the report until interrupted"),
            CommandOption("interval", \.interval, "With --watch: time between two refreshes"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample("lodestone report", "Show the whole fleet."),
        CommandExample(
            "lodestone report orders --fail-on critical",
            "Check one cluster in a script: exit code 3 reports a critical finding."),
        CommandExample("lodestone report --since 12h", "Show what happened last night, and who changed what."),
        CommandExample("lodestone report --since 30d -o html > month.html", "Write a page on the last 30 days."),
        CommandExample("lodestone report --watch", "Show the whole fleet and refresh the report."),
        CommandExample("lodestone report -o json", "Print the report as JSON."),
    ]
    static let exitCodes = [ExitCode.findings, .unreachable]

    func complaint() -> String? {
        if let since, since.age <= .zero { return "--since must be in the past, such as 12h" }
        if since == nil, isPage { return "-o html shows a period; add one, such as --since 12h" }
        if since != nil, watches { return "--since and --watch exclude each other; --watch shows the present" }
        return interval < .milliseconds(100) ? "--interval must be at least 100ms" : nil
    }

    var endsWithVerdict: Bool { !watches }

    func run(in session: Session) async throws -> ExitCode {
        let connection = try await connection.connect(in: session)
        do {
            return try await show(connection, in: session)
        } catch let error as APIError where error.status?.code == 403 && self.connection.namespace == nil {
            // A script that checks the whole fleet must not pass because a part of it is well.
            guard threshold == .never || !clusters.isEmpty,
                (try? await connection.client.list(RecordQuery(EtcdCluster.kind, namespace: connection.namespace)))
                    != nil
            else { throw error }
            try session.warnOnce("you cannot read all namespaces; the report covers only \(connection.namespace)")
            var confined: ReportCommand = self
            confined.connection.namespace = connection.namespace
            return try await confined.show(connection, in: session)
        }
    }

    private func show(_ connection: Connection, in session: Session) async throws -> ExitCode {
        if let since { return try await showPeriod(since: since.time, connection.client, session) }
        if watches {
            return try await ReportWatch(
                session: session, interval: interval, threshold: threshold.severity,
                render: { lines(of: $0, session) }, isText: !output.isDocument
            ).run { try await records(connection, session) }
        }
        let report: StatusReport =
            if let built = try await reportOfLargeFleet(connection.client) {
                built
            } else {
                try await records(connection, session).report(at: session.now())
            }
        if output.isDocument {
            try session.console.write(lines(of: report, session).map { $0 + "\n" }.joined())
        } else {
            for line in lines(of: report, session) { try session.console.print(line) }
        }
        let isBad = threshold.severity.map { report.hasFindings(from: $0) } ?? false
        return isBad ? .findings : .success
    }

    /// The report that the controller builds, which can be a few seconds old; nil unless the records are too many to read.
    private func reportOfLargeFleet(_ client: APIClient) async throws -> StatusReport? {
        guard labels == nil, clusters.count <= 1 else { return nil }
        let path: String = RecordQuery(EtcdCluster.kind, namespace: connection.namespace).collectionPath
        let page: Value = try await client.json("GET", path, [("limit", "1")])
        guard page[path: "metadata", "remainingItemCount"]?.integer ?? 0 >= Self.largeFleet else { return nil }
        try await requireRights(to: [EtcdInspection.kind, EtcdBackup.kind, EtcdMigration.kind], client)
        let isFull: Bool = output.isDocument || detail == .full || !clusters.isEmpty
        let selection: [(String, String)] = [
            ("namespace", connection.namespace ?? ""), ("cluster", clusters.first ?? ""),
        ]
        let answer: Value = try await client.json(
            "GET", "/report", selection + (isFull ? [] : [("detail", "problems")]))
        var decoding: Decoding = .ignoringUnknownFields
        return StatusReport.decode(answer, &decoding).flatMap { $0.clusters.isEmpty ? nil : $0 }
    }

    private func showPeriod(since: Timestamp, _ client: APIClient, _ session: Session) async throws -> ExitCode {
        try await requireRights(
            to: [EtcdCluster.kind, EtcdInspection.kind, EtcdBackup.kind, EtcdMigration.kind], client)
        let reading: PeriodReading = try await PeriodReading(
            since: since, namespace: connection.namespace, clusters: clusters, labels: labels, isFull: detail == .full,
            from: client)
        if !reading.hasClusters { try await checkEmptySelection(client, session) }
        if isPage {
            try session.console.write(PeriodPage(try reading.report()).html)
        } else {
            try reading.print(as: output, in: session)
        }
        guard let limit = threshold.severity, let worst = reading.state.severity else { return .success }
        return worst >= limit ? .findings : .success
    }

    /// Of a user who lacks a right, the controller would leave out namespaces or its own findings without a word.
    private func requireRights(to kinds: [Kind], _ client: APIClient) async throws {
        for kind in kinds {
            _ = try await client.json(
                "GET", RecordQuery(kind, namespace: connection.namespace).collectionPath, [("limit", "1")])
        }
        if isWholeFleet { _ = try await client.findings() }
    }

    /// Whether no option selects a part of the fleet.
    private var isWholeFleet: Bool { clusters.isEmpty && labels == nil && connection.namespace == nil }

    private func lines(of report: StatusReport, _ session: Session) -> [String] {
        guard output.isDocument else {
            let detail: ReportText.Detail = self.detail == .auto && !clusters.isEmpty ? .full : self.detail
            return ReportText(paint: session.console.page, detail: detail, isSelection: !isWholeFleet).lines(report)
        }
        // The console adds the end of the last line.
        let text = output.text(of: report.encoded)
        return [(output == .yaml && watches ? "---\n" : "") + (text.hasSuffix("\n") ? String(text.dropLast()) : text)]
    }

    /// Warns of a mistyped selection, and refuses it with `--fail-on`, where its empty report would pass as healthy.
    private func checkEmptySelection(_ client: APIClient, _ session: Session) async throws {
        if let namespace = connection.namespace {
            do {
                _ = try await client.get(RecordQuery(Namespace.kind, namespace: nil, name: namespace))
            } catch let error as APIError where error.isNotFound || error.isForbidden {
                // A user who may not read namespaces has rights in this one.
                if error.isNotFound {
                    let message: String = "there is no namespace \"\(namespace)\"; see \"lodestone get namespaces\""
                    guard threshold == .never else { throw CommandFailure(message) }
                    try session.warnOnce(message)
                }
            }
        }
        if threshold != .never, let labels, !labels.isEmpty {
            throw CommandFailure(
                "no cluster has the labels \(labels), so nothing was checked; see \"lodestone get ec -A --show-labels\""
            )
        }
    }

    private func records(_ connection: Connection, _ session: Session) async throws -> FleetRecords {
        // All namespaces, unless the option or the environment variable selects one.
        let namespace = self.connection.namespace
        var query = RecordQuery(EtcdCluster.kind, namespace: namespace)
        query.labelSelector = labels
        let client = connection.client
        var reader: ReportReader = ReportReader(client: client, session: session)
        var clusters: [EtcdCluster] = try await reader.records(query)
        if clusters.isEmpty { try await checkEmptySelection(client, session) }
        let inspections: [EtcdInspection] = try await reader.records(
            RecordQuery(EtcdInspection.kind, namespace: namespace))
        let backups: [EtcdBackup] = try await reader.records(RecordQuery(EtcdBackup.kind, namespace: namespace))
        let migrations: [EtcdMigration] = try await reader.records(
            RecordQuery(EtcdMigration.kind, namespace: namespace))
        let gateways: [EtcdGateway] = try await reader.visible(in: namespace)
        let rollouts: [EtcdRollout] = try await reader.visible(in: namespace)
        // These findings concern the machine of the controller, so only a report on the whole fleet shows them.
        let findings = isWholeFleet ? try await client.findings() : []
        if !self.clusters.isEmpty {
            if let missing = self.clusters.first(where: { name in !clusters.contains { $0.metadata.name == name } }) {
                throw CommandFailure("there is no cluster \"\(missing)\"; see \"lodestone get ec -A\"")
            }
            clusters = clusters.filter { self.clusters.contains($0.metadata.name) }
            let named: FleetRecords = FleetRecords(
                clusters: clusters, inspections: inspections, backups: backups,
                migrations: FleetRecords.between(clusters, migrations), gateways: gateways, findings: findings
            ).with(rollouts).with(partlyUnknown: reader.partlyUnknown)
            return await addingStoreTrouble(to: named, client)
        }
        var fleet: FleetRecords = FleetRecords.ofFleet(
            clusters: clusters, inspections: inspections, backups: backups, migrations: migrations, gateways: gateways,
            findings: findings
        ).with(rollouts).with(partlyUnknown: reader.partlyUnknown)
        guard isWholeFleet else { return await addingStoreTrouble(to: fleet, client) }
        fleet.selfBackup = try await client.selfBackup()
        return fleet
    }

    /// A part of the fleet is not OK while the controller cannot store, also for a user who may not read its findings.
    private func addingStoreTrouble(to part: FleetRecords, _ client: APIClient) async -> FleetRecords {
        if let findings = try? await client.findings() { return part.with(storeTroubleAmong: findings) }
        let parameters: [(String, String)] = [
            ("namespace", connection.namespace ?? ""), ("cluster", clusters.count == 1 ? clusters[0] : ""),
            ("detail", "brief"),
        ]
        var decoding: Decoding = .ignoringUnknownFields
        guard let answer = try? await client.json("GET", "/report", parameters),
            let report = StatusReport.decode(answer, &decoding)
        else { return part }
        return part.with(storeTroubleIn: report)
    }
}
