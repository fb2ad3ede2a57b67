import Model
import Transport

/// `lodestone context show`: shows the context in use.
struct ContextShowCommand: Command {
    var connection = ConnectionOptions()
    var output = OutputFormat.table

    static let name = "context show"
    static let summary = "Show the context in use: server, credentials, namespace and file"
    static let discussion = """
        The command shows no secrets and sends no request.

        A kubeconfig can contain certificates as files or as data, tls-server-name, proxy-url, token, tokenFile (read
        again every minute) and an exec program. The extension lodestone.dev/servers names further controllers.
        insecure-skip-tls-verify works with a warning. username, password, auth-provider and as are rejected, because
        ignoring them would use another identity. Files in $KUBECONFIG are merged, and the first entry of a name wins.
        """
    static let options: [CommandOption<ContextShowCommand>] =
        [CommandOption("output", short: "o", \.output, only: [.table, .name, .json, .yaml], "Output format")]
        + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample("lodestone context show", "Show the controller that other commands use."),
        CommandExample("lodestone context show -o name", "Print only the name of the context."),
    ]
    static let exitCodes = [ExitCode.unreachable]

    func run(in session: Session) async throws -> ExitCode {
        let kubeconfig = try connection.kubeconfig(in: session)
        guard output != .name else {
            try session.console.print(kubeconfig.context)
            return .success
        }
        let rows = [
            ("Context", kubeconfig.context), ("Server", kubeconfig.server + kubeconfig.prefix),
            ("Credential", kubeconfig.credentialShown), ("Namespace", connection.namespace ?? kubeconfig.namespace),
            ("File", kubeconfig.file),
        ]
        guard !output.isDocument else {
            var document = Value.Members()
            for (name, value) in rows { document.append(name.lowercased(), .string(value)) }
            try session.console.write(output.text(of: .object(document)))
            return .success
        }
        for (name, value) in rows {
            let padding = String(repeating: " ", count: 11 - name.count)
            try session.console.print(session.console.paint(.dim, name) + padding + value)
        }
        return .success
    }
}

extension Kubeconfig {
    /// The kind of the credentials, without secrets.
    fileprivate var credentialShown: String {
        let own =
            switch credential {
            case .none: ""
            case .token: "a token"
            case .tokenFile(_, let file): "the token in \(file)"
            case .program(let program): "the credentials of the program \(program.command)"
            }
        let all = [own, tls?.clientCertificate == nil ? "" : "a certificate"].filter { !$0.isEmpty }
        return all.isEmpty ? "none" : all.joined(separator: " and ")
    }
}
