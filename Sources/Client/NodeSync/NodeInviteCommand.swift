import Model

/// `lodestone node invite`: prints the commands that link the nodes of an Imported cluster.
struct NodeInviteCommand: Command {
    var cluster: String = ""
    var members: [String] = []
    var servers: [String] = []
    var takesEtcd: Bool = false
    var isDryRun: Bool = false
    var connection: ConnectionOptions = ConnectionOptions()

    static let name: String = "node invite"
    static let summary: String = "Print the commands that link the nodes of an Imported cluster"
    static let discussion: String = """
        Run each printed command as root on its node. It works once, within a day. The node gets a token that never
        expires, and can only sync that node. "lodestone token revoke" ends it. Only administrators can invite nodes.
        """
    static let operands: [Operand<NodeInviteCommand>] = [
        Operand("CLUSTER", \.cluster, completing: .records(EtcdCluster.kind), "Name of the EtcdCluster"),
        Operand(
            "MEMBER", \.members,
            "Member of the node, or its host name if it runs none; by default all members without a link"),
    ]
    static let options: [CommandOption<NodeInviteCommand>] =
        [
            CommandOption("server", \.servers, placeholder: "URL", "URL at which the nodes reach the controller"),
            CommandOption(
                "take-etcd", \.takesEtcd, "Let the controller run the etcd of these nodes for trial restores"),
            CommandOption("dry-run", \.isDryRun, "List the nodes, but create no invitation"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples: [CommandExample] = [
        CommandExample("lodestone node invite prod", "Invite all nodes that are not linked."),
        CommandExample(
            "lodestone node invite prod cp2 --server https://10.0.0.4:7420",
            "Invite one node, with the address that it must use."),
    ]
    static let exitCodes: [ExitCode] = [.unreachable]

    func run(in session: Session) async throws -> ExitCode {
        let connected: Connection = try await connection.connect(in: session)
        var client: APIClient = connected.client
        client.result = nil
        let record: EtcdCluster = try EtcdCluster(
            answer: try await client.get(RecordQuery(EtcdCluster.kind, namespace: connected.namespace, name: cluster)))
        guard record.spec.provider == .imported else {
            throw CommandFailure("etcdcluster/\(cluster) is Local; to add a machine, use \"lodestone host invite\"")
        }
        let inviter: NodeInviter = NodeInviter(
            record: record, route: try await ControllerRoute.of(connection.kubeconfig(in: session), with: client),
            client: client,
            session: session, servers: servers, programs: takesEtcd ? .anywhere : .never)
        let names: [String] = members.isEmpty ? try await inviter.unlinked() : members.distinct
        for name in names where !record.status.members.contains(where: { $0.name == name }) {
            try session.warnOnce("etcdcluster/\(cluster) has no member \(name.inert)")
        }
        if names.isEmpty { try session.console.note("all known members are linked; to link one again, name it") }
        guard !isDryRun, !names.isEmpty else {
            for name in names {
                session.result?.add(["member": .string(name)])
                try session.console.print("\(name.inert) would be invited (dry run)")
            }
            return .success
        }
        for (name, line) in zip(names, try await inviter.invite(names)) {
            session.result?.add(["member": .string(name), "command": .string(line)])
            // With a result, text goes to standard error, which is often logged.
            if session.result == nil { try session.console.print(line) }
        }
        return .success
    }
}
