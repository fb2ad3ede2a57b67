import Model

/// `lodestone migrate rollback`: returns to the source after the cut-over.
struct MigrateRollbackCommand: Command {
    var isSure = false
    var losesWrites: Bool = false
    var acceptance: RiskAcceptance = RiskAcceptance()
    var change = MigrationChange()

    static let name = "migrate rollback"
    static let summary = "Return to the source after the cut-over"
    static let discussion = """
        With methods Exact and Snapshot, the controller has recorded the changes of the destination. It replays them at
        the source while the destination still serves, and then cuts over in the other direction. That keeps all writes,
        leases, users and revisions. Gateways return to the source; connect all other clients to it yourself. The
        destination is retired. A rollback is possible until spec.rollbackWindow ends.

        The replay begins when no client has sent the source a write for 12 seconds. --lose-writes does not wait for it.

        If the changes are not recorded and the destination has newer writes, the command counts them, changes nothing
        and exits with 1. With --yes, they stay behind in the destination.

        No rollback is possible once "lodestone migrate remove" has begun to remove keys.
        """
    static let operands = [MigrationChange.operand.within(\MigrateRollbackCommand.change)]
    static let options: [CommandOption<MigrateRollbackCommand>] =
        [
            CommandOption(
                "yes", short: "y", \.isSure, "Confirm the loss of writes to the destination if there is no way back"),
            CommandOption(
                "lose-writes", \.losesWrites, "Do not wait for the way back, and lose the writes that the source lacks"),
            RiskAcceptance.option.within(\.acceptance),
        ] + MigrationChange.options.map { $0.within(\.change) }
    static let examples = [
        CommandExample("lodestone migrate rollback orders-to-orders2", "Return to the source with all writes."),
        CommandExample(
            "lodestone migrate rollback orders-to-orders2 --lose-writes",
            "Return to the source without the newer writes."),
    ]
    static let exitCodes = [ExitCode.unreachable, .timedOut]

    func complaint() -> String? { acceptance.complaint }

    func run(in session: Session) async throws -> ExitCode {
        do {
            return try await change.make(until: .undone, in: session, request)
        } catch let refusal as RollbackRefusal {
            var withdrawal: MigrationChange = change
            withdrawal.isSilent = true
            _ = try await withdrawal.make(until: .undone, in: session) { $0.spec.goal = .migrated }
            throw CommandFailure(refusal.message)
        }
    }

    private func request(_ record: inout EtcdMigration) throws {
        guard record.status.phase == .completed else {
            throw CommandFailure(
                "etcdmigration/\(change.name) is not completed; use "
                    + "\(record.metadata.command("migrate cancel \(change.name)"))")
        }
        record.spec.goal = .rolledBack
        acceptance.add(to: &record.spec)
        if losesWrites || isSure && record.status.wayBack?.isActive != true { record.spec.accept(.lostWrites) }
    }
}
