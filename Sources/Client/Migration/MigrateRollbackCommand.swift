import Model

/// `lodestone migrate rollback`: returns to the source after the cut-over.
struct MigrateRollbackCommand: Command {
    var isSure = false
    var losesWrites: Bool = false
    var change = MigrationChange()

    static let name = "migrate rollback"
    static let summary = "Return to the source after the cut-over"
    static let discussion = """
        The controller freezes the destination. Then the source takes writes again, and gateways return to it. Connect all
        other clients to the source yourself. A rollback is possible until spec.rollbackWindow ends.

        The freeze ends when you delete the migration. A destination that can hold other data or requires users is not
        frozen. The report then warns, and it counts the keys that only the destination has.

        With a way back ("lodestone migrate --way-back"), the source has followed the destination. The rollback is then a
        cut-over in the other direction, and keeps all writes, leases, users and revisions. It waits while the way back
        is not in step; --lose-writes ends the way back instead.

        Without a way back, writes to the destination after the cut-over are not copied back, so the command needs --yes.

        No rollback is possible once "lodestone migrate remove" has begun to remove keys.
        """
    static let operands = [MigrationChange.operand.within(\MigrateRollbackCommand.change)]
    static let options: [CommandOption<MigrateRollbackCommand>] =
        [
            CommandOption(
                "yes", short: "y", \.isSure, "Confirm the loss of writes to the destination if there is no way back"),
            CommandOption(
                "lose-writes", \.losesWrites, "Do not wait for the way back, and lose the writes that the source lacks"),
        ] + MigrationChange.options.map { $0.within(\.change) }
    static let examples = [
        CommandExample("lodestone migrate rollback orders-to-orders2", "Return to the source on the way back."),
        CommandExample(
            "lodestone migrate rollback orders-to-orders2 --yes", "Return to the source without a way back."),
    ]
    static let exitCodes = [ExitCode.unreachable, .timedOut]

    func run(in session: Session) async throws -> ExitCode {
        try await change.make(until: .undone, in: session) { record in
            guard record.status.phase == .completed else {
                throw CommandFailure(
                    "etcdmigration/\(change.name) is not completed; use "
                        + "\(record.metadata.command("migrate cancel \(change.name)"))")
            }
            let (stored, wayBack): (EtcdMigration, MigrationWayBack?) = (record, record.status.wayBack)
            record.spec.goal = .rolledBack
            if record.spec.wayBack, wayBack?.isActive == true, !losesWrites { return }
            record.spec.wayBack = false
            try change.confirm(
                record, replacing: stored, isSure: isSure || losesWrites,
                cause: wayBack == nil ? "" : "the way back has ended: ")
        }
    }
}
