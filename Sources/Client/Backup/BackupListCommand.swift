import Model

/// `lodestone backup list`: lists backups.
struct BackupListCommand: Command {
    var cluster: String?
    var list: ListOptions = ListOptions()

    static let name: String = "backup list"
    static let summary: String = "List the backups of the namespace or of one cluster"
    static let discussion: String = """
        If the namespace has a cluster named "list", "lodestone backup list" backs up that cluster. Use "lodestone get
        backups" there.
        """
    static let operands: [Operand<BackupListCommand>] = [
        Operand(
            "CLUSTER", \.cluster, completing: .records(EtcdCluster.kind), "Name of an EtcdCluster; all if not given")
    ]
    static let options: [CommandOption<BackupListCommand>] = ListOptions.options.map { $0.within(\.list) }
    static let examples: [CommandExample] = [
        CommandExample("lodestone backup list", "List the backups of the namespace."),
        CommandExample("lodestone backup list orders -o wide", "List the backups of a cluster with their locations."),
    ]
    static let exitCodes: [ExitCode] = [.unreachable]

    func run(in session: Session) async throws -> ExitCode {
        let connection = try await list.connection.connect(in: session)
        guard let cluster else {
            guard try await namesCluster(connection, session) else {
                return try await list.show(EtcdBackup.kind, in: session)
            }
            try session.console.note(
                "\"list\" is the name of a cluster, so it is backed up; to list backups, run "
                    + connection.command("get backups"))
            var backup = BackupCommand()
            (backup.cluster, backup.output, backup.connection) = ("list", list.output, list.connection)
            return try await backup.run(in: session)
        }
        let all: [EtcdBackup] = try await connection.client.records(list.query(EtcdBackup.kind, in: connection))
        let uids: Set<String> = Set(all.filter { $0.spec.clusterRef.name == cluster }.map { $0.metadata.uid })
        // The backups of a deleted cluster are listed too, so only an empty list asks for the cluster.
        if uids.isEmpty, !list.selection.isEverywhere { _ = try await OperationOptions.read(cluster, connection) }
        guard !uids.isEmpty || list.output.isDocument else {
            try session.console.note("no backups of etcdcluster/\(cluster)")
            return .success
        }
        return try await list.show(EtcdBackup.kind, only: uids, in: session)
    }

    /// Whether the command line is also that of `lodestone backup` for an existing cluster.
    private func namesCluster(_ connection: Connection, _ session: Session) async throws -> Bool {
        guard session.givenOptions.isSubset(of: Invocation<BackupCommand>.options.map(\.name)) else { return false }
        do {
            _ = try await connection.client.get(
                RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: "list"))
            return true
        } catch let error as APIError where error.isNotFound || error.isForbidden {
            return false
        }
    }
}
