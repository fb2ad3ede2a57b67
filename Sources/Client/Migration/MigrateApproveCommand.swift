import Model

/// `lodestone migrate approve`: approves the cut-over of a migration.
struct MigrateApproveCommand: Command {
    var acceptance: RiskAcceptance = RiskAcceptance()
    var change = MigrationChange()

    static let name = "migrate approve"
    static let summary = "Approve the cut-over of a migration"
    static let discussion = """
        The controller freezes the source, copies the last changes, verifies that both clusters have the same data, and
        opens the destination for clients. If a step fails, the source takes writes again and the controller retries the
        cut-over later.

        If the move has a risk, the command names it and exits with 1. The approval stays, and the cut-over begins once
        the risk is gone or you add --accept. --dry-run shows the risks too.

        Gateways of the source let writes wait meanwhile, and then send their clients to the destination. Every instance
        must answer.

        The controller then renews each lease until its holder has had time to arrive, and for as long as a client
        renews it at the source. Keep the controller running until all clients have moved.
        """
    static let operands = [MigrationChange.operand.within(\MigrateApproveCommand.change)]
    static let options: [CommandOption<MigrateApproveCommand>] =
        [RiskAcceptance.option.within(\.acceptance)] + MigrationChange.options.map { $0.within(\.change) }
    static let examples = [
        CommandExample(
            "lodestone migrate approve orders-to-orders2", "Cut over as soon as the destination is ready.")
    ]
    static let exitCodes = [ExitCode.unreachable, .timedOut]

    func complaint() -> String? { acceptance.complaint }

    func run(in session: Session) async throws -> ExitCode {
        try await change.make(until: .moved, in: session) { record in
            acceptance.add(to: &record.spec)
            if record.spec.cutover.mode == .automatic, acceptance.names != nil { return }
            guard record.spec.cutover.mode == .manual else {
                throw CommandFailure(
                    "etcdmigration/\(change.name) needs no approval: its spec.cutover.mode is "
                        + record.spec.cutover.mode.rawValue)
            }
            record.spec.cutover.approved = true
        }
    }
}
