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
        var point = past.point
        let connection = try await (point == nil ? connection : connection.forBackups).connect(in: session)
        let query = RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: cluster)
        var last = after.map(EtcdKey.init(argument:))
        var revision = revision.map { Int64($0) }
        var rest = limit == 0 ? Int.max : limit
        var widths: [Int] = []
        var isFirst = true
        while rest > 0 {
            let page = try await connection.client.keys(
                of: query, prefix: EtcdKey(argument: prefix ?? ""), after: last, revision: revision,
                limit: min(rest, 200), past: point)
            if point != nil, page.source == nil { throw PastOptions.unsupported }
            if isFirst { try page.source?.announce(in: session) }
            (isFirst, point) = (false, page.source?.point)
            try show(page, &widths, session.console)
            (last, revision) = (page.keys.last?.key ?? last, point == nil ? page.revision : nil)
            rest -= page.keys.count
            guard page.hasMore else { return .success }
        }
        let place = last.map { " --after '\($0.argument)'" } ?? ""
        try session.console.note("more keys follow; continue with\(place), or list all keys with --limit 0")
        return .success
    }

    private func show(_ page: KeyPage, _ widths: inout [Int], _ console: Console) throws {
        switch output {
        case .name:
            for entry in page.keys { try console.print(entry.key.argument) }
        case .json:
            let keys = page.keys.map { entry in
                entry.encoded.merging(patch: ["key": .string(entry.key.argument)])
            }
            var document: Value = [
                "revision": .integer(page.revision), "keys": .array(keys), "hasMore": .bool(page.hasMore),
            ]
            if let source = page.source { document["source"] = source.encoded }
            try console.write(document.prettyJSON + "\n")
        case .table:
            var table = TextTable(["WRITES", "REVISION", "LEASE", "KEY"], rightAligned: [0, 1])
            for entry in page.keys {
                table.add([
                    .init("\(entry.version)"), .init("\(entry.modRevision)"), .init(entry.lease),
                    .init(entry.key.argument),
                ])
            }
            let isFirst = widths.isEmpty
            let lines = table.lines(console.paint, widths: widths, headings: isFirst)
            // Later pages keep the columns of the first one.
            if isFirst { widths = table.widths }
            for line in lines { try console.print(line) }
        }
    }
}
