import Model

/// `lodestone watch`: shows every change of records with its time.
struct WatchCommand: Command {
    var targets: [String] = []
    var selection = SelectionOptions()
    var connection = ConnectionOptions()

    static let name = "watch"
    static let summary = "Show every change of records with its time, until interrupted"
    static let discussion = "The existing records come first, as ADDED."
    static let operands: [Operand<WatchCommand>] = [
        Operand(
            "KIND[/NAME] [NAME]", \.targets, required: true, completing: .targets,
            "Records to watch: \"ec\" or \"ec/orders\"")
    ]
    static let options: [CommandOption<WatchCommand>] =
        SelectionOptions.options.map { $0.within(\.selection) }
        + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample("lodestone watch ec", "Show every change of the clusters."),
        CommandExample("lodestone watch ev -A", "Show the events of all namespaces."),
    ]
    static let exitCodes = [ExitCode.unreachable]

    func run(in session: Session) async throws -> ExitCode {
        let targets = try await RecordTargets.read(targets, command: Self.name, asking: self.connection, in: session)
        guard targets.targets.count == 1 else {
            throw UsageError("name exactly one kind or one record", command: Self.name)
        }
        let connection = try await connection.connect(in: session)
        try selection.warnOfUnused(for: targets, in: connection.namespace, session, isWatch: true)
        var query = selection.query(targets.targets[0], in: connection)
        query.labelSelector = selection.labels
        if let result = session.result {
            result.beginStream()
            try await RecordFollower(client: connection.client, query: query).follow { event in
                try result.stream(["type": .string(event.kind.rawValue), "object": event.object])
                return false
            }
            return .success
        }
        var table = RecordTable(of: query.kind)
        var widths: [Int] = []
        let follower = RecordFollower(client: connection.client, query: query, form: .table)
        try await follower.follow { event in
            table.removeRows()
            try table.append(event.object)
            let text = table.text(isWide: false, showsNamespace: selection.isEverywhere)
            let minimum = text.widths
            let isFirst = widths.isEmpty
            widths = zip(minimum, widths + Array(repeating: 0, count: minimum.count)).map { max($0, $1) }
            for (index, line) in text.lines(session.console.paint, widths: widths, headings: isFirst).enumerated() {
                let label =
                    isFirst && index == 0
                    ? "TIME        CHANGE     " : "\(clockTime(session.now()))   \(padded(event.kind.rawValue, 8))   "
                try session.console.print(label + line)
            }
            return false
        }
        return .success
    }

    /// The time of day in UTC, such as `14:49:29Z`.
    private func clockTime(_ moment: Timestamp) -> String { String(moment.description.dropFirst(11)) }

    private func padded(_ text: String, _ width: Int) -> String {
        text + String(repeating: " ", count: max(0, width - text.count))
    }
}
