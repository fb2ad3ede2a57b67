import Client
import Model
import Store

/// `lodestone secrets-key rotate`: creates a new key for the encryption of Secrets.
struct SecretsKeyRotateCommand: Command {
    var keys = SecretsKeyOptions()
    var isDryRun: Bool = false

    static let name = "secrets-key rotate"
    static let summary = "Create a new key for the encryption of Secrets"
    static let discussion = """
        The command adds the new key to the key file and keeps the older keys. At its next start the controller encrypts
        all Secrets with the new key. Then "lodestone secrets-key prune" can remove the older keys.

        Copy the key file afterwards, and do not store the copy together with copies of the database. Without the key
        the Secrets cannot be read.
        """
    static let options: [CommandOption<SecretsKeyRotateCommand>] =
        [CommandOption("dry-run", \.isDryRun, "Check the key file, but create no key")]
        + SecretsKeyOptions.options.map { $0.within(\SecretsKeyRotateCommand.keys) }
    static let examples = [
        CommandExample(
            "lodestone secrets-key rotate --data-dir /var/lib/lodestone",
            "Create a new key. The controller uses it from its next start.")
    ]

    func run(in session: Session) async throws -> ExitCode {
        let file = RecordStore.keyFile(keys.store(in: session))
        guard !isDryRun else {
            guard let present = try file.keys() else {
                throw CommandFailure("there is no key file \(file.path); the controller creates it at its first start")
            }
            session.result?.add(["file": .string(file.path)])
            try session.console.print(
                "a key would be created; \(file.path) would contain \((present.count + 1).counted("key")) (dry run)")
            return .success
        }
        let all = try file.rotate(at: session.now())
        for key in all.prefix(1) {
            session.result?.add(["file": .string(file.path), "id": .string("\(key.id)")])
            try session.console.print("key \(key.id) created; \(file.path) contains \(all.count.counted("key"))")
        }
        try session.console.note("restart the controller to encrypt all Secrets with the new key")
        return .success
    }
}
