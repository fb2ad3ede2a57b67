import Inspectors
import Model
import Report

/// `lodestone inspect`: runs the inspections of a cluster now.
struct InspectCommand: Command {
    enum Format: String, OptionValue, CaseIterable {
        case table
        case json
        case yaml
        /// A document for a ticket.
        case markdown
    }

    var cluster = ""
    var topic: String?
    var only: InspectionChoice?
    var timeout = Duration.seconds(120)
    var output = Format.table
    var threshold = ReportCommand.Threshold.never
    var waits: Bool = true
    var connection = ConnectionOptions()

    static let name = "inspect"
    static let summary = "Run the inspections of a cluster now and show the result"
    static let discussion = """
        The command waits for a run that begins after it, and then shows the report of the cluster. The consistency
        inspection compares the values of all members, even if it did so a short time ago, unless a member is down, lags
        or is slow. It reads snapshots if a hash could hold a member for longer than spec.holdLimit of the cluster. For a
        large database, raise --timeout.

        With the name of a check, such as latency or quota, the command shows the result of this check only. For the check
        "keyspace", the controller reads a new snapshot of a member; otherwise it does so once a day. For the check
        "requests", it watches all writes for 10 seconds; otherwise it does so once an hour.
        """
    static let operands: [Operand<InspectCommand>] = [
        Operand("CLUSTER", \.cluster, completing: .records(EtcdCluster.kind), "Name of the EtcdCluster"),
        Operand(
            "INSPECTION", \.topic, completing: .words(InspectionChoice.choices),
            "Only this inspection, or one check of the checkup, such as latency"),
    ]
    static let options: [CommandOption<InspectCommand>] =
        [
            CommandOption("only", \.only, "Run only this inspection; the same as the argument INSPECTION"),
            CommandOption("wait", \.waits, "Wait for the result; --wait=false only starts the inspections"),
            CommandOption("timeout", \.timeout, "Maximum time to wait"),
            CommandOption(
                "fail-on", \.threshold,
                "Exit with code 3 at findings of this severity or above; an unknown state is a warning"),
            CommandOption(
                "output", short: "o", \.output,
                "Output format; use json or yaml in scripts, and markdown for a ticket"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample("lodestone inspect orders", "Run all inspections of a cluster."),
        CommandExample("lodestone inspect orders consistency --fail-on critical", "Compare the members now."),
        CommandExample("lodestone inspect orders latency", "Find out what makes a cluster slow."),
        CommandExample("lodestone inspect orders keyspace", "Find out what fills the database."),
        CommandExample("lodestone inspect orders requests", "Find out which keys are written most."),
        CommandExample("lodestone inspect orders skew", "Show who is connected to the members of a Local cluster."),
        CommandExample("lodestone inspect orders -o markdown", "Write a report for a ticket."),
    ]
    static let exitCodes = [ExitCode.findings, .unreachable, .timedOut]

    /// What the argument or the option chooses; nil for everything.
    private var choice: InspectionChoice? { topic.flatMap { InspectionChoice(argument: $0) } ?? only }

    func complaint() -> String? {
        if !waits, threshold != .never { return "--fail-on needs the result; remove --wait=false" }
        guard let topic, InspectionChoice(argument: topic) == nil else { return nil }
        return "\"\(topic)\" is no inspection; use \(InspectionChoice.expectation)"
    }

    var endsWithVerdict: Bool { true }

    func run(in session: Session) async throws -> ExitCode {
        let connected = try await connection.connect(in: session)
        let (client, namespace) = (connected.client, connected.namespace)
        let query = RecordQuery(EtcdCluster.kind, namespace: namespace, name: cluster)
        guard let found = try await client.find(query) else {
            throw CommandFailure(
                "there is no cluster \"\(cluster)\" in namespace \(namespace); see \(connected.command("get ec"))")
        }
        let all: [EtcdInspection] = try await client.records(RecordQuery(EtcdInspection.kind, namespace: namespace))
        let chosen = all.filter {
            $0.spec.clusterRef.name == cluster && !$0.spec.suspend && (choice == nil || $0.spec.type == choice?.type)
        }
        guard !chosen.isEmpty else {
            let record: EtcdCluster = try EtcdCluster(answer: found)
            if let refusal = record.retirementRefusal { throw CommandFailure("etcdcluster/\(cluster): \(refusal)") }
            if record.status.phase == .hibernated {
                throw CommandFailure(
                    "etcdcluster/\(cluster) is hibernated: its members are stopped, so they cannot be inspected")
            }
            let what = choice.map { "\($0.type.rawValue.lowercased()) inspection" } ?? "inspection"
            throw CommandFailure("etcdcluster/\(cluster) has no enabled \(what); see spec.inspections")
        }
        // All are requested first, so that they run at the same time.
        var requested: [(query: RecordQuery, record: Value)] = []
        for inspection in chosen {
            let query = RecordQuery(EtcdInspection.kind, namespace: namespace, name: inspection.metadata.name)
            let record = try await client.change(query, dryRun: false) { (record: inout EtcdInspection) in
                // Some checks need data that the controller reads for them first.
                record.metadata.annotations[EtcdInspection.requestKey] = choice?.check ?? "now"
            }
            requested.append((query, record))
        }
        guard waits else {
            let format: OutputFormat = OutputFormat(argument: output.rawValue) ?? .table
            let records: Value = .list(of: requested.map { $0.record })
            try session.console.show(records, as: format, or: "etcdcluster/\(cluster): inspections requested")
            return .success
        }
        let deadline = ContinuousClock.now + timeout
        try await session.console.waiting(for: "the inspections of etcdcluster/\(cluster)") {
            for (query, record) in requested { try await wait(for: query, record, client, until: deadline) }
        }
        try await waitForStatus(client, namespace)
        if output == .markdown { return try await writeMarkdown(choice?.check, client, namespace, session) }
        if let check = choice?.check { return try await show(check, client, namespace, session) }
        var report = ReportCommand()
        (report.clusters, report.threshold) = ([cluster], threshold)
        report.output = OutputFormat(argument: output.rawValue) ?? .table
        report.connection = connection
        report.connection.namespace = namespace
        return try await report.run(in: session)
    }

    /// Shows the result of one check.
    private func show(
        _ name: String, _ client: APIClient, _ namespace: String, _ session: Session
    ) async throws -> ExitCode {
        let records: [EtcdInspection] = try await client.records(RecordQuery(EtcdInspection.kind, namespace: namespace))
        let checkups = records.filter { $0.spec.clusterRef.name == cluster && $0.spec.type == .checkup }
        guard let status = checkups.lazy.map(\.status).first(where: { $0.checks.contains { $0.name == name } }),
            let check = status.checks.first(where: { $0.name == name })
        else { throw CommandFailure("etcdcluster/\(cluster) has no result of the check \"\(name)\"") }
        let record: Value = try await client.get(RecordQuery(EtcdCluster.kind, namespace: namespace, name: cluster))
        let reported: [ReportedFinding] = AcceptanceRule(of: try EtcdCluster(answer: record), at: session.now())
            .marking(status.findings.filter { $0.check == name }.map { ReportedFinding($0) })
        var result = CheckedInspection()
        (result.type, result.verdict, result.message) = (.checkup, check.verdict, check.message)
        (result.findings, result.checks) = (status.findings.filter { $0.check == name }, [check])
        if name == KeyspaceCheck().name { result.keyspace = status.keyspace }
        if name == RequestCheck().name { result.writes = status.writes }
        if name == CheckCatalogue.checkOfConnections { result.connections = status.connections }
        if let format = OutputFormat(argument: output.rawValue), format.isDocument {
            try session.console.write(format.text(of: result.encoded))
        } else {
            let paint = session.console.page
            let findings = ClusterText(paint: paint, now: session.now()).findings(reported)
            let lines = CheckedInspection.table([check], paint) + findings + result.details(paint)
            for line in paint.fitting(lines) { try session.console.print(line) }
        }
        return exitCode(of: check, reported)
    }

    private func exitCode(of check: CheckResult, _ findings: [ReportedFinding]) -> ExitCode {
        // The verdict Degraded only sums up the findings.
        let isSummary: Bool = check.verdict == .degraded && findings.contains(where: \.isAccepted)
        let ofVerdict: [Severity] = isSummary ? [] : [check.verdict.severity].compactMap(\.self)
        let severities: [Severity] = findings.filter { !$0.isAccepted }.map(\.severity) + ofVerdict
        return threshold.severity.map { limit in severities.contains { $0 >= limit } } ?? false ? .findings : .success
    }

    /// Writes the report for a ticket; with the name of a check only its result.
    private func writeMarkdown(
        _ check: String?, _ client: APIClient, _ namespace: String, _ session: Session
    ) async throws -> ExitCode {
        var reader: ReportReader = ReportReader(client: client, session: session)
        let clusters: [EtcdCluster] = try await reader.records(RecordQuery(EtcdCluster.kind, namespace: namespace))
        let inspections: [EtcdInspection] = try await reader.records(
            RecordQuery(EtcdInspection.kind, namespace: namespace))
        let backups: [EtcdBackup] = try await reader.records(RecordQuery(EtcdBackup.kind, namespace: namespace))
        let report = FleetRecords(
            clusters: clusters.filter { $0.metadata.name == cluster }, inspections: inspections, backups: backups
        ).with(partlyUnknown: reader.partlyUnknown).report(at: session.now())
        guard let own = report.clusters.first else { throw CommandFailure("there is no cluster \"\(cluster)\"") }
        let checks = inspections.filter { $0.spec.clusterRef.name == cluster }.flatMap(\.status.checks)
        let markdown = InspectionMarkdown(cluster: own, checks: checks, time: report.time)
        guard let check else {
            try session.console.write(markdown.text)
            return threshold.severity.map { report.hasFindings(from: $0) } ?? false ? .findings : .success
        }
        let part = markdown.only(check)
        guard let result = part.checks.first else {
            throw CommandFailure("etcdcluster/\(cluster) has no result of the check \"\(check)\"")
        }
        try session.console.write(part.text)
        return exitCode(of: result, part.cluster.findings)
    }

    /// Waits a moment until the status of the cluster contains the new observation of its members.
    private func waitForStatus(_ client: APIClient, _ namespace: String) async throws {
        let health = RecordQuery(EtcdInspection.kind, namespace: namespace, name: "\(cluster)-health")
        guard let record = try await client.find(health), choice == nil || choice?.type == .health,
            let ran = try EtcdInspection(answer: record).status.lastRunTime
        else { return }
        let query: RecordQuery = RecordQuery(EtcdCluster.kind, namespace: namespace, name: cluster)
        try await pollState(every: .milliseconds(100), for: .seconds(5)) {
            try await client.find(query).map(EtcdCluster.init(answer:))
        } until: { latest in
            guard let latest else { return true }
            return latest.status.observedTime.map { $0 >= ran } ?? false
        }
    }

    private func wait(
        for query: RecordQuery, _ record: Value, _ client: APIClient, until deadline: ContinuousClock.Instant
    ) async throws {
        let name: String = query.name ?? ""
        try await FollowedRecord<EtcdInspection>(
            client: client, query: query, limit: max(.zero, deadline - .now),
            late: { _ in "etcdinspection/\(name) has not run within \(timeout.goText)" },
            gone: "etcdinspection/\(name) was deleted"
        ).follow(after: record) { inspection, _ in inspection.metadata.annotations[EtcdInspection.requestKey] == nil }
    }
}
