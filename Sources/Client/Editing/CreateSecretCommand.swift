import Model
import System

/// `lodestone create secret`: creates a Secret from files and texts, with the arguments of kubectl.
struct CreateSecretCommand: Command {
    /// The name, with or without a type before it.
    var words: [String] = []
    var literals: [String] = []
    var files: [String] = []
    var certificate: String?
    var key: String?
    var dryRun: ApplyCommand.DryRun = .none
    var connection: ConnectionOptions = ConnectionOptions()

    static let name: String = "create secret"
    static let summary: String = "Create a Secret from files and texts"
    static let discussion: String = """
        Other users of this machine can read the arguments of a process, so give passwords with --from-file. The command
        does not change an existing Secret. To replace one, add "--dry-run=client -o yaml" and pipe the output to
        "lodestone apply -f -".
        """
    static let operands: [Operand<CreateSecretCommand>] = [
        Operand(
            "[generic|tls] NAME", \.words, required: true, completing: .words(types),
            "Name of the Secret; its type can stand before it, as in kubectl")
    ]
    private static let own: [CommandOption<CreateSecretCommand>] = [
        CommandOption("from-literal", each: \.literals, placeholder: "KEY=VALUE", "Key with its value"),
        CommandOption(
            "from-file", each: \.files, placeholder: "[KEY=]FILE", completing: .files,
            "File with a value, or - for standard input; the key is the name of the file if not given"),
        CommandOption("cert", \.certificate, placeholder: "FILE", "Certificate in PEM, stored as tls.crt"),
        CommandOption("key", \.key, placeholder: "FILE", "Private key in PEM, stored as tls.key"),
        CommandOption(
            "dry-run", \.dryRun, implied: .server, "Check the Secret and store nothing; \"client\" needs no controller"),
    ]
    static let options: [CommandOption<CreateSecretCommand>] =
        own + ConnectionOptions.options.map { $0.within(\CreateSecretCommand.connection) }
    static let examples: [CommandExample] = [
        CommandExample(
            "lodestone create secret orders-root --from-literal username=root --from-file password=password.txt",
            "Store the user of a cluster."),
        CommandExample(
            "lodestone create secret tls prod-client --cert client.crt --key client.key --from-file ca.crt",
            "Store a client certificate with its CA."),
    ]
    static let exitCodes: [ExitCode] = [.unreachable]

    private static let types: [String] = ["generic", "tls"]

    private var isTLS: Bool { words.first == "tls" }

    /// The keys with the paths of their values.
    private var paths: [(key: String, text: String)] {
        let named: [String] = [certificate.map { "tls.crt=\($0)" }, key.map { "tls.key=\($0)" }].compactMap { $0 }
        return (named + files).map { Self.pair($0) ?? (String($0.split(separator: "/").last ?? ""), $0) }
    }

    func complaint() -> String? {
        guard words.count == (Self.types.contains(words.first ?? "") ? 2 : 1) else {
            return "give NAME, \"generic NAME\" or \"tls NAME\""
        }
        if isTLS, certificate == nil || key == nil { return "a Secret of the type tls needs --cert and --key" }
        // The messages repeat no argument, because it can be a password.
        if literals.contains(where: { Self.pair($0) == nil }) { return "--from-literal needs KEY=VALUE" }
        let keys: [String] = (literals.compactMap { Self.pair($0) } + paths).map { $0.key }
        if keys.isEmpty { return "give the values with --from-file or --from-literal" }
        if !keys.allSatisfy({ Self.isKey($0) }) {
            return "a key can have only letters, digits, \"-\", \"_\" and \".\"; name it with KEY= before the value"
        }
        if paths.count(where: { $0.text == "-" }) > 1 { return "only one value can come from standard input" }
        return Set(keys).count == keys.count ? nil : "a key is given twice"
    }

    func run(in session: Session) async throws -> ExitCode {
        var secret = Secret()
        secret.metadata = ObjectMeta(name: words.last ?? "", namespace: connection.namespace ?? "")
        if isTLS { secret.type = "kubernetes.io/tls" }
        for (key, text) in literals.compactMap({ Self.pair($0) }) { secret.data[key] = Base64.encode(Array(text.utf8)) }
        for (key, path) in paths {
            let bytes: [UInt8] =
                try path == "-" ? session.readInput() : Files.read(session.path(path), limit: 1 << 20)
            secret.data[key] = Base64.encode(bytes)
        }
        if dryRun == .client {
            _ = try Secret(document: secret.document)
            session.result?.add(secret.document)
        } else {
            let connection = try await connection.connect(in: session)
            secret.metadata.namespace = connection.namespace
            _ = try await connection.client.create(
                secret.document, RecordQuery(Secret.kind, namespace: connection.namespace), dryRun: dryRun == .server)
        }
        try session.console.print("secret/\(secret.metadata.name) created\(dryRun == .none ? "" : " (dry run)")")
        return .success
    }

    private static func pair(_ text: String) -> (key: String, text: String)? {
        text.firstIndex(of: "=").map { (String(text[..<$0]), String(text[$0...].dropFirst())) }
    }

    private static func isKey(_ key: String) -> Bool {
        !key.isEmpty && key != "-"
            && key.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) }
    }
}
