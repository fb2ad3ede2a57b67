import Manifests
import Model
import System
import Transport

/// `lodestone kubeconfig`: creates a kubeconfig for another user.
struct KubeconfigCommand: Command {
    var token = TokenOptions()
    var tokenName: String?
    var tokenFile: String?
    var servers: [String] = []
    var contextName = "lodestone"
    var output: String?
    var isForced = false
    var isDryRun: Bool = false
    var connection = ConnectionOptions()

    static let name = "kubeconfig"
    static let summary = "Create a kubeconfig for another user, for lodestone and kubectl"
    static let discussion = """
        The command creates a token for --user, as "lodestone token create" does, and writes a complete kubeconfig with
        it. The server, its certificate authority and the namespace are those of your own kubeconfig. With --token-file
        the command uses an existing token. Only the owner of the new file can read it. If the other user needs another
        address of the server, give it with --server; the certificate of the server must contain this address. Of several
        controllers give all: lodestone continues with the next one if one fails, and kubectl uses the first one.
        """
    static let options: [CommandOption<KubeconfigCommand>] =
        TokenOptions.options.map { $0.within(\.token) } + [
            CommandOption(
                "token-name", \.tokenName, placeholder: "NAME",
                "Name of the new AccessToken; made from the user name and the time if not given"),
            CommandOption(
                "token-file", \.tokenFile, placeholder: "FILE",
                "File with an existing token, or - for standard input; no token is created"),
            CommandOption(
                "server", \.servers, placeholder: "URL",
                "URL under which the other user reaches the server; those of your own kubeconfig if not given"
            ).orEmpty,
            CommandOption("context-name", \.contextName, placeholder: "NAME", "Name of the context in the new file"),
            CommandOption(
                "output", short: "o", \.output, placeholder: "FILE", completing: .files,
                "File to write, or json or yaml for that format on standard output; YAML on standard output if not given"
            ),
            CommandOption("force", \.isForced, "Overwrite an existing file"),
            CommandOption(
                "dry-run", \.isDryRun, "Let the controller check the request; no token and no file are created"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample(
            "lodestone kubeconfig --user alice --group operators --server https://fleet.example:7420 -o alice.yaml",
            "Create a kubeconfig for a colleague, valid for 30 days."),
        CommandExample(
            "lodestone kubeconfig --token-file - < ci.token > ci.yaml", "Create a kubeconfig with an existing token."),
    ]
    static let exitCodes = [ExitCode.unreachable]

    /// The format that `-o` names; nil if it names a file.
    private var format: OutputFormat? { output.flatMap { OutputFormat(rawValue: $0) } }

    func complaint() -> String? {
        if let format, !format.isDocument {
            return "-o \(format.rawValue) is not supported; use json or yaml, or ./\(format.rawValue) for a file"
        }
        let isNamed = !(token.user ?? "").isEmpty
        if isNamed == (tokenFile != nil) { return "give either a user (--user NAME) or a token (--token-file FILE)" }
        if tokenFile != nil, !token.groups.isEmpty || tokenName != nil {
            return
                "--group and --token-name cannot be used with --token-file; an existing token keeps its groups and name"
        }
        if servers.contains(where: { !$0.lowercased().hasPrefix("https://") }) {
            return "--server must begin with https://: kubectl sends tokens only over TLS"
        }
        return nil
    }

    func run(in session: Session) async throws -> ExitCode {
        let output: String? = format == nil ? self.output : nil
        if let output, !isForced, File.exists(session.path(output)) {
            throw CommandFailure("\(output) exists already; use --force to overwrite it")
        }
        let known = try connection.kubeconfig(in: session)
        guard let tls = known.tls else {
            throw CommandFailure(
                "the server \(known.server) in the kubeconfig \(known.file) does not use https, and kubectl sends "
                    + "tokens only over TLS; choose a kubeconfig with an https server (--kubeconfig FILE)")
        }
        let connection = try await connection.connect(in: session)
        let (secret, user) = try await secret(connection.client, session)
        guard !isDryRun else {
            try session.console.state(
                "the kubeconfig would be written to \(output ?? "standard output") (dry run)", besides: format ?? .table
            )
            return .success
        }
        let urls = servers.isEmpty ? ([known.server] + known.otherServers).map { $0 + known.prefix } : servers
        if let url = urls.first(where: ListeningAddress.isUnspecified) {
            try session.warnOnce(
                "\(url) works only on the controller's machine; for another one, give its address with --server")
        }
        var cluster: Value = ["server": .string(urls[0])]
        if urls.count > 1 {
            let others = urls.dropFirst().map { Value.string($0) }
            cluster["extensions"] = [
                ["name": .string(Kubeconfig.serversExtension), "extension": ["servers": .array(others)]]
            ]
        }
        if let authority = tls.certificateAuthority {
            cluster["certificate-authority-data"] = .string(Base64.encode(Array(authority.utf8)))
        }
        if let name = tls.serverName { cluster["tls-server-name"] = .string(name) }
        if tls.skipsVerification { cluster["insecure-skip-tls-verify"] = true }
        let name = Value.string(contextName)
        let config: Value = [
            "apiVersion": "v1", "kind": "Config", "clusters": [["name": name, "cluster": cluster]],
            "users": [["name": .string(user), "user": ["token": .string(secret)]]],
            "contexts": [
                [
                    "name": name,
                    "context": [
                        "cluster": name, "user": .string(user), "namespace": .string(connection.namespace),
                    ],
                ]
            ], "current-context": name,
        ]
        guard let output else {
            try session.console.write((format ?? .yaml).text(of: config))
            return .success
        }
        do throws(FileError) {
            try Files.writePrivate(session.path(output), Array(config.yaml.utf8))
        } catch {
            throw CommandFailure("cannot write \(output): \(error.reason)")
        }
        try session.console.note("\(output) written; only its owner can read it")
        return .success
    }

    /// Reads the existing token, or creates one.
    ///
    /// - Returns: the token, and the name of its user in the new kubeconfig.
    private func secret(_ client: APIClient, _ session: Session) async throws -> (secret: String, user: String) {
        if let tokenFile {
            let text =
                tokenFile == "-"
                ? String(decoding: try session.readInput(), as: UTF8.self).trimmed
                : try Files.text(session.path(tokenFile))
            guard !text.isEmpty, !text.contains(where: \.isWhitespace) else {
                throw CommandFailure(
                    "\(tokenFile == "-" ? "standard input" : tokenFile) must contain one token and nothing else")
            }
            return (text, "user")
        }
        let user = token.user ?? ""
        let (secret, record) = try await token.create(
            named: tokenName ?? Self.name(of: user, at: session.now()), user: user, dryRun: isDryRun, client, session)
        try session.console.note(
            "\(record.document.reference) created for user \(user), \(record.validity)\(isDryRun ? " (dry run)" : "")")
        return (secret, user)
    }

    /// Makes a valid record name from a user name and the time: `alice-20261121-123456`.
    static func name(of user: String, at now: Timestamp) -> String {
        let plain = user.lowercased().map { character in
            character.isASCII && (character.isLetter || character.isNumber) ? character : "-"
        }
        let digits = now.description.filter(\.isNumber)
        return "\(String(plain.drop { $0 == "-" }).prefix(40))-\(digits.prefix(8))-\(digits.dropFirst(8).prefix(6))"
            .drop { $0 == "-" }.description
    }
}
