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
        /// On the controller, which returns the records as they would be stored.
        case server
    }

    var files: [String] = []
    var isRecursive = false
    var dryRun = DryRun.none
    var isServerSide = false
    var isForced = false
    var manager = "lodestone"
    var isPruning = false
    var selector: String?
    var connection = ConnectionOptions()

    static let name = "apply"
    static let summary = "Create or update records from manifests"
    static let discussion = """
        Manifests are YAML or JSON files with one or more documents. The command checks all of them first: if one has a
        mistake, nothing is changed. An existing record gets the complete spec of its manifest, so a field that was
        removed from the manifest gets its default again. Fields that protect a cluster, such as tls and backup, keep
        their values instead; the command names them, and the values that would lower them. Labels and annotations that
        the manifest does not contain are kept. Namespaces and Secrets are applied first. Manifests of Kstone,
        etcd-operator and etcd-druid are converted as by "lodestone convert", and their namespaces are created.

        With --server-side the controller merges the manifest into the record and records an owner for each field. It
        removes fields that an earlier manifest set and this one does not, and keeps all others. A field with another
        owner is a conflict; --force-conflicts takes it over.

        With --prune the command also deletes records that an earlier apply created and that the manifests no longer
        contain. It deletes only records with the labels of --selector, and only of the kinds and in the namespaces of
        the manifests. Every manifest must have these labels. Protected records are kept and reported. Use --dry-run to
        see what would be deleted.
        """
    static let options: [CommandOption<ApplyCommand>] =
        [
            CommandOption(
                "filename", short: "f", \.files, placeholder: "FILE",
                "File or directory with manifests, or - for standard input"),
            CommandOption("recursive", short: "R", \.isRecursive, "Read subdirectories too"),
            CommandOption(
                "dry-run", \.dryRun, implied: .server,
                "Check the manifests and change nothing; \"client\" needs no controller"),
            CommandOption(
                "server-side", \.isServerSide,
                "Let the controller merge the manifests and record the owner of each field"),
            CommandOption(
                "force-conflicts", \.isForced, "With --server-side: take over fields that have another owner"),
            CommandOption(
                "prune", \.isPruning,
                "Delete records of earlier applies that the manifests no longer contain; needs --selector"),
            CommandOption(
                "selector", short: "l", \.selector, placeholder: "LABELS",
                "With --prune: labels that all these records have, such as app=shop"),
            CommandOption(
                "field-manager", \.manager, placeholder: "NAME", "With --server-side: owner of the applied fields"),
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
        if files.isEmpty { return "name the manifests with -f: a file, a directory, or - for standard input" }
        if isForced, !isServerSide { return "\"--force-conflicts\" needs \"--server-side\"" }
        if manager.isEmpty || manager.utf8.count > 128 { return "\"--field-manager\" must be 1 to 128 bytes long" }
        if isPruning != (selector != nil) { return "\"--prune\" and \"--selector\" must be used together" }
        if let selector, Pruning(selector: selector, manager: manager) == nil {
            return "\"--selector\" must be labels with values, such as app=shop or app=shop,tier=data"
        }
        if isPruning, dryRun == .client { return "\"--prune\" needs the controller; use --dry-run=server" }
        return nil
    }

    func run(in session: Session) async throws -> ExitCode {
        let session = session.forSeveralChanges
        let sources = try ManifestFiles.read(files, recursive: isRecursive, in: session)
        if dryRun == .client { return try check(sources, in: session) }
        let connection = try await connection.connect(in: session)
        let manifests = try await Self.records(in: sources, self.connection, for: connection, session)
        let pruning = selector.flatMap { Pruning(selector: $0, manager: isServerSide ? manager : "lodestone") }
        var problems = pruning?.problems(manifests) ?? []
        guard problems.isEmpty else { throw ManifestError(problems) }
        var rehearsal = Rehearsal(connection.client)
        let suffix = dryRun == .server ? " (dry run)" : ""
        for created in try await Self.createNamespaces(of: manifests, connection.client, dryRun: dryRun == .server) {
            if dryRun == .server { rehearsal.add(created, .created) }
            try session.console.print("\(created.reference) created\(suffix)")
        }
        func show(_ applied: BulkApply.Applied) throws {
            try session.console.print("\(applied.record.reference) \(applied.outcome.rawValue)\(suffix)")
        }
        // A dry run, and the printed records, depend on the order.
        let isBulk: Bool = manifests.count > BulkApply.threshold && dryRun == .none && session.result == nil
        let kept: KeptFields = KeptFields()
        var bulk: BulkApply = BulkApply { [client = connection.client] in try await apply($0, client, kept, isNew: $1) }
        for batch in BulkApply.batches(of: Self.ordered(manifests)) {
            let results: [BulkApply.Applied?] = isBulk ? await bulk.perform(batch) : batch.map { _ in nil }
            for case let applied? in results { try show(applied) }
            for (manifest, result) in zip(batch, results) where result == nil {
                do {
                    let applied = try await apply(manifest, await rehearsal.next(for: manifest), kept)
                    session.result?.track(applied.record)
                    if dryRun == .server { rehearsal.add(applied.record, applied.outcome) }
                    try show(applied)
                } catch APIError.refused(let status) where status.code != 401 {
                    problems += manifest.problems(status)
                } catch let error as ManifestError {
                    problems += error.problems
                }
            }
        }
        try kept.show(in: session)
        // A record that was not applied may replace one that pruning would delete.
        guard problems.isEmpty else { throw ManifestError(problems) }
        try await pruning?.perform(
            manifests, connection.client, isDryRun: dryRun == .server, session.console)
        return .success
    }

    /// Creates the missing namespaces of converted records, which another installation has created for them.
    static func createNamespaces(of manifests: [Manifest], _ client: APIClient, dryRun: Bool) async throws -> [Value] {
        var created: [Value] = []
        let listed = manifests.filter { $0.kind.kind == Namespace.kind }.map(\.name)
        for name in Set(manifests.filter(\.isConverted).map(\.namespace)).subtracting(listed).sorted() {
            var namespace = Namespace()
            namespace.metadata.name = name
            do {
                let query = RecordQuery(Namespace.kind, namespace: nil)
                created.append(try await client.create(namespace.document, query, dryRun: dryRun))
            } catch APIError.refused {
                // It exists, or the user may not create it; in that case the records say that it is missing.
                continue
            }
        }
        return created
    }

    /// Applies a manifest, and waits for up to 10 seconds while the controller limits the requests of the user.
    private func apply(_ manifest: Manifest, _ client: APIClient, _ kept: KeptFields, isNew: Bool = false) async throws
        -> BulkApply.Applied
    {
        for _ in 0..<20 {
            do {
                return try await applyOnce(manifest, client, kept, isNew: isNew)
            } catch APIError.refused(let status) where status.code == 429 {
                try await Task.sleep(for: .milliseconds(500))
            }
        }
        return try await applyOnce(manifest, client, kept, isNew: isNew)
    }

    private func applyOnce(_ manifest: Manifest, _ client: APIClient, _ kept: KeptFields, isNew: Bool) async throws
        -> BulkApply.Applied
    {
        guard isServerSide else {
            return try await ManifestApplication(manifest: manifest, client: client, kept: kept).perform(
                dryRun: dryRun == .server, isNew: isNew)
        }
        return try await ServerSideApplication(
            manifest: manifest, client: client, manager: manager, isForced: isForced, kept: kept
        ).perform(dryRun: dryRun == .server)
    }

    private func check(_ sources: [ManifestSource], in session: Session) throws -> ExitCode {
        let manifests = try Self.records(in: sources, connection, connection.namespace ?? "default", session)
        for manifest in Self.ordered(manifests) {
            try session.console.print("\(manifest.document.reference) is valid (dry run)")
            session.result?.add(manifest.document)
        }
        return .success
    }

    /// Reads the records of manifests for a controller, whose pools and clusters decide where converted clusters run.
    ///
    /// - Throws: `APIError`, and the errors of reading without a controller.
    static func records(
        in sources: [ManifestSource], _ options: ConnectionOptions, for connection: Connection, _ session: Session
    ) async throws -> [Manifest] {
        var pools = PoolChoice()
        let type = Array("kstone-etcd-operator".utf8)
        if sources.contains(where: { $0.bytes.firstRange(of: type) != nil }) {
            pools.pools = try await connection.client.visible(in: nil)
            for manifest in try ManifestReader.read(sources, namespace: connection.namespace)
            where manifest.isConverted && manifest.document[path: "spec", "provider"] == "Local" {
                let query = RecordQuery(EtcdCluster.kind, namespace: manifest.namespace, name: manifest.name)
                if let found = try await connection.client.find(query) {
                    pools.existing.append(try EtcdCluster(answer: found))
                }
            }
        }
        return try records(in: sources, options, connection.namespace, session, pools: pools)
    }

    /// Reads the records of manifests.
    ///
    /// - Throws: `ManifestError` with all problems, `CommandFailure` if there are no records: the file is probably
    ///   wrong, or the pipe is empty.
    static func records(
        in sources: [ManifestSource], _ options: ConnectionOptions, _ namespace: String, _ session: Session,
        pools: PoolChoice = PoolChoice()
    ) throws -> [Manifest] {
        let manifests = try options.manifests(in: sources, namespace: namespace, session, pools: pools)
        guard !manifests.isEmpty else {
            throw CommandFailure("nothing to apply: \(sources.map(\.file).joined(separator: ", ")) contains no record")
        }
        return manifests
    }

    /// Sorts manifests by kind, so that records come after those they refer to.
    static func ordered(_ manifests: [Manifest]) -> [Manifest] {
        RegisteredKind.all.flatMap { registered in manifests.filter { $0.kind.kind == registered.kind } }
    }
}

