import KeyText
import Model

/// `lodestone changes`: lists the keys that were created, changed and deleted between two points in time.
struct ChangesCommand: Command {
    enum Output: String, OptionValue, CaseIterable {
        /// A table, or with `--diff` a heading and a diff for each key.
        case table
        /// One document for each page.
        case json
        /// One key on each line.
        case name
    }

    var cluster: String = ""
    var prefix: String?
    var since: PastTime?
    var sinceRevision: Int?
    var until: PastTime?
    var untilRevision: Int?
    var kubernetesNamespace: String?
    var kind: String?
    var incarnation: String?
    var showsDiff: Bool = false
    var isRevealed: Bool = false
    var limit: Int = 1000
    var output: Output = .table
    var connection: ConnectionOptions = ConnectionOptions()

    static let name: String = "changes"
    static let summary: String = "List the keys that were created, changed and deleted since a time"
    static let discussion: String = """
        The controller reads the change log, which spec.backup.log enables. The cluster need not answer. If the log has
        a gap between the two points, the command fails and names the gap.

        Each key is listed once, with the time of its last change. "recreated" means deleted and created again, and
        "transient" means created and deleted in between. Objects of Kubernetes are listed by kind, namespace and name.

        --diff compares the value at the start with the value at the end; managedFields are left out. The list needs the
        right "get" on etcdclusters/keys. --diff also needs the rights of "lodestone value", and masks Secrets alike.
        """
    static let operands: [Operand<ChangesCommand>] = [
        Operand("CLUSTER", \.cluster, completing: .records(EtcdCluster.kind), "Name of the EtcdCluster"),
        Operand("PREFIX", \.prefix, "Beginning of the keys, such as /registry/pods/; all keys if not given").orEmpty,
    ]
    static let options: [CommandOption<ChangesCommand>] =
        [
            CommandOption("since", \.since, "Start, such as 2026-11-21T14:00:00Z, or 10m for 10 minutes ago"),
            CommandOption("since-revision", \.sinceRevision, placeholder: "REVISION", "Revision before the changes"),
            CommandOption("until", \.until, "End; the last recorded change if not given"),
            CommandOption("until-revision", \.untilRevision, placeholder: "REVISION", "Revision of the last change"),
            CommandOption(
                "kubernetes-namespace", \.kubernetesNamespace, placeholder: "NAME",
                "List only the objects of this namespace of Kubernetes"),
            CommandOption("kind", \.kind, placeholder: "KIND", "List only objects of this kind, such as deployments"),
            CommandOption(
                "incarnation", \.incarnation, placeholder: "TOKEN",
                "Incarnation whose change log is read; the present one if not given"),
            CommandOption("diff", \.showsDiff, "Show the difference of each value"),
            CommandOption("reveal", \.isRevealed, "Show the values of Kubernetes' Secrets in differences"),
            CommandOption("limit", \.limit, placeholder: "NUMBER", "Largest number of keys; 0 for all"),
            CommandOption("output", short: "o", \.output, "Output format"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples: [CommandExample] = [
        CommandExample("lodestone changes orders --since 1h", "List what changed in the last hour."),
        CommandExample(
            "lodestone changes orders --since 2026-11-21T14:00:00Z --until 2026-11-21T14:10:00Z /app/ --diff",
            "Show how the values below a prefix changed."),
        CommandExample(
            "lodestone changes prod --since 30m --kubernetes-namespace shop --kind deployments --diff",
            "Show how the Deployments of a namespace changed."),
    ]
    static let exitCodes: [ExitCode] = [.unreachable]

    func complaint() -> String? {
        for (name, time, revision) in [("since", since, sinceRevision), ("until", until, untilRevision)] {
            if let revision, revision < 1 { return "--\(name)-revision: \(revision) is not a revision" }
            if time != nil, revision != nil {
                return "\"--\(name)\" and \"--\(name)-revision\" cannot be used together"
            }
        }
        if since == nil, sinceRevision == nil { return "name the start with \"--since\" or \"--since-revision\"" }
        if let since, let until, until.time < since.time { return "\"--until\" is earlier than \"--since\"" }
        if limit < 0 { return "--limit: \(limit) is not a number of keys" }
        if isRevealed, !showsDiff { return "\"--reveal\" needs \"--diff\"" }
        if showsDiff, output == .name { return "\"--diff\" and \"--output name\" cannot be used together" }
        return nil
    }

    func run(in session: Session) async throws -> ExitCode {
        let connection = try await connection.forBackups.connect(in: session)
        let record = RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: cluster)
        var query = ChangeQuery()
        query.keys.prefix = EtcdKey(argument: prefix ?? "").bytes
        (query.kubernetesNamespace, query.kind, query.readsValues) = (kubernetesNamespace, kind, showsDiff)
        query.since = PastPoint(time: since?.time, revision: sinceRevision.map { Int64($0) }, incarnation: incarnation)
        query.until = PastPoint(time: until?.time, revision: untilRevision.map { Int64($0) }, incarnation: incarnation)
        query.keys.limit = limit == 0 ? .max : limit
        let console: Console = session.console
        var (text, hasMore): (ChangesText, Bool) = (ChangesText(), false)
        var states: (since: PastSource, until: PastSource)?
        try await connection.client.changes(of: record, query, isRevealed: isRevealed) { page in
            switch output {
            case .name: try console.print(lines: ChangesText.names(in: page))
            case .json: try console.write(ChangesText.json(of: page))
            case .table where showsDiff: try console.print(lines: ChangesText.differences(in: page, console.paint))
            case .table: try console.print(lines: ChangesText.tables(of: page, console.paint))
            }
            text.count(page)
            (states, hasMore) = (states ?? (page.since, page.until), page.hasMore)
        }
        guard let states else { return .success }
        try console.note("\(text.totals ?? "no changes") between \(states.since.moment) and \(states.until.moment)")
        if hasMore { try console.note("more keys follow; list all with --limit 0, or give a prefix") }
        if text.isMasked { try console.note("the values of Secrets are masked; see --reveal") }
        if output == .table, !showsDiff, text.totals != nil { try console.note("--diff shows how the values changed") }
        try session.warn(ofState: states.since.warnings + states.until.warnings)
        return .success
    }
}
