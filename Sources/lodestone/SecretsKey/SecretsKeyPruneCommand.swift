import Client
import Model
import Store

/// `lodestone secrets-key prune`: removes keys that no stored Secret needs.
struct SecretsKeyPruneCommand: Command {
    var keys = SecretsKeyOptions()
    var isDryRun: Bool = false

    static let name = "secrets-key prune"
    static let summary = "Remove keys that no stored Secret needs"
    static let discussion = """
        The command keeps the newest key and every key that encrypts a Secret in the store, and removes the others. Stop
        the controller first: the command refuses to run beside it.

        Older copies of the database may need the removed keys. Keep a copy of the key file for them.
        """
    static let options: [CommandOption<SecretsKeyPruneCommand>] =
        [CommandOption("dry-run", \.isDryRun, "Show which keys would be removed, but remove none")]
        + SecretsKeyOptions.options.map { $0.within(\SecretsKeyPruneCommand.keys) }
    static let examples = [
        CommandExample(
            "lodestone secrets-key prune --data-dir /var/lib/lodestone",
            "Remove old keys. Before that, the controller has run once with the new key and was stopped.")
    ]

    func run(in session: Session) async throws -> ExitCode {
        let (left, removed) = try RecordStore.pruneKeys(keys.store(in: session), isDryRun: isDryRun)
        session.result?.add(["removed": .array(removed.map { .string("\($0.id)") })])
        for key in removed { try session.console.print("key \(key.id) removed\(isDryRun ? " (dry run)" : "")") }
        if removed.isEmpty {
            try session.console.print("nothing removed: \(left.count.counted("key is", "keys are")) in use")
        }
        return .success
    }
}
