import Manifests
import Model

/// `lodestone apply`: creates or updates records from manifests.
struct ApplyCommand: Command {
    /// Where manifests are checked without a change.
    enum DryRun: String, OptionValue, CaseIterable {
        /// Nowhere: the records are changed.
        case none
        /// In this process; no controller is needed.
        case client
        /// On the controller, which returns the plan.
        case server
    }

    var plan: ApplyOptions = ApplyOptions()
    var dryRun = DryRun.none
    var connection = ConnectionOptions()

    static let name = "apply"
    static let summary = "Create or update records from manifests"
    static let discussion = """
        Manifests are YAML or JSON files with one or more documents. The controller checks all of them together, so
        records may refer to each other in any order. If one has a mistake, nothing is changed, and the command lists all
        mistakes. If the command is interrupted, run it again to complete it.

        An existing record gets the complete spec of its manifest, so a field that was removed from the manifest gets its
        default again. Fields that protect a cluster, such as tls and backup, keep their values instead; the command
        names those that are more than a default, and the values that would lower them. Labels and annotations that have
        left the manifest are removed, and those of others are kept. Manifests of Kstone, etcd-operator and etcd-druid
        are converted as by "lodestone convert", and their namespaces are created.

        With --server-side the controller merges the manifest into the record and records an owner for each field. It
        removes fields that an earlier manifest set and this one does not, and keeps all others. A field with another
        owner is a conflict; --force-conflicts takes it over.

        With --prune the command also deletes the records, of any kind, that an earlier apply created with the labels of
        --selector and that the manifests no longer contain. Every manifest must have these labels. A protected record
        among them is a mistake. --dry-run shows the same plan as "lodestone diff".
        """
    static let options: [CommandOption<ApplyCommand>] =
        ApplyOptions.options.map { $0.within(\.plan) } + [
            CommandOption(
                "dry-run", \.dryRun, implied: .server,
                "Show the plan and change nothing; \"client\" only checks the files, and needs no controller")
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample("lodestone apply -f manifests/quickstart/", "Apply all manifests of a directory."),
        CommandExample("lodestone apply -f orders.yaml --dry-run", "Show what would change."),
        CommandExample(
            "lodestone apply -f shop/ --prune -l app=shop --dry-run", "Show which records would be deleted."),
        CommandExample(
            "lodestone get ec orders -o yaml | lodestone apply -f -", "Apply a manifest from standard input."),
    ]
    static let exitCodes = [ExitCode.unreachable]

    func complaint() -> String? {
        if let complaint = plan.complaint() { return complaint }
        return plan.isPruning && dryRun == .client ? "\"--prune\" needs the controller; use --dry-run=server" : nil
    }

    func run(in session: Session) async throws -> ExitCode {
        let session: Session = session.forSeveralChanges
        if dryRun == .client { return try check(in: session) }
        let application: FolderApplication = FolderApplication(
            options: plan, connectionOptions: connection, isDryRun: dryRun == .server,
            wantsRecords: session.result != nil)
        let text: PlanText = try await application.perform(in: session)
        if let result = session.result { for record in text.results { result.add(record) } }
        if dryRun == .server {
            try text.showPlan(withUnchanged: true, in: session)
        } else {
            try text.showDone(in: session)
        }
        return .success
    }

    private func check(in session: Session) throws -> ExitCode {
        let sources: [ManifestSource] = try ManifestFiles.read(plan.files, recursive: plan.isRecursive, in: session)
        let manifests: [Manifest] = try Self.records(
            in: sources, connection, connection.namespace ?? "default", session)
        for manifest in Self.ordered(manifests) {
            try session.console.print("\(manifest.document.reference) is valid (dry run)")
            session.result?.add(manifest.document)
        }
        return .success
    }

    /// Reads the records of manifests.
    ///
    /// - Throws: `ManifestError` with all problems, `CommandFailure` if there are no records.
    static func records(
        in sources: [ManifestSource], _ options: ConnectionOptions, _ namespace: String, _ session: Session
    ) throws -> [Manifest] {
        let manifests: [Manifest] = try options.manifests(in: sources, namespace: namespace, session)
        try require(manifests, in: sources)
        return manifests
    }

    /// Refuses files without a record: the file is probably wrong, or the pipe is empty.
    static func require(_ manifests: [Manifest], in sources: [ManifestSource]) throws {
        guard manifests.isEmpty else { return }
        throw CommandFailure("nothing to apply: \(sources.map(\.file).joined(separator: ", ")) contains no record")
    }

    /// Sorts manifests by kind, so that records come after those they refer to.
    static func ordered(_ manifests: [Manifest]) -> [Manifest] {
        let groups: [Kind: [Manifest]] = Dictionary(grouping: manifests, by: \.kind.kind)
        return RegisteredKind.all.flatMap { groups[$0.kind] ?? [] }
    }
}
