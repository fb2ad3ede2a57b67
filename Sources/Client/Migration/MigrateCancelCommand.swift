import Model

/// `lodestone migrate cancel`: cancels a migration.
struct MigrateCancelCommand: Command {
    var change = MigrationChange()

    static let name = "migrate cancel"
    static let summary = "Cancel a migration; the source takes writes again"
    static let discussion = """
        If the migration created the destination, its members stop. Their data is kept until the EtcdCluster of the
        destination is deleted. A completed migration cannot be cancelled: use "lodestone migrate rollback".
        """
    static let operands = [MigrationChange.operand.within(\MigrateCancelCommand.change)]
    static let options: [CommandOption<MigrateCancelCommand>] =
        MigrationChange.options.map { $0.within(\.change) }
    static let examples = [
        CommandExample("lodestone migrate cancel orders-to-orders2", "Cancel a migration.")
    ]
    static let exitCodes = [ExitCode.unreachable, .timedOut]

    func run(in session: Session) async throws -> ExitCode {
        try await change.make(until: .undone, in: session) { record in
            guard record.status.phase != .completed else {
                throw CommandFailure(
                    "etcdmigration/\(change.name) is completed and cannot be cancelled; use "
                        + "\(record.metadata.command("migrate rollback \(change.name)"))")
            }
            record.spec.goal = .cancelled
        }
    }
}
