import Model
import Report

/// `lodestone describe`: shows the details of records as text.
struct DescribeCommand: Command {
    var targets: [String] = []
    var selection = SelectionOptions()
    var connection = ConnectionOptions()

    static let name = "describe"
    static let summary = "Show the details of records: status, members, conditions, findings, spec and events"
    static let discussion = """
        For a cluster, sparklines show the last 24 hours, each on a scale from 0 to its highest value. For a Secret, the
        command shows the size of each value, not the value.
        """
    static let operands: [Operand<DescribeCommand>] = [
        Operand(
            "KIND[/NAME] [NAME]", \.targets, required: true, completing: .targets,
            "Records to show: \"ec\", \"ec orders\" or \"ec/orders\"")
    ]
    static let options: [CommandOption<DescribeCommand>] =
        SelectionOptions.options.map { $0.within(\.selection) }
        + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample(
            "lodestone describe ec orders", "Show a cluster with its members, trends, checks, backups and events."),
        CommandExample("lodestone describe eb", "Show all backups of the namespace."),
    ]
    static let exitCodes = [ExitCode.unreachable]

    func run(in session: Session) async throws -> ExitCode {
        let targets = try await RecordTargets.read(targets, command: Self.name, asking: self.connection, in: session)
        let connection = try await connection.connect(in: session)
        try selection.warnOfUnused(for: targets, in: connection.namespace, session)
        var isFirst = true
        var described: [Value] = []
        for target in targets.targets {
            let query = selection.query(target, in: connection)
            let documents =
                target.name == nil
                ? try await connection.client.list(query).items : [try await connection.client.get(query)]
            for document in documents {
                if !isFirst { try session.console.print() }
                isFirst = false
                let context = try await context(of: document, target.kind, connection, session)
                if session.result != nil { described.append(Self.document(document, events: context.events)) }
                for line in try context.lines(document) { try session.console.print(line) }
            }
        }
        session.result?.add(targets.areNamed && described.count == 1 ? described[0] : .list(of: described))
        if isFirst { try session.console.note("no \(targets.targets.map(\.kind.kind.plural).joined(separator: ", "))") }
        return .success
    }

    /// Returns a record with its events, for scripts; a Secret has the sizes of its values instead of the values.
    private static func document(_ record: Value, events: [Event]) -> Value {
        var document: Value = record
        document["metadata"]?["managedFields"] = .none
        if record["kind"] == "Secret" {
            var sizes = Value.Members()
            for (key, value) in record["data"]?.members ?? [:] {
                sizes[key] = Base64.decode(value.string ?? "").map { Value.integer(Int64($0.count)) }
            }
            document["data"] = .none
            document["sizes"] = .object(sizes)
            // This annotation of kubectl contains the data.
            document["metadata"]?["annotations"]?["kubectl.kubernetes.io/last-applied-configuration"] = .none
        }
        document["events"] = .array(events.map { $0.document })
        return document
    }

    /// Returns a description with the related records: the events and, for a cluster, its inspections and backups.
    private func context(
        of document: Value, _ kind: RegisteredKind, _ connection: Connection, _ session: Session
    ) async throws -> RecordDescription {
        let client = connection.client
        let namespace = document[path: "metadata", "namespace"]?.string
        var description = RecordDescription(kind: kind.kind, now: session.now(), paint: session.console.page)
        if kind.kind != Event.kind {
            let name = document[path: "metadata", "name"]?.string ?? ""
            let uid = document[path: "metadata", "uid"]?.string ?? ""
            var events = RecordQuery.events(about: kind.kind, named: name, in: namespace ?? connection.namespace)
            events.fieldSelector? += ",involvedObject.uid=\(uid)"
            do {
                description.events = try await client.records(events)
            } catch let error as APIError where error.status?.code == 403 {
                // The record is worth showing without its events.
                try session.warnOnce("the events are not shown: \(error)")
            }
        }
        if kind.kind == EtcdCluster.kind {
            var reader: ReportReader = ReportReader(client: client, session: session)
            description.inspections = try await reader.records(RecordQuery(EtcdInspection.kind, namespace: namespace))
            description.backups = try await reader.records(RecordQuery(EtcdBackup.kind, namespace: namespace))
            description.trends = try await TrendText.read(
                RecordAnswer<EtcdCluster>(document).record.metadata, with: client, at: session.now())
        }
        if kind.kind == EtcdInspection.kind {
            let inspection: EtcdInspection = try RecordAnswer<EtcdInspection>(document).record
            do {
                description.timeline = try await PeriodReading.timeline(of: inspection, from: client)
            } catch {
                // The record is worth showing without its history.
                try session.warnOnce("the history is not shown: \(error)")
            }
        }
        return description
    }
}
