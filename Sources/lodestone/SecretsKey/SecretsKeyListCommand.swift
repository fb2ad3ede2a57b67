import Client
import Model
import Store

/// `lodestone secrets-key list`: lists the keys that encrypt Secrets.
struct SecretsKeyListCommand: Command {
    var keys = SecretsKeyOptions()

    static let name = "secrets-key list"
    static let summary = "List the names of the keys that encrypt Secrets"
    static let options = SecretsKeyOptions.options.map { $0.within(\SecretsKeyListCommand.keys) }
    static let examples = [
        CommandExample(
            "lodestone secrets-key list", "Show the name, the creation time and the use of each key.")
    ]

    func run(in session: Session) async throws -> ExitCode {
        let file = RecordStore.keyFile(keys.store(in: session))
        guard let all = try file.keys() else {
            throw CommandFailure("there is no key file \(file.path); the controller creates it at its first start")
        }
        let documents: [Value] = all.enumerated().map { (place: Int, key: RecordKey) -> Value in
            ["id": .string("\(key.id)"), "created": .string("\(key.created)"), "encrypts": .bool(place == 0)]
        }
        session.result?.add(["keys": .array(documents)])
        try session.console.print("KEY               CREATED               USE")
        for (place, key) in all.enumerated() {
            try session.console.print("\(key.id)  \(key.created)  \(place == 0 ? "encrypts and decrypts" : "decrypts")")
        }
        return .success
    }
}
