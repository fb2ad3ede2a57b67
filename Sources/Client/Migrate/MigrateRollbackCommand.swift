import Model

/// `lodestone migrate rollback`: returns to the source after the cut-over.
struct MigrateRollbackCommand: Command {
    var isSure = false
    var change = MigrationChange()

    static let name = "migrate rollback"
    static let summary = "Return to the source after the cut-over"
    static let discussion = """
        The source takes writes again, and gateways return to it. Connect all other clients to the source yourself.

        Writes to the destination after the cut-over are not copied back, so the command needs --yes. A rollback is
        possible until spec.rollbackWindow ends.

        No rollback is possible once "lodestone migrate remove" has begun to remove keys.
        """
    static let operands = [MigrationChange.operand.within(\MigrateRollbackCommand.change)]
    static let options: [CommandOption<MigrateRollbackCommand>] =
        [CommandOption("yes", \.isSure, "Confirm the loss of writes to the destination")]
        + MigrationChange.options.map { $0.within(\.change) }
    static let examples = [
        CommandExample("lodestone migrate rollback orders-to-orders2 --yes", "Return to the source.")
    ]
    static let exitCodes = [ExitCode.unreachable, .timedOut]

    func run(in session: Session) async throws -> ExitCode {
        try await change.make(until: .undone, in: session) { record in
            guard record.status.phase == .completed else {
                throw CommandFailure(
                    "etcdmigration/\(change.name) is not completed; use "
                        + "\(record.metadata.command("migrate cancel \(change.name)"))")
            }
            guard isSure else {
                throw CommandFailure(
                    "writes to \(record.spec.destinationRef.name) after revision "
                        + "\(record.status.frozenRevision ?? record.status.applied ?? 0) are missing in "
                        + "\(record.spec.sourceRef.name) and would be lost; use --yes to continue"
                )
            }
            record.spec.goal = .rolledBack
        }
    }
}