struct ManifestApplication {
    enum Outcome: String {
        /// The record did not exist before.
        case created
        /// The record was changed.
        case configured
        /// The record already matched the manifest.
        case unchanged

        /// Compares an existing record with the answer of the server.
        ///
        /// The server decides: documents that differ here may be the same record after its defaults and normalisation.
        /// A dry run keeps the resource version, so it shows a change only in the fields.
        init(from current: Value, to result: Value, dryRun: Bool) {
            let version = { (record: Value) in record[path: "metadata", "resourceVersion"] }
            let isSame =
                dryRun
                ? EditedRecord.editable(result) == EditedRecord.editable(current) : version(result) == version(current)
            self = isSame ? .unchanged : .configured
        }
    }

    let manifest: Manifest
    let client: APIClient
    let kept: KeptFields

    private var query: RecordQuery {
        RecordQuery(manifest.kind.kind, namespace: manifest.namespace, name: manifest.name)
    }

    /// Creates or updates the record.
    ///
    /// If another client changes the record at the same time, the update is retried with the new state. With `isNew`,
    /// the first attempt creates the record without looking for it.
    func perform(dryRun: Bool, isNew: Bool = false) async throws -> (outcome: Outcome, record: Value) {
        // While the controller changes members, it stores a new status many times a second.
        let attempts = 20
        for attempt in 1...attempts {
            do {
                return try await performOnce(dryRun: dryRun, isNew: isNew && attempt == 1)
            } catch let error as APIError where (error.isConflict || error.isAlreadyExists) && attempt < attempts {
                continue
            }
        }
        preconditionFailure("the last attempt returns or throws")
    }

