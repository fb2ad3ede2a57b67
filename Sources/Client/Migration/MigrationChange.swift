import Model

/// A change to the spec of an EtcdMigration, with the options that all commands of this kind have.
struct MigrationChange: Sendable {
    var name = ""
    /// Whether the command waits for the result.
    var waits = true
    var timeout = Duration.seconds(3600)
    /// Whether the controller only checks the change.
    var isDryRun = false
    /// Whether the change is only made, because it takes back another one.
    var isSilent: Bool = false
    var connection = ConnectionOptions()

    static let operand = Operand<MigrationChange>(
        "MIGRATION", \.name, completing: .records(EtcdMigration.kind), "Name of the EtcdMigration")
    static let options: [CommandOption<MigrationChange>] =
        [
            CommandOption("wait", \.waits, "Wait until the change is finished; --wait=false returns at once"),
            CommandOption("timeout", \.timeout, "Maximum time to wait"),
            CommandOption("dry-run", \.isDryRun, "Check the change on the controller, but change nothing"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }

    init(timeout: Duration = .seconds(3600)) {
        self.timeout = timeout
    }

    /// Refuses a change that loses something and is not confirmed; a dry run needs no confirmation.
    ///
    /// The controller warns of the loss when it gets the change.
    func confirm(
        _ new: EtcdMigration, replacing old: EtcdMigration, isSure: Bool,
        advice: String = "use --yes to continue"
    ) throws {
        let losses: [String] = MigrationWarnings(new, replacing: old).losses
        guard !isDryRun, !isSure, !losses.isEmpty else { return }
        throw CommandFailure((losses + [advice]).joined(separator: "; "))
    }

    /// Changes the record and follows the migration.
    ///
    /// - Throws: `CommandFailure` if `change` refuses the record or the migration does not exist.
    func make(
        until goal: MigrationFollower.Goal, in session: Session, _ change: (inout EtcdMigration) throws -> Void
    ) async throws -> ExitCode {
        let connection = try await connection.connect(in: session)
        let query = RecordQuery(EtcdMigration.kind, namespace: connection.namespace, name: name)
        guard let former = try await connection.client.find(query) else {
            throw CommandFailure(
                "there is no migration \"\(name)\" in namespace \(connection.namespace); see "
                    + connection.command("get em"))
        }
        let stored = try await connection.client.change(query, dryRun: isDryRun, change)
        guard !isSilent else { return .success }
        if isDryRun {
            let patch: Value = .mergePatch(from: former["spec"] ?? [:], to: stored["spec"] ?? [:])
            try session.console.note(patch == [:] ? "the spec would stay as it is" : "the spec would get \(patch.json)")
        }
        guard waits, !isDryRun else {
            try session.console.print("etcdmigration/\(name) changed\(isDryRun ? " (dry run)" : "")")
            return .success
        }
        return try await MigrationFollower(name: name, limit: timeout).follow(stored, until: goal, connection, session)
    }
}
