/// `lodestone annotate`: sets or removes annotations of records.
struct AnnotateCommand: Command {
    var change: MetadataChange = MetadataChange()

    static let name: String = "annotate"
    static let summary: String = "Set or remove annotations of records"
    static let discussion: String = "Annotations that begin with lodestone.dev/ are requests to the controller."
    static let operands: [Operand<AnnotateCommand>] = [MetadataChange.operand.within(\.change)]
    static let options: [CommandOption<AnnotateCommand>] = MetadataChange.options.map { $0.within(\.change) }
    static let examples: [CommandExample] = [
        CommandExample("lodestone annotate ec/orders owner=shop-team", "Add a note to a cluster."),
        CommandExample("lodestone annotate ec/orders owner-", "Remove the note."),
    ]
    static let exitCodes: [ExitCode] = [.unreachable]

    func complaint() -> String? { change.complaint }

    func run(in session: Session) async throws -> ExitCode {
        try await change.make(to: .annotations, command: Self.name, in: session)
    }
}
