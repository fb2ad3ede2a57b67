import Model

/// `lodestone migrate remove`: removes the moved keys from the source.
struct MigrateRemoveCommand: Command {
    var isSure = false
    var change = MigrationChange(timeout: .seconds(86400))

    static let name = "migrate remove"
    static let summary = "Remove the moved keys from the source"
    static let discussion = """
        Use this command after a migration with --select is completed and all clients of these keys use the destination.
        The controller copies late writes to the destination and then removes the keys in small batches with pauses. It
        removes nothing while a key changed at both clusters. The command needs --yes.
        """
    static let operands = [MigrationChange.operand.within(\MigrateRemoveCommand.change)]
    static let options: [CommandOption<MigrateRemoveCommand>] =
        [CommandOption("yes", short: "y", \.isSure, "Confirm that all clients use the destination")]
        + MigrationChange.options.map { $0.within(\.change) }
    static let examples = [
        CommandExample("lodestone migrate remove k8s-to-events --yes", "Remove the moved events from the source.")
    ]
    static let exitCodes = [ExitCode.unreachable, .timedOut]

    func run(in session: Session) async throws -> ExitCode {
        try await change.make(until: .removed, in: session) { record in
            guard record.status.phase == .completed, !record.spec.selection.isEmpty else {
                throw CommandFailure(
                    "etcdmigration/\(change.name) is not a completed migration of selected keys; nothing was removed")
            }
            guard record.status.proof?.verdict == .equal else {
                throw CommandFailure("etcdmigration/\(change.name) was not verified as equal; nothing was removed")
            }
            let stored: EtcdMigration = record
            record.spec.cutover.source = .removed
            try change.confirm(
                record, replacing: stored, isSure: isSure,
                advice: "use --yes if all clients of these keys use \(record.spec.destinationRef.name)")
        }
    }
}
