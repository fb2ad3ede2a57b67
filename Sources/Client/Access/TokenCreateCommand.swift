import Crypto
import Manifests
import Model

/// The options that describe the user of a new token.
struct TokenOptions: Sendable {
    var user: String?
    var groups: [String] = []
    /// How long the token is valid; zero means without end.
    var lifetime = Duration.seconds(30 * 86_400)

    static let options: [CommandOption<TokenOptions>] = [
        CommandOption("user", \.user, placeholder: "NAME", "Name of the user who will use the token"),
        CommandOption("group", \.groups, placeholder: "NAME", "Group of the user").orEmpty,
        CommandOption("expires", \.lifetime, "How long the token is valid; 0s means that it never expires"),
    ]

    /// Creates a random secret, and an AccessToken with its digest in the controller.
    ///
    /// - Returns: the secret, which is stored nowhere else, and the stored record.
    func create(
        named name: String, user: String, dryRun: Bool, _ client: APIClient, _ session: Session
    ) async throws -> (secret: String, record: AccessToken) {
        let secret = BearerSecret.make()
        var token = AccessToken()
        token.metadata = ObjectMeta(name: name, namespace: "")
        token.spec.user = user
        token.spec.groups = groups
        token.spec.digest = BearerSecret.digest(of: secret)
        token.spec.expires = lifetime > .zero ? session.now() + lifetime : nil
        let stored = try await client.create(
            token.document, RecordQuery(AccessToken.kind, namespace: nil), dryRun: dryRun)
        return (secret, try AccessToken(answer: stored))
    }
}

extension AccessToken {
    /// How long the token is valid, as messages say it: `valid until 2026-11-21T13:00:00Z`.
    var validity: String { spec.expires.map { "valid until \($0)" } ?? "without an expiry time" }
}

/// `lodestone token create`: creates a token for a user of the controller.
struct TokenCreateCommand: Command {
    var name = ""
    var token = TokenOptions()
    var output = OutputFormat.table
    var isDryRun = false
    var connection = ConnectionOptions()

    static let name = "token create"
    static let summary = "Create a token for a user of the controller"
    static let discussion = """
        The token has 256 random bits and is printed only once: the controller stores only its SHA-256 digest.
        RoleBindings grant rights to the user; you can grant only rights you hold. Only the token is written to standard
        output, so you can redirect it to a file without showing it. "lodestone kubeconfig" creates a token and a
        kubeconfig in one step.
        """
    static let operands: [Operand<TokenCreateCommand>] = [
        Operand("NAME", \.name, "Name of the AccessToken; \"lodestone token revoke\" needs it")
    ]
    static let options: [CommandOption<TokenCreateCommand>] =
        TokenOptions.options.map { $0.within(\.token) } + [
            CommandOption(
                "output", short: "o", \.output, only: [.table, .json, .yaml],
                "Output format: table prints only the token; json and yaml add its name, user, groups and expiry time"),
            CommandOption("dry-run", \.isDryRun, "Let the controller check the request; no token is created"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample(
            "lodestone token create ci --user ci --group deployers", "Create a token that is valid for 30 days."),
        CommandExample(
            "lodestone token create prometheus --user prometheus --expires 8760h > /etc/prometheus/lodestone.token",
            "Create a token that is valid for one year, and write it to a file."),
    ]
    static let exitCodes = [ExitCode.unreachable]

    func complaint() -> String? {
        token.user?.isEmpty ?? true ? "--user NAME is missing: a token needs a user" : nil
    }

    func run(in session: Session) async throws -> ExitCode {
        let connection = try await connection.connect(in: session)
        let (secret, record) = try await token.create(
            named: name, user: token.user ?? "", dryRun: isDryRun, connection.client, session)
        let reference = record.document.reference
        if output.isDocument {
            var answer: Value = [
                "name": .string(name), "user": .string(record.spec.user),
                "groups": .array(record.spec.groups.map { .string($0) }),
            ]
            if !isDryRun { answer["token"] = .string(secret) }
            if let expires = record.spec.expires { answer["expires"] = .string(expires.description) }
            try session.console.write(output.text(of: answer))
        }
        guard !isDryRun else {
            try session.console.state("\(reference) created (dry run)", besides: output)
            return .success
        }
        if !output.isDocument { try session.console.print(secret) }
        try session.console.note(
            "\(reference) created for user \(record.spec.user), \(record.validity); the token is not shown again")
        return .success
    }
}
