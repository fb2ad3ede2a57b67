/// `lodestone status`: `lodestone report` by the name that people try first.
struct StatusCommand: Command {
    var report: ReportCommand = ReportCommand()

    static let name: String = "status"
    static let summary: String = "Show the status of the fleet or of some clusters; the same as report"
    static let discussion: String = ReportCommand.discussion
    static let operands: [Operand<StatusCommand>] = ReportCommand.operands.map { $0.within(\.report) }
    static let options: [CommandOption<StatusCommand>] = ReportCommand.options.map { $0.within(\.report) }
    static let examples: [CommandExample] = [
        CommandExample("lodestone status", "Show the whole fleet."),
        CommandExample("lodestone status orders", "Show one cluster."),
    ]
    static let exitCodes: [ExitCode] = ReportCommand.exitCodes

    func complaint() -> String? { report.complaint() }

    var endsWithVerdict: Bool { report.endsWithVerdict }

    func run(in session: Session) async throws -> ExitCode { try await report.run(in: session) }
}
