import Archive
import Crypto
import Manifests
import Model

/// `lodestone backup key new`: creates a key that encrypts backups, and prints it as a Secret.
struct BackupKeyCommand: Command {
    var id: String?
    var secret = "backup-keys"
    var namespace: String?
    var previous: String?

    static let name = "backup key new"
    static let summary = "Create a key for the encryption of backups and print it as a Secret"
    static let discussion = """
        The command does not store the key. Apply the printed Secret, and set its name in
        spec.backup.encryption.secretRef of the cluster. Keep a copy of the Secret on another machine: without the key
        the backups cannot be read.

        To add a key to an existing Secret, pass the Secret with --add-to. New backups then use the new key. The old
        keys stay in the Secret, so that older backups can still be read. The controller rejects a Secret without the
        keys that stored backups need.
        """
    static let options: [CommandOption<BackupKeyCommand>] = [
        CommandOption("id", \.id, placeholder: "NAME", "Name of the key; the current time if not given"),
        CommandOption("secret", \.secret, placeholder: "NAME", "Name of the Secret"),
        CommandOption(
            "namespace", short: "n", \.namespace, placeholder: "NAME", completing: .namespaces,
            "Namespace of the Secret"),
        CommandOption(
            "add-to", \.previous, placeholder: "FILE", "Manifest of the existing Secret, or - for standard input"),
    ]
    static let examples = [
        CommandExample("lodestone backup key new > keys.yaml", "Create the first key."),
        CommandExample(
            "lodestone get secret backup-keys -o yaml | lodestone backup key new --add-to - | lodestone apply -f -",
            "Add a new key, which new backups use."),
    ]

    func complaint() -> String? {
        guard let id, !SealingKey.isName(id) || id == BackupKeyring.currentEntry else { return nil }
        return
            "\"--id\": \"\(id)\" is not valid; use letters, digits, \"-\", \"_\" and \".\", but not \"current\""
    }

    func run(in session: Session) async throws -> ExitCode {
        var record = try base(in: session)
        let id = id ?? "key-\(session.now().description.filter(\.isNumber).prefix(14))"
        guard record.data[id] == nil else {
            throw CommandFailure(
                "Secret \"\(record.metadata.name)\" already has a key \"\(id)\"; choose another name with --id")
        }
        record.data[id] = Base64.encode(RandomBytes.make(count: SealingKey.byteCount))
        record.data[BackupKeyring.currentEntry] = Base64.encode(Array(id.utf8))
        // Check that the printed Secret can be read as a keyring.
        _ = try BackupKeyring(record)
        try session.console.write(record.document.yaml)
        session.result?.add(record.document)
        try session.console.note(
            "keep a copy of this Secret on another machine: without the key the backups cannot be read"
        )
        if previous == nil {
            let (name, metadata) = (record.metadata.name, record.metadata)
            try session.console.note(
                "this Secret has only the new key; if Secret \"\(name)\" already exists, save it with "
                    + "\(metadata.command("get secret \(name) -o yaml")) and add the key with "
                    + "\(metadata.command("backup key new --add-to FILE"))")
        }
        return .success
    }

    /// Returns the existing Secret, or an empty one.
    private func base(in session: Session) throws -> Secret {
        var fresh = Secret()
        fresh.metadata = ObjectMeta(name: secret)
        if let wanted = namespace ?? session.environment["LODESTONE_NAMESPACE"], !wanted.isEmpty {
            fresh.metadata.namespace = wanted
        }
        guard let previous else { return fresh }
        let manifests = try ManifestReader.read(
            try ManifestFiles.read([previous], recursive: false, in: session), namespace: namespace ?? "default")
        guard let manifest = manifests.first, manifests.count == 1, manifest.kind.kind == Secret.kind else {
            throw CommandFailure(
                "\(previous) must contain exactly one Secret, as \"lodestone backup key new\" prints it")
        }
        let problems = namespace.map { ConnectionOptions.strangers(to: $0, in: manifests) } ?? []
        guard problems.isEmpty else { throw ManifestError(problems) }
        let old = try Secret(document: manifest.normalised)
        fresh.metadata = ObjectMeta(name: old.metadata.name, namespace: old.metadata.namespace)
        fresh.data = old.data
        return fresh
    }
}
