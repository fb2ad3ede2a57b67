import KeyRestore
import KeyText
import Kubernetes
import Model

/// `lodestone restore keys`: writes keys of the past into a running cluster.
struct RestoreKeysCommand: Command {
    enum Output: String, OptionValue, CaseIterable {
        /// The plan, with at most 100 keys for each action.
        case table
        /// The plan with all keys.
        case wide
        /// The plan or the result as a document.
        case json
        /// Manifests of Kubernetes instead of a restore.
        case yaml
    }

    var cluster: String = ""
    var prefixes: [String] = []
    var keys: [String] = []
    var past: PastOptions = PastOptions()
    var file: KeyFileOptions = KeyFileOptions()
    var request: KeyRestoreRequest = KeyRestoreRequest()
    var isApproved: Bool = false
    var isDryRun: Bool = false
    var reveals: Bool = false
    var output: Output = .table
    var connection: ConnectionOptions = ConnectionOptions()

    init() {
        // The controller may have to fetch a large backup first.
        connection.requestTimeout = .seconds(900)
    }

    static let name: String = "restore keys"
    static let summary: String = "Restore some keys or Kubernetes objects into a running cluster"
    static let discussion: String = """
        The command reads the keys from the backups and the change log. It shows what it will create, change and leave,
        and asks. It only creates missing keys unless you add --overwrite, and it deletes none. A key that changes after
        the plan was shown is not written. If the command is interrupted, run it again.

        Select keys by PREFIX or --key, and Kubernetes objects by --kubernetes-namespace, --kind and --name. A key must
        match each of these three that you give. A missing Namespace or CustomResourceDefinition of such objects is
        restored too. --cascade adds all that Kubernetes deletes together with the selected objects. Running API servers
        and watchers see the objects, but admission checks do not run. The command then watches the objects for some
        seconds, and fails if Kubernetes deletes them again.

        The command leaves keys with a lease, Events, objects that were or are being deleted, and Services whose IP
        address or node port is taken. It also leaves volumes that Kubernetes would erase, and objects in a version that
        their definition has dropped. Encrypted objects are written as they were stored.

        --from-file reads the keys on this machine instead: from the database and the write-ahead log of a stopped
        member, or from a snapshot. Use it for the directory member.before-TIME that a repair has set aside.
        --after-revision selects the keys whose last write there is after a revision; other selections narrow that.
        The plan names the keys that were deleted after that revision and exist in the cluster. One restore from a
        file takes at most 2Mi, of which each key takes 64 bytes besides its name and value. It has no --cascade, and
        also needs the right "update" on etcdclusters/values.

        Each restore prints an ID for --undo. The former values are kept for 30 days beside the backups, and are
        encrypted like them. An undo leaves keys that have changed since the restore, unless you add --overwrite.

        -o yaml writes nothing and prints manifests for "kubectl apply". It leaves out and names each object that it
        cannot decode completely, and Secrets unless you add --reveal.

        The command needs the rights "create" on etcdclusters/restore and "get" on etcdclusters/keys, which only the
        role admin has. -o yaml needs "get" on etcdclusters/keys and etcdclusters/values, and "reveal" for Secrets.
        One restore takes at most 128Mi, and -o yaml 24Mi, of which each key takes 200 bytes besides its name and value.
        After the first 65,000 keys, each takes 700 bytes, so one restore has at most about 230,000 keys.
        The exit code is 3 if a conflict or a problem left out a selected key.
        """
    static let operands: [Operand<RestoreKeysCommand>] = [
        Operand("CLUSTER", \.cluster, completing: .records(EtcdCluster.kind), "Name of the EtcdCluster"),
        Operand("PREFIX", \.prefixes, "Beginning of the keys, such as /app/config/; \\xNN stands for a byte"),
    ]
    private static let own: [CommandOption<RestoreKeysCommand>] = [
        CommandOption("key", \.keys, placeholder: "KEY", "Whole key; write a comma in it as \\x2c"),
        CommandOption(
            "kubernetes-namespace", \.request.kubernetes.namespaces, placeholder: "NAME",
            "Kubernetes namespace, with its Namespace object"),
        CommandOption(
            "kind", \.request.kubernetes.kinds, placeholder: "KIND",
            "Kind of the objects, such as Deployment, cm or widgets.example.com"),
        CommandOption("name", \.request.kubernetes.names, placeholder: "NAME", "Name of the objects"),
        CommandOption(
            "kubernetes-prefix", \.request.kubernetes.prefix, placeholder: "PREFIX",
            "The --etcd-prefix of the API server, if it is not /registry"),
        CommandOption(
            "cascade", \.request.cascades,
            "Also select the dependents of the objects, and the objects of a Namespace or CustomResourceDefinition"),
        CommandOption("overwrite", \.request.overwrites, "Also change keys that have another value now"),
        CommandOption(
            "leases", \.request.leases,
            "For keys that had a lease: skip them, keep the lease if it still exists, or drop the lease"),
        CommandOption(
            "allow-old-encryption", \.request.allowsOldEncryption,
            "Also write objects whose encryption key no present object of their kind uses"),
        CommandOption("undo", \.request.undo, placeholder: "ID", "Undo the restore with this ID, or the \"latest\""),
        CommandOption("dry-run", \.isDryRun, "Show the plan, but change nothing"),
        CommandOption("yes", short: "y", \.isApproved, "Do not ask"),
        CommandOption("output", short: "o", \.output, "Output format; yaml prints manifests and changes nothing"),
        CommandOption("reveal", \.reveals, "Print Secrets too, with -o yaml"),
    ]
    static let options: [CommandOption<RestoreKeysCommand>] =
        PastOptions.options.map { $0.within(\.past) } + KeyFileOptions.options.map { $0.within(\.file) } + own
        + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples: [CommandExample] = [
        CommandExample(
            "lodestone restore keys prod --at-time 2026-11-21T14:00:00Z --kubernetes-namespace shop",
            "Restore a deleted namespace with its objects."),
        CommandExample(
            "lodestone restore keys prod --at-time 10m --kind crd --name databases.example.com --cascade",
            "Restore everything that the deletion of a CustomResourceDefinition removed."),
        CommandExample(
            "lodestone restore keys orders /app/config/ --at-time 10m --overwrite",
            "Set the keys below a prefix back by ten minutes."),
        CommandExample(
            "lodestone restore keys prod --at-time 1h --kubernetes-namespace shop --kind deploy --name web -o yaml",
            "Print a Deployment of an hour ago."),
        CommandExample(
            "lodestone restore keys prod --from-file /var/lib/etcd/member.before-20270104084327 "
                + "--after-revision 1234 --overwrite",
            "Restore the writes that only a disk has, after a repair has set it aside."),
        CommandExample("lodestone restore keys orders --undo latest", "Undo the last restore."),
    ]
    static let exitCodes: [ExitCode] = [.findings, .unreachable]

