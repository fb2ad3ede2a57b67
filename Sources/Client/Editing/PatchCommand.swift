import Model

/// `lodestone patch`: changes some fields of records.
struct PatchCommand: Command {
    var targets: [String] = []
    var patch: String?
    var isDryRun: Bool = false
    var connection: ConnectionOptions = ConnectionOptions()

    static let name: String = "patch"
    static let summary: String = "Change some fields of records"
    static let discussion: String = """
        The patch is a JSON merge patch (RFC 7396), as for "kubectl patch --type merge". Its fields replace those of the
        record, null removes a field, and a list replaces the whole list. Make the same change in your manifest, or the
        next "lodestone apply" may undo it.
        """
    static let operands: [Operand<PatchCommand>] = [
        Operand(
            "KIND[/NAME] [NAME]", \.targets, required: true, completing: .targets,
            "Records to change: \"ec orders\" or \"ec/orders\"")
    ]
    static let options: [CommandOption<PatchCommand>] =
        [
            CommandOption("patch", short: "p", \.patch, placeholder: "JSON", "Fields to change, as a JSON object"),
            CommandOption("dry-run", \.isDryRun, "Let the controller check the change; nothing is stored"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples: [CommandExample] = [
        CommandExample(
            #"lodestone patch ec orders -p '{"spec":{"storage":{"quota":"4Gi"}}}'"#, "Raise the quota of a cluster.")
    ]
    static let exitCodes: [ExitCode] = [.unreachable]

    private var document: Value? { patch.flatMap { try? Value(json: $0) }.flatMap { $0.members == nil ? .none : $0 } }

    func complaint() -> String? {
        guard document == nil else { return nil }
        return
            "\(patch == nil ? "--patch is missing" : "--patch is not a JSON object"); write it in single quotes, like "
            + #"-p '{"spec":{"size":5}}'"#
    }

    func run(in session: Session) async throws -> ExitCode {
        let named = try await RecordTargets.read(targets, command: Self.name, asking: self.connection, in: session)
        guard named.areNamed, let document else {
            throw UsageError("give the names of the records, such as ec/orders", command: Self.name)
        }
        let connection = try await connection.connect(in: session)
        for target in named.targets {
            let query = RecordQuery(target.kind.kind, namespace: connection.namespace, name: target.name)
            let record = try await connection.client.patch(document, query, dryRun: isDryRun)
            try session.console.print("\(record.reference) patched\(isDryRun ? " (dry run)" : "")")
        }
        return .success
    }
}
