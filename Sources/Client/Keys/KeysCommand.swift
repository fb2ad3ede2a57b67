import KeyText
import Model

/// `lodestone keys`: lists keys of a cluster.
struct KeysCommand: Command {
    enum Output: String, OptionValue, CaseIterable {
        /// A table with the revisions.
        case table
        /// One document for each page.
        case json
        /// One key on each line.
        case name
    }

    var cluster = ""
    var prefix: String?
    var limit = 100
    var after: String?
    var revision: Int?
    var output = Output.table
    var past: PastOptions = PastOptions()
    var connection = ConnectionOptions()

    static let name = "keys"
    static let summary = "List the keys of a cluster"
    static let discussion = """
        The controller reads the keys in small ranges at one revision, so that writers of a large cluster are not
        delayed. Bytes that are not printable are shown as \\xNN; PREFIX and --after accept the same form.

        --at-time, --at-revision and --from-backup list the keys of the past. The controller reads them from the backups
        and the change log, also after a compaction and while the cluster is down.

        The command needs the right "get" on etcdclusters/keys, which the role viewer does not have.
        """
    static let operands: [Operand<KeysCommand>] = [
        Operand("CLUSTER", \.cluster, completing: .records(EtcdCluster.kind), "Name of the EtcdCluster"),
        Operand("PREFIX", \.prefix, "Beginning of the keys, such as /registry/pods/; all keys if not given").orEmpty,
    ]
    static let options: [CommandOption<KeysCommand>] =
        [
            CommandOption("limit", \.limit, placeholder: "NUMBER", "Largest number of keys; 0 for all"),
            CommandOption("after", \.after, placeholder: "KEY", "Key after which the list begins").orEmpty,
            CommandOption("revision", \.revision, placeholder: "NUMBER", "Revision to read; the latest if not given"),
            CommandOption("output", short: "o", \.output, "Output format"),
        ] + PastOptions.options.map { $0.within(\.past) } + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample("lodestone keys orders /registry/pods/default/", "List the Pods of a namespace."),
        CommandExample("lodestone keys orders --limit 0 -o name | wc -l", "Count all keys."),
        CommandExample("lodestone keys orders /app/ --at-time 2026-11-21T14:00:00Z", "List the keys at a time."),
    ]
    static let exitCodes = [ExitCode.unreachable]

    func complaint() -> String? {
        if limit < 0 { return "--limit: \(limit) is not a number of keys" }
        if let revision, revision < 1 { return "--revision: \(revision) is not a revision" }
        if revision != nil, past.point != nil { return PastOptions.revisionComplaint }
        return past.complaint
    }

    func run(in session: Session) async throws -> ExitCode {
        var query: KeyQuery = KeyQuery()
        (query.past, query.revision) = (past.point, revision.map { Int64($0) })
        query.prefix = EtcdKey(argument: prefix ?? "").bytes
        query.after = after.map { EtcdKey(argument: $0).bytes }
        query.limit = limit == 0 ? .max : limit
        let connection = try await (query.past == nil ? connection : connection.forBackups).connect(in: session)
        let record = RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: cluster)
        let console: Console = session.console
        var (text, isFirst, last): (KeysText, Bool, EtcdKey?) = (KeysText(), true, nil)
        try await connection.client.keys(of: record, query) { page in
            if isFirst { try page.source?.announce(in: session) }
            switch output {
            case .name: try console.print(lines: KeysText.names(in: page))
            case .json: try console.write(KeysText.json(of: page))
            case .table: try console.print(lines: text.table(of: page, console.paint))
            }
            (isFirst, last) = (false, page.hasMore ? page.keys.last?.key : nil)
        }
        guard let last else { return .success }
        try console.note(
            "more keys follow; continue with --after \(shell: last.argument), or list all keys with --limit 0")
        return .success
    }
}
