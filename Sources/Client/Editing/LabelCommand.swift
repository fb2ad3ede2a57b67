/// `lodestone label`: sets or removes labels of records.
struct LabelCommand: Command {
    var change: MetadataChange = MetadataChange()

    static let name: String = "label"
    static let summary: String = "Set or remove labels of records"
    static let discussion: String = """
        Labels select records for reports, rollouts and -l. "lodestone apply" keeps labels that its manifest lacks.
        """
    static let operands: [Operand<LabelCommand>] = [MetadataChange.operand.within(\.change)]
    static let options: [CommandOption<LabelCommand>] = MetadataChange.options.map { $0.within(\.change) }
    static let examples: [CommandExample] = [
        CommandExample("lodestone label ec/orders team=shop env=test", "Give a cluster two labels."),
        CommandExample("lodestone label ec/orders env-", "Remove a label."),
        CommandExample(
            "lodestone label clusters -l team=shop env=prod --overwrite", "Change a label of many clusters."),
    ]
    static let exitCodes: [ExitCode] = [.unreachable]

    func complaint() -> String? { change.complaint }

    func run(in session: Session) async throws -> ExitCode {
        try await change.make(to: .labels, command: Self.name, in: session)
    }
}
