import Model

/// A change of the labels or annotations of records, with the arguments of `kubectl label`.
struct MetadataChange: Sendable {
    /// The part of the metadata, by its field.
    enum Part: String {
        case labels
        case annotations
    }

    /// The records, then `KEY=VALUE` to set and `KEY-` to remove.
    var words: [String] = []
    var selector: String?
    var overwrites: Bool = false
    var isDryRun: Bool = false
    var connection: ConnectionOptions = ConnectionOptions()

    static let operand: Operand<MetadataChange> = Operand(
        "KIND[/NAME] [NAME] KEY=VALUE", \.words, required: true, completing: .targets,
        "Records, such as \"ec/orders\", then KEY=VALUE to set a key or KEY- to remove it")

    static let options: [CommandOption<MetadataChange>] =
        [
            CommandOption(
                "selector", short: "l", \.selector, placeholder: "LABELS",
                "Change all records of the kind that have these labels, such as team=a"),
            CommandOption("overwrite", \.overwrites, "Replace a value that a key has already"),
            CommandOption("dry-run", \.isDryRun, "Let the controller check the change; nothing is stored"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }

    /// No name contains "=" or ends with "-".
    private var targets: [String] { Array(words.prefix { !$0.contains("=") && !$0.hasSuffix("-") }) }

    /// The keys with their new values; null removes a key.
    private var changes: [(key: String, value: Value)] {
        words.dropFirst(targets.count).map { (word: String) -> (key: String, value: Value) in
            guard let sign = word.firstIndex(of: "=") else {
                return (word.hasSuffix("-") ? String(word.dropLast()) : "", .null)
            }
            return (String(word[..<sign]), .string(String(word[sign...].dropFirst())))
        }
    }

    var complaint: String? {
        guard !targets.isEmpty else { return "name the records first, such as ec/orders" }
        let keys: [String] = changes.map { $0.key }
        guard !keys.isEmpty, !keys.contains("") else { return "after the records, give only KEY=VALUE or KEY-" }
        return Set(keys).count == keys.count ? nil : "a key is given twice"
    }

    /// Changes the records; a record that refuses the change does not hold up the others.
    func make(to part: Part, command: String, in session: Session) async throws -> ExitCode {
        let session = session.forSeveralChanges
        let named = try await RecordTargets.read(targets, command: command, asking: connection, in: session)
        try named.requireNames(or: selector, command: command)
        let connection = try await connection.connect(in: session)
        var failures: [String] = []
        for query in try await named.queries(selectedBy: selector, connection, session) {
            do {
                let verb: String = try await change(part, query, connection.client, as: "lodestone-\(command)", session)
                try session.console.print(
                    "\(query.kind.singular)/\(query.name ?? "") \(verb)\(isDryRun ? " (dry run)" : "")")
            } catch APIError.refused(let status) where status.code != 401 {
                failures.append("\(APIError.refused(status))")
            } catch let failure as CommandFailure where failure.code == .failure {
                failures.append(failure.description)
            }
        }
        guard failures.isEmpty else { throw CommandFailure(failures.joined(separator: "\n")) }
        return .success
    }

    /// Changes one record, and returns the word for the result.
    ///
    /// The manager is not that of `lodestone apply`, whose `--prune` deletes the records with labels that it has set.
    private func change(
        _ part: Part, _ query: RecordQuery, _ client: APIClient, as manager: String, _ session: Session
    ) async throws -> String {
        let record: Value = try await client.get(query)
        var patch = Value.Members()
        for (key, value) in changes {
            let present: Value = record["metadata"]?[part.rawValue]?[key] ?? Value.null
            guard present != value else { continue }
            guard overwrites || present == .null || value == .null else {
                throw CommandFailure(
                    "\(record.reference): metadata.\(part.rawValue): \(key) has another value; add --overwrite to "
                        + "replace it")
            }
            patch.append(key, value)
        }
        guard !patch.isEmpty else {
            session.result?.track(record)
            return "unchanged"
        }
        let metadata: Value.Members = [part.rawValue: .object(patch)]
        _ = try await client.patch(["metadata": .object(metadata)], query, as: manager, dryRun: isDryRun)
        return part == .labels ? "labeled" : "annotated"
    }
}