    func complaint() -> String? {
        if let complaint = past.complaint ?? file.complaint { return complaint }
        if reveals, output != .yaml { return "\"--reveal\" needs \"-o yaml\"" }
        let selects = !prefixes.isEmpty || !keys.isEmpty || request.kubernetes.isGiven || file.afterRevision != nil
        if file.path != nil {
            if past.point != nil || request.undo != nil {
                return
                    "\"--from-file\" cannot be used with \"--at-time\", \"--at-revision\", \"--from-backup\" or \"--undo\""
            }
            if request.cascades {
                return "\"--cascade\" cannot be used with \"--from-file\"; select the dependents too"
            }
        }
        if request.undo != nil {
            let isAlone = !selects && !request.cascades && past.point == nil && output != .yaml
            return isAlone ? nil : "\"--undo\" takes no point in time, no selection of keys and no \"-o yaml\""
        }
        if past.point == nil, file.path == nil {
            return "name the state with \"--at-time\", \"--at-revision\", \"--from-backup\" or \"--from-file\""
        }
        if output == .yaml, isApproved || request.overwrites {
            return "\"-o yaml\" only prints manifests; remove \"--yes\" and \"--overwrite\", or use \"-o json\""
        }
        let after: String = file.path == nil ? "" : "\"--after-revision\", "
        return selects
            ? nil : "select keys with \(after)PREFIX, \"--key\", \"--kubernetes-namespace\", \"--kind\" or \"--name\""
    }

