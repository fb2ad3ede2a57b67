import Model

/// `lodestone host invite`: prints the command with which a machine joins.
struct HostInviteCommand: Command {
    var name = ""
    var zone = ""
    var server: String?
    var lifetime = Duration.seconds(3600)
    var isDryRun: Bool = false
    var connection = ConnectionOptions()

    static let name = "host invite"
    static let summary = "Print the command with which a machine joins"
    static let discussion = """
        Run the printed command on the new machine, as root or as the user of its service. It contains a secret that works
        once, and the fingerprint of the authority, with which the machine checks that it joins the right controller.
        The controller stores only a digest of the secret.
        """
    static let operands: [Operand<HostInviteCommand>] = [
        Operand("NAME", \.name, "Name for the record of the machine (EtcdHost)")
    ]
    static let options: [CommandOption<HostInviteCommand>] =
        [
            CommandOption("zone", \.zone, placeholder: "ZONE", "Zone of the machine, such as its rack or site"),
            CommandOption(
                "server", \.server, placeholder: "URL",
                "URL at which the machine reaches the controller; that of the kubeconfig if not given"),
            CommandOption("expires", \.lifetime, "How long the command can be used"),
            CommandOption("dry-run", \.isDryRun, "Check the name, but create no invitation"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample("lodestone host invite rack2 --zone b", "Invite a machine in the zone b."),
        CommandExample(
            "lodestone host invite rack2 --server https://10.0.0.4:7420",
            "Invite a machine that reaches the controller at another address than you do."),
    ]
    static let exitCodes = [ExitCode.unreachable]

    func complaint() -> String? {
        (.seconds(60)...(.seconds(7 * 86_400))).contains(lifetime) ? nil : "\"--expires\" must be between 1m and 168h"
    }

    func run(in session: Session) async throws -> ExitCode {
        let client = try await connection.connect(in: session).client
        guard !isDryRun else { return try await preview(client, session) }
        let answer = try await client.json(
            "POST", "/host-invitations",
            body: [
                "name": .string(name), "zone": .string(zone), "seconds": .integer(lifetime.components.seconds),
            ])
        guard let secret = answer["secret"]?.string, let fingerprint = answer["fingerprint"]?.string else {
            throw CommandFailure("the answer of the controller contains no invitation")
        }
        let server = server ?? client.server
        if ["://127.", "://localhost", "://[::1]"].contains(where: server.contains) {
            try session.warnOnce(
                "other machines cannot reach \(server); give the controller's address with --server URL")
        }
        let line: String =
            "echo \(shell: secret) | lodestone host join \(shell: name) --server \(shell: server) --authority \(shell: fingerprint)"
        if let result = session.result {
            // The secret stays out of standard error, which is often logged.
            result.add(["name": .string(name), "command": .string(line), "expires": answer["expires"] ?? Value.null])
        } else {
            try session.console.print(line)
        }
        try session.console.note(
            "Run this command on the machine. It works once, until \(answer["expires"]?.string ?? "its end").")
        return .success
    }

    private func preview(_ client: APIClient, _ session: Session) async throws -> ExitCode {
        var host = EtcdHost()
        (host.metadata, host.spec.zone) = (ObjectMeta(name: name, namespace: ""), zone)
        _ = try EtcdHost(document: host.document)
        guard try await client.find(RecordQuery(EtcdHost.kind, namespace: nil, name: name)) == .none else {
            throw CommandFailure("the machine \"\(name)\" exists already; choose another name")
        }
        session.result?.add(["name": .string(name)])
        try session.console.print("the machine \(name) would be invited for \(lifetime.goText) (dry run)")
        return .success
    }
}
