import Model

/// Requests an operation of a recovery, and follows it until its end.
struct RecoveryRequest {
    let command: RecoverCommand
    let connection: Connection
    let session: Session
    /// The revision to which the cluster is set back; nil for a recovery with the least loss.
    var revision: Int64?
    /// The backup that has the present state of a cluster that is set back.
    var presentBackup: String?

    init(_ command: RecoverCommand, connection: Connection, session: Session) {
        self.command = command
        self.connection = connection
        self.session = session
    }

    /// By how much a recovery increases the revision; nil for the default.
    var revisionBump: Int64? { command.revisionBump.map { Int64($0) } }
    private var cluster: String { command.cluster }
    private var limit: Duration { command.timeout }
    private var query: RecordQuery { RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: cluster) }

    /// Creates the cluster again from the named data, and shows the result.
    func recover(from choice: String, formerly former: EtcdCluster) async throws {
        guard command.waits else {
            _ = try await send(.recover, [choice])
            return try session.console.state("etcdcluster/\(cluster): recovery requested", besides: command.output)
        }
        let recovered: EtcdCluster = try await make(
            .recover, [choice],
            progress: { record in
                // The status of an earlier restore stays until this one begins.
                guard let restore = record.status.restore, ![.succeeded, .failed].contains(restore.phase) else {
                    return ("Checking", 0, record.status.recovery?.message ?? "")
                }
                return (restore.phase.rawValue, restore.progress, restore.message)
            }, until: { $0.status.phase == .running })
        try session.console.state(
            "etcdcluster/\(cluster): \(recovered.status.recovery?.message ?? "recovered")", besides: command.output)
        try session.warn(ofState: recovered.status.restore?.warnings ?? [])
        let endpoints: [String] = recovered.status.members.map(\.endpoint)
        guard endpoints != former.status.members.map(\.endpoint) else { return }
        try session.console.note("members run on other machines now; clients need \(endpoints.joined(separator: ","))")
    }

    /// Requests an operation, and waits until it has ended and `isOver` is true for the cluster.
    ///
    /// - Parameters:
    ///   - type: The type of the operation.
    ///   - members: The names of the chosen data.
    ///   - progress: The progress in percent and in words.
    ///   - isOver: Whether the cluster has the wanted state after the operation.
    /// - Returns: The cluster afterwards.
    /// - Throws: `CommandFailure` if the operation fails, and at the time limit.
    func make(
        _ type: ClusterOperation.Kind, _ members: [String] = [],
        progress: (EtcdCluster) -> (phase: String, percent: Int64, message: String),
        until isOver: (EtcdCluster) -> Bool = { _ in true }
    ) async throws -> EtcdCluster {
        let (id, asked) = try await send(type, members)
        var line = RestoreProgressLine(console: session.console)
        let record: EtcdCluster = try await FollowedRecord<EtcdCluster>(
            client: connection.client, query: query, limit: limit,
            late: { seen in
                "etcdcluster/\(cluster) is not ready after \(limit.goText) (\(seen)). The controller continues: see "
                    + connection.command("describe ec \(cluster)")
            }, gone: "etcdcluster/\(cluster) was deleted"
        ).follow(after: asked) { latest, seen in
            guard let operation = latest.status.operation, operation.id == id else { return false }
            let (phase, percent, message) = progress(latest)
            seen.replace(with: message)
            if operation.state == .running { try line.show(phase, percent, message) }
            guard operation.state == .failed || operation.state == .succeeded && isOver(latest) else { return false }
            try line.finish()
            return true
        }.record
        if let operation = record.status.operation, operation.state == .failed {
            throw CommandFailure("etcdcluster/\(cluster): \(operation.message)")
        }
        return record
    }

    private func send(_ type: ClusterOperation.Kind, _ members: [String]) async throws -> (id: String, record: Value) {
        var wish = ClusterOperation()
        (wish.id, wish.type, wish.members) = (session.now().text(fractionDigits: 9), type, members)
        wish.revisionBump = type == .recover ? revisionBump : nil
        wish.revision = revision
        wish.backup = presentBackup
        let (id, request) = (wish.id, wish.request)
        let asked = try await connection.client.change(query) { (record: inout EtcdCluster) in
            guard record.spec.provider == .local else {
                throw CommandFailure("etcdcluster/\(cluster) is Imported; restore it with \"lodestone recover\"")
            }
            record.metadata.annotations[EtcdCluster.operationKey] = request
        }
        return (id, asked)
    }
}
