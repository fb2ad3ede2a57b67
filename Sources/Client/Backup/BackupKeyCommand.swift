import Archive
import Crypto
import Manifests
import Model

/// `lodestone backup key new`: creates a key that encrypts backups, and prints it as a Secret.
struct BackupKeyCommand: Command {
    var id: String?
    var secret: String = BackupKeyFile.usualSecret
    var keyFile: String?
    var namespace: String?
    var previous: String?

    static let name = "backup key new"
    static let summary = "Create a key for the encryption of backups and print it as a Secret"
    static let discussion = """
        "lodestone import --to" creates the key of an Imported cluster itself. Use this command for other clusters.

        With --key-file, the command writes a new file that only you can read. Prefer that to a redirection with ">",
        which would overwrite an earlier key. Apply the Secret, and set its name in spec.backup.encryption.secretRef of
        the cluster. Keep a copy of the file on another machine: without the key the backups cannot be read.

        To add a key to an existing Secret, pass the Secret with --add-to. New backups then use the new key. The old
        keys stay in the Secret, so that older backups can still be read. The controller rejects a Secret without the
        keys that stored backups need.
        """
    static let options: [CommandOption<BackupKeyCommand>] = [
        CommandOption("id", \.id, placeholder: "NAME", "Name of the key; the current time if not given"),
        CommandOption("key-file", \.keyFile, placeholder: "FILE", "New file for the Secret, instead of printing it"),
        CommandOption("secret", \.secret, placeholder: "NAME", "Name of the Secret"),
        CommandOption(
            "namespace", short: "n", \.namespace, placeholder: "NAME", completing: .namespaces,
            "Namespace of the Secret"),
        CommandOption(
            "add-to", \.previous, placeholder: "FILE", "Manifest of the existing Secret, or - for standard input"),
    ]
    static let examples = [
        CommandExample("lodestone backup key new --key-file keys.yaml", "Create the first key."),
        CommandExample(
            "lodestone backup key new --add-to keys.yaml --key-file keys-2.yaml",
            "Write a file with the former keys and a new one."),
    ]

    func complaint() -> String? {
        guard let id, !SealingKey.isName(id) || id == BackupKeyring.currentEntry else { return nil }
        return
            "\"--id\": \"\(id)\" is not valid; use letters, digits, \"-\", \"_\" and \".\", but not \"current\""
    }

    func run(in session: Session) async throws -> ExitCode {
        var record = try base(in: session)
        try BackupKeyFile.addKey(id, to: &record, at: session.now())
        if let keyFile, keyFile != "-" {
            let file: BackupKeyFile = BackupKeyFile(path: session.path(keyFile))
            try file.create(with: record)
            session.result?.add(["file": .string(file.path)])
            try session.console.note(file.reminder)
        } else {
            try session.console.write(record.document.yaml)
            session.result?.add(record.document)
            try session.console.note(
                "keep a copy of this Secret on another machine: without the key the backups cannot be read")
        }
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