    func run(in session: Session) async throws -> ExitCode {
        // If only the beginning of the plan is read, the keys are restored nevertheless.
        let session = session.forSeveralChanges
        let connection = try await connection.connect(in: session)
        let query = RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: cluster)
        var request = request
        (request.prefixes, request.keys) = (prefixes.map(EtcdKey.init(argument:)), keys.map(EtcdKey.init(argument:)))
        if let point = past.point {
            (request.time, request.revision) = (point.time, point.revision)
            (request.backup, request.incarnation) = (point.backup, point.incarnation)
        }
        let read: (keys: FileKeys, notes: [String])? = try await file.keys(for: request, in: session)
        request.file = read?.keys
        let notes: [String] = read?.notes ?? []
        let text = KeyRestoreText(session.console.paint, isComplete: output == .wide, file: file.path)
        if output == .yaml {
            for note in notes { try session.console.note(note) }
            return try await printManifests(request, query, connection, text, in: session)
        }
        var plan = try await connection.client.restore(request, in: query)
        plan.notes += notes
        let writes = plan.writeCount
        let isFinal = isDryRun || writes == 0 || !plan.obstacle.isEmpty
        if output != .json {
            try session.console.print(lines: text.lines(of: plan))
        } else if isFinal {
            try session.console.write(KeyRestoreText.json(of: plan))
        } else if !isApproved {
            for line in text.lines(of: plan) { try session.console.note(line) }
        }
        try session.warn(ofState: plan.source?.warnings ?? [])
        guard plan.obstacle.isEmpty else { throw CommandFailure("nothing was changed: \(plan.obstacle)") }
        guard !isFinal else {
            try session.console.note(writes == 0 ? "there is nothing to write" : "nothing was changed (dry run)")
            return Self.code(of: plan)
        }
        let question = "Write \(writes.counted("key")) of etcdcluster/\(cluster)?"
        guard try isApproved || session.console.ask(question, to: "restore") else {
            try session.console.note("nothing was changed")
            return .failure
        }
        request.confirm = plan.token
        return try await carryOut(request, query, connection, text, notes: notes, in: session)
    }

    private func carryOut(
        _ request: KeyRestoreRequest, _ query: RecordQuery, _ connection: Connection, _ text: KeyRestoreText,
        notes: [String], in session: Session
    ) async throws -> ExitCode {
        var result: KeyRestoreReport
        do {
            result = try await connection.client.restore(request, in: query)
        } catch  where (error as? APIError)?.status == nil {
            try session.console.note(
                "some keys may have been written; run the command again to write the rest, or see "
                    + connection.command("restore keys \(cluster) --undo latest --dry-run"))
            throw error
        }
        result.notes += notes
        if output == .json {
            try session.console.write(KeyRestoreText.json(of: result))
        } else {
            try session.console.print(lines: text.unwritten(in: result))
            try session.console.print("etcdcluster/\(cluster): \(result.outcome)")
        }
        if !result.undo.isEmpty {
            try session.console.note(
                "to undo it, run \(connection.command("restore keys \(cluster) --undo \(result.undo)"))")
        }
        guard result.failure.isEmpty else {
            let isPartial = result.entries.contains { $0.outcome == .notWritten || $0.outcome == .unknown }
            let advice = isPartial ? "not all keys were written; run the command again to write the rest: " : ""
            throw CommandFailure(advice + result.failure)
        }
        return Self.code(of: result)
    }

    private func printManifests(
        _ request: KeyRestoreRequest, _ query: RecordQuery, _ connection: Connection, _ text: KeyRestoreText,
        in session: Session
    ) async throws -> ExitCode {
        let (objects, rest) = try await connection.client.manifests(request, in: query, isRevealed: reveals)
        try session.console.write(objects.map(OutputFormat.yaml.text(of:)).joined(separator: "---\n"))
        try session.warn(ofState: rest.source?.warnings ?? [])
        for line in text.omissions(in: rest, printed: objects.count) { try session.console.note(line) }
        return Self.code(of: rest)
    }

    private static func code(of report: KeyRestoreReport) -> ExitCode { report.hasProblem ? .findings : .success }
}

extension LeaseChoice: OptionValue {}
