import Model

/// The options of the commands that request an operation on a cluster.
struct OperationOptions: Sendable {
    /// Whether the command only shows what would happen.
    var isDryRun = false
    /// Whether the command waits for the end of the operation.
    var waits = true
    var timeout = Duration.seconds(3600)
    var connection = ConnectionOptions()

    static let options: [CommandOption<OperationOptions>] =
        [
            CommandOption("dry-run", \.isDryRun, "Show what would happen, but change nothing"),
            CommandOption("wait", \.waits, "Wait until the operation has ended; --wait=false returns at once"),
            CommandOption("timeout", \.timeout, "Maximum time to wait"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }

    static let exitCodes = [ExitCode.unreachable, .timedOut]

    /// The paragraph on the request, for the help of each command.
    static let discussion = """
        The command writes the request into the record, and the controller carries it out. It continues if you interrupt
        the command or its time limit ends: "lodestone describe ec" shows it. The exit code is 1 if it fails.
        """

    /// Reads a cluster.
    ///
    /// - Throws: `CommandFailure` with the names of existing clusters if there is none of this name.
    static func read(_ name: String, _ connection: Connection) async throws -> EtcdCluster {
        let query = RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: name)
        if let found = try await connection.client.find(query) { return try EtcdCluster(answer: found) }
        let all = try await connection.client.list(RecordQuery(EtcdCluster.kind, namespace: connection.namespace))
        let names = all.items.compactMap { $0[path: "metadata", "name"]?.string }.sorted()
        throw CommandFailure(
            "there is no cluster \"\(name)\" in namespace \(connection.namespace); existing clusters: "
                + (names.isEmpty ? "none" : names.joined(separator: ", ")))
    }

    /// Requests an operation, and follows it to its end.
    ///
    /// - Parameters:
    ///   - wish: The operation, without an ID.
    ///   - name: The name of the cluster.
    ///   - session: The session.
    ///   - preview: What would happen, line by line.
    /// - Returns: The exit code.
    /// - Throws: `CommandFailure` if the operation fails or does not end in time, `APIError` if it is refused.
    func carryOut(
        _ wish: ClusterOperation, of name: String, in session: Session, preview: (EtcdCluster) throws -> [String]
    ) async throws -> ExitCode {
        let connection = try await connection.connect(in: session)
        let cluster = try await Self.read(name, connection)
        var operation = wish
        operation.id = session.now().text(fractionDigits: 9) + "-" + String(UInt32.random(in: 0 ... .max), radix: 36)
        let query = RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: name)
        let annotations: Value.Members = [EtcdCluster.operationKey: .string(operation.request)]
        let record = try await connection.client.patch(
            ["metadata": ["annotations": .object(annotations)]], query, dryRun: isDryRun)
        guard !isDryRun else {
            for line in try preview(cluster) { try session.console.print(line) }
            return .success
        }
        guard waits else {
            try session.console.print("etcdcluster/\(name): \(wish.type.rawValue) requested")
            return .success
        }
        let result = try await follow(record, operation, query, connection, session)
        guard result.state == .succeeded else {
            throw CommandFailure("etcdcluster/\(name): \(wish.type.rawValue) failed: \(result.message)")
        }
        try session.console.print("etcdcluster/\(name): \(result.message)")
        return .success
    }

    private func follow(
        _ record: Value, _ operation: ClusterOperation, _ query: RecordQuery, _ connection: Connection,
        _ session: Session
    ) async throws -> ClusterOperation {
        let name: String = query.name ?? ""
        let type: String = operation.type.rawValue
        var progress = StatusLine(console: session.console)
        let finished = try await FollowedRecord<EtcdCluster>(
            client: connection.client, query: query, limit: timeout,
            late: { seen in
                "\(type) of etcdcluster/\(name) has not ended after \(timeout.goText) (\(seen)). It continues: see "
                    + connection.command("describe ec \(name)")
            }, gone: "etcdcluster/\(name) was deleted before the end of the operation"
        ).follow(after: record) { cluster, seen in
            let present = cluster.status.operation
            let isWaiting = cluster.metadata.annotations[EtcdCluster.operationKey] == operation.request
            guard isWaiting || present?.id == operation.id else {
                guard cluster.metadata.annotations[EtcdCluster.operationKey] == nil else { return false }
                throw CommandFailure(
                    "the request was removed from etcdcluster/\(name), or another operation has begun since: see "
                        + connection.command("events --for ec/\(name)"))
            }
            let line = isWaiting ? Self.waiting(cluster) : Self.progress(cluster)
            seen.replace(with: line)
            if present?.id == operation.id, present?.state != .running {
                try progress.finish()
                return true
            }
            try progress.show(line, in: line)
            return false
        }
        return finished.record.status.operation ?? ClusterOperation()
    }

    private static func waiting(_ cluster: EtcdCluster) -> String {
        guard let before = cluster.status.operation, before.state == .running else { return "requested" }
        return "waiting for the end of \(before.type.rawValue)"
    }

    private static func progress(_ cluster: EtcdCluster) -> String {
        if cluster.spec.paused { return "waiting until spec.paused is false" }
        let operation = cluster.status.operation ?? ClusterOperation()
        let all = operation.done.count + operation.members.count
        let isByMember = [.restart, .defragment].contains(operation.type)
        let count = isByMember && all > 1 ? "\(operation.done.count) of \(all) members done: " : ""
        return count + (cluster.status.conditions[.progressing]?.message ?? operation.type.rawValue)
    }
}

extension EtcdCluster {
    /// The members that an operation concerns, in the order in which the controller takes them: the leader last.
    func inTurn(_ names: [String], withLearners: Bool = false) -> [MemberStatus] {
        let learners = status.learners.filter { withLearners && (!names.isEmpty || $0.phase == .running) }
        let members = (status.members + learners).filter { names.isEmpty || names.contains($0.name) }
        return members.filter { $0.role != .leader } + members.filter { $0.role == .leader }
    }
}
