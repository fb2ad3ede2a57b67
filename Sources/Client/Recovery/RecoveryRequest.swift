import Model

/// Requests an operation of a recovery, and follows it until its end.
struct RecoveryRequest {
    let cluster: String
    let connection: Connection
    let session: Session
    let limit: Duration
    /// By how much a recovery increases the revision; nil for the default.
    var revisionBump: Int64?

    private var query: RecordQuery { RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: cluster) }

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

    func send(_ type: ClusterOperation.Kind, _ members: [String]) async throws -> (id: String, record: Value) {
        var wish = ClusterOperation()
        (wish.id, wish.type, wish.members) = (session.now().text(fractionDigits: 9), type, members)
        wish.revisionBump = type == .recover ? revisionBump : nil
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
