import Model

/// `lodestone events`: lists the events of records.
struct EventsCommand: Command {
    var target: String?
    var subject: String?
    var types: [EventType] = []
    var follows = false
    var hidesHeadings: Bool = false
    var output = OutputFormat.table
    var selection = SelectionOptions()
    var connection = ConnectionOptions()

    enum EventType: String, OptionValue, CaseIterable {
        case normal = "Normal"
        case warning = "Warning"
    }

    static let name = "events"
    static let summary = "List the events of records, the newest last"
    static let discussion = """
        The controller deletes old events. "lodestone describe" shows the events of one record together with its status.
        """
    static let operands: [Operand<EventsCommand>] = [
        Operand("RECORD", \.subject, completing: .targets, "Name of a cluster, or KIND/NAME; all records if not given")
    ]
    static let options: [CommandOption<EventsCommand>] =
        [
            CommandOption(
                "for", \.target, placeholder: "KIND/NAME", completing: .targets, "Show only events of this record"),
            CommandOption("types", \.types, "Show only events of this type"),
            CommandOption("no-headers", \.hidesHeadings, "Print the table without its headings"),
            CommandOption("watch", short: "w", \.follows, "Continue with new events until interrupted"),
            CommandOption(
                "output", short: "o", \.output, only: [.table, .json, .yaml], "Output format; only table with --watch"),
        ] + SelectionOptions.options.map { $0.within(\.selection) }
        + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample("lodestone events orders", "List the events of the cluster \"orders\"."),
        CommandExample(
            "lodestone events -A --types Warning -w", "Show warnings of all namespaces, and new ones as they occur."),
    ]
    static let exitCodes = [ExitCode.unreachable]

    func complaint() -> String? {
        if subject != nil, target != nil { return "name the record either with --for or without it" }
        return output.isDocument && follows ? "-o \(output.rawValue) is not supported with --watch" : nil
    }

    func run(in session: Session) async throws -> ExitCode {
        let connection = try await connection.connect(in: session)
        let query = try query(connection)
        let list = try await connection.client.list(query)
        let events = try list.items.map { ($0, try Event(answer: $0)) }.filter { isWanted($0.1) }
            .sorted { $0.1.precedes($1.1) }
        if output.isDocument {
            try session.console.write(output.text(of: .list(of: events.map(\.0))))
            return .success
        }
        if events.isEmpty, !follows { try session.console.note("no events") }
        var table = table()
        for (_, event) in events { table.add(row(event, session.now())) }
        for line in table.lines(session.console.paint, headings: !hidesHeadings && (follows || !events.isEmpty)) {
            try session.console.print(line)
        }
        guard follows else { return .success }
        var widths = table.widths
        try await RecordFollower(client: connection.client, query: query).follow(from: list.resourceVersion) { change in
            guard change.kind != .deleted else { return false }
            let event = try Event(answer: change.object)
            guard isWanted(event) else { return false }
            var table = self.table()
            table.add(row(event, session.now()))
            widths = zip(table.widths, widths).map { max($0, $1) }
            for line in table.lines(session.console.paint, widths: widths, headings: false) {
                try session.console.print(line)
            }
            return false
        }
        return .success
    }

    private func query(_ connection: Connection) throws -> RecordQuery {
        let namespace = selection.isEverywhere ? nil : connection.namespace
        var query = RecordQuery(Event.kind, namespace: namespace)
        if let target = target ?? subject {
            let targets = try RecordTargets(
                RecordTargets.isName(target) ? RecordTargets.clusters([target]) : [target], command: Self.name)
            guard let record = targets.targets.first, let name = record.name else {
                throw UsageError("name one record as KIND/NAME, such as ec/orders", command: Self.name)
            }
            query = .events(about: record.kind.kind, named: name, in: namespace)
        }
        query.labelSelector = selection.labels
        return query
    }

    private func isWanted(_ event: Event) -> Bool {
        types.isEmpty || types.contains { $0.rawValue == event.type }
    }

    private func table() -> TextTable {
        let headings = ["LAST SEEN", "TYPE", "REASON", "OBJECT", "COUNT", "MESSAGE"]
        return TextTable(
            selection.isEverywhere ? ["NAMESPACE"] + headings : headings,
            rightAligned: [selection.isEverywhere ? 5 : 4])
    }

    private func row(_ event: Event, _ now: Timestamp) -> [TextTable.Cell] {
        let cells: [TextTable.Cell] = [
            .init(event.lastTimestamp.map { (now - $0).ageText } ?? "-"),
            .init(event.type, event.type == EventType.warning.rawValue ? .yellow : nil), .init(event.reason),
            .init("\(event.involvedObject.kind.lowercased())/\(event.involvedObject.name)"), .init(String(event.count)),
            .init(event.message),
        ]
        return (selection.isEverywhere ? [.init(event.metadata.namespace)] : []) + cells
    }
}
