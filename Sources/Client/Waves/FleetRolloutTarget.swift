import Model

/// The `EtcdRollout` of a command, with what all these commands do: read it, change it and follow it.
struct FleetRolloutTarget: Sendable {
    var name: String = ""
    var connection: ConnectionOptions = ConnectionOptions()
    var isDryRun: Bool = false

    static let operand: Operand<FleetRolloutTarget> = Operand(
        "ROLLOUT", \.name, completing: .records(EtcdRollout.kind), "Name of the EtcdRollout")
    static let options: [CommandOption<FleetRolloutTarget>] = ConnectionOptions.options.map { $0.within(\.connection) }

    /// The options of a command whose only work is `change`.
    static let changeOptions: [CommandOption<FleetRolloutTarget>] =
        [CommandOption("dry-run", \.isDryRun, "Let the controller check the change; nothing is stored")] + options

    /// Reads the record.
    ///
    /// - Throws: `CommandFailure` if it does not exist.
    func read(in session: Session) async throws -> (record: Value, connection: Connection) {
        let connection = try await connection.connect(in: session)
        guard let record = try await connection.client.find(query(connection)) else {
            throw CommandFailure(
                "there is no EtcdRollout \"\(name)\" in namespace \(connection.namespace); see "
                    + connection.command("get er"))
        }
        session.result?.track(record, from: connection.client)
        return (record, connection)
    }

    private func query(_ connection: Connection) -> RecordQuery {
        RecordQuery(EtcdRollout.kind, namespace: connection.namespace, name: name)
    }

    /// Changes the record and prints the sentence that `change` returns.
    ///
    /// - Throws: `CommandFailure` if the rollout has ended, unless `mayBeOver`.
    @discardableResult
    func change(
        mayBeOver: Bool = false, in session: Session, _ change: (inout EtcdRollout) throws -> String
    ) async throws -> (record: Value, connection: Connection) {
        let connection = try await read(in: session).connection
        var sentence = ""
        let record = try await connection.client.change(query(connection), dryRun: isDryRun) {
            (rollout: inout EtcdRollout) in
            guard mayBeOver || rollout.spec.isStanding || !rollout.status.phase.isFinal else {
                throw CommandFailure("etcdrollout/\(name) has ended: it is \(rollout.status.phase.rawValue)")
            }
            sentence = try change(&rollout)
        }
        try session.console.print("etcdrollout/\(name) \(sentence)\(isDryRun ? " (dry run)" : "")")
        return (record, connection)
    }

    /// Refuses what only a rollout with a change of its own can do.
    ///
    /// - Throws: `CommandFailure` for a standing rollout.
    func requireChange(of rollout: EtcdRollout) throws {
        guard rollout.spec.isStanding else { return }
        throw CommandFailure(
            "etcdrollout/\(name) has no change of its own. To undo a change, revert the manifests of the clusters and "
                + "apply them. To hold it, run \(rollout.metadata.command("rollout pause \(name)"))")
    }

    /// Shows the progress until the rollout ends or stops.
    ///
    /// - Throws: `CommandFailure` unless it has done what its spec asks for.
    func follow(_ record: Value, _ connection: Connection, for limit: Duration, in session: Session) async throws {
        let rollout: EtcdRollout = try await FollowedRecord<EtcdRollout>(
            client: connection.client, query: query(connection), limit: limit,
            late: { seen in
                "etcdrollout/\(name) has not ended after \(limit.goText) (\(seen.printable)). It continues"
            }, gone: "etcdrollout/\(name) was deleted before its end"
        ).follow(from: record) { rollout, seen in
            let status = rollout.status
            guard status.observedGeneration == rollout.metadata.generation else { return false }
            if status.phase.isFinal || status.phase == .stopped { return true }
            if seen.replace(with: status.message) { try session.console.note(status.message.printable) }
            return false
        }.record
        let end = "etcdrollout/\(name) is \(rollout.status.phase.rawValue): \(rollout.status.message.printable)"
        guard ["Completed", "Reverted"].contains(rollout.status.reason) else {
            let advice = FleetRolloutText(rollout, paint: session.console.paint).advice
            throw CommandFailure(
                ([advice.isEmpty ? end : end + (end.hasSuffix(".") ? "" : ".")] + advice).joined(separator: " "))
        }
        try session.console.print(end)
    }
}