    private func performOnce(dryRun: Bool, isNew: Bool) async throws -> (outcome: Outcome, record: Value) {
        guard !isNew, !manifest.name.isEmpty, let current = try await client.find(query) else {
            return (.created, try await client.create(manifest.document, query, dryRun: dryRun))
        }
        guard current[path: "metadata", "deletionTimestamp"] == nil else {
            let metadata = ObjectMeta(name: manifest.name, namespace: manifest.namespace)
            throw ManifestError([
                manifest.problem(
                    at: FieldPath(),
                    "is being deleted; run \(metadata.command("wait \(current.reference) --for delete")) and apply it "
                        + "again")
            ])
        }
        // The command resolves the manifest itself, so that an unchanged record needs no write.
        let resolved: ResolvedRecord = manifest.kind.resolved(manifest.document, replacing: current)
        // The controller reports what is invalid only together with the stored values.
        let whole: Value = (try? manifest.kind.normalised(resolved.document)) ?? resolved.document
        var desired = Self.merge(whole, into: current)
        if manifest.kind.kind == EtcdRollout.kind {
            // A pipeline that applies the manifest again must not undo what an operator has decided with a command.
            for field in ["approved", "skip", "acceptedStop", "paused", "aborted", "revert"]
            where manifest.document[path: "spec", field] == nil {
                desired["spec"]?[field] = current[path: "spec", field]
            }
        }
        let result: Value = desired == current ? current : try await client.replace(desired, query, dryRun: dryRun)
        kept.add(resolved.kept, of: manifest)
        return (Outcome(from: current, to: result, dryRun: dryRun), result)
    }

    /// Returns the current record with the content of the manifest: labels and annotations are added, all other parts
    /// except the status are replaced.
    static func merge(_ manifest: Value, into current: Value) -> Value {
        var result = current
        for (key, value) in manifest.members ?? [:] where !["metadata", "status"].contains(key) {
            result[key] = value
        }
        for key in current.members?.keys ?? [] where !["metadata", "status"].contains(key) {
            if manifest[key] == nil { result[key] = nil }
        }
        for part in ["labels", "annotations"] {
            guard let wanted = manifest[path: "metadata", part], !wanted.isVacant else { continue }
            let present = current[path: "metadata", part] ?? [:]
            result["metadata"]?[part] = present.merging(patch: wanted)
        }
        return result
    }
}
