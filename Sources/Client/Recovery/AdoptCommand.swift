import Model

/// `lodestone adopt`: makes a new record take over existing members with its name.
struct AdoptCommand: Command {
    var cluster = ""
    var incarnation: String?
    var isDryRun = false
    var waits = true
    var timeout = Duration.seconds(120)
    var connection = ConnectionOptions()

    static let name = "adopt"
    static let summary = "Take over the existing members of a cluster whose record was lost"
    static let discussion = """
        For an etcd that kubeadm, k3s or another system runs, use "lodestone import" instead.

        If the record of a Local cluster is lost, for example with the controller's record store, its members keep
        running and their data stays in the data directory. Apply the manifest of the cluster again: the new record
        starts no members and reports MembersExist. This command makes the record take over the existing members with
        their data, addresses and cluster ID. Running members are not restarted; stopped members are started.

        Nothing is changed if the members cannot be identified with certainty; the error names the reason.

        A member whose data is missing is reported and not started. Members with TLS do restart, because the key of
        their authority is lost too: they and their clients get new certificates. With kubectl, set the annotation
        lodestone.dev/adopt to "true" or to an incarnation.
        """
    static let operands: [Operand<AdoptCommand>] = [
        Operand("CLUSTER", \.cluster, completing: .records(EtcdCluster.kind), "Name of the EtcdCluster")
    ]
    static let options: [CommandOption<AdoptCommand>] =
        [
            CommandOption(
                "incarnation", \.incarnation, placeholder: "TOKEN",
                "Incarnation of the members, if several earlier clusters had this name"),
            CommandOption("dry-run", \.isDryRun, "Check the request on the controller, but change nothing"),
            CommandOption("wait", \.waits, "Wait until the members serve; --wait=false returns at once"),
            CommandOption("timeout", \.timeout, "Maximum time to wait"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample("lodestone adopt orders", "Take over the members of the earlier cluster \"orders\".")
    ]
    static let exitCodes = [ExitCode.unreachable, .timedOut]

    func run(in session: Session) async throws -> ExitCode {
        let connection = try await connection.connect(in: session)
        let query = RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: cluster)
        guard let document = try await connection.client.find(query) else {
            throw CommandFailure(
                "there is no cluster \"\(cluster)\" in namespace \(connection.namespace); apply its manifest first, or "
                    + "use \"lodestone import\" for an etcd that another system runs")
        }
        let before = try EtcdCluster(answer: document)
        guard before.spec.provider == .local else {
            throw CommandFailure("etcdcluster/\(cluster) is Imported; only Local clusters have members to adopt")
        }
        let wish = incarnation ?? "true"
        _ = try await connection.client.change(query, dryRun: isDryRun) { (record: inout EtcdCluster) in
            guard record.status.incarnation.isEmpty else {
                throw CommandFailure("etcdcluster/\(cluster) has its own members already; nothing was changed")
            }
            record.metadata.annotations[EtcdCluster.adoptionKey] = wish
        }
        guard waits, !isDryRun else {
            try session.console.print("etcdcluster/\(cluster): adoption requested\(isDryRun ? " (dry run)" : "")")
            return .success
        }
        let adopted = try await session.console.waiting(for: "the members") {
            try await follow(query, connection, since: Self.refusal(of: before))
        }
        try session.console.print("etcdcluster/\(cluster): \(adopted.status.lastOperation?.description ?? "adopted")")
        return .success
    }

    /// Waits until the members serve.
    ///
    /// An unchanged refusal of an earlier request is ignored until the time limit.
    private func follow(
        _ query: RecordQuery, _ connection: Connection, since former: String?
    ) async throws -> EtcdCluster {
        let latest: EtcdCluster = try await pollState(every: .milliseconds(300), for: timeout) {
            guard let document = try await connection.client.find(query) else {
                throw CommandFailure("etcdcluster/\(cluster) was deleted before its members were adopted")
            }
            return try EtcdCluster(answer: document)
        } until: { latest in
            Self.serves(latest) || ![nil, former].contains(Self.refusal(of: latest))
        }
        if Self.serves(latest) { return latest }
        if let refusal = Self.refusal(of: latest) {
            // Without the request, the record reports its members again.
            _ = try await connection.client.change(query) { (record: inout EtcdCluster) in
                record.metadata.annotations[EtcdCluster.adoptionKey] = nil
            }
            throw CommandFailure("etcdcluster/\(cluster): \(refusal)")
        }
        let message: String = latest.status.conditions[.ready]?.message ?? ""
        let state: String =
            latest.status.incarnation.isEmpty
            ? "has not adopted its members" : "has adopted its members, but they do not serve"
        throw CommandFailure("etcdcluster/\(cluster) \(state) after \(timeout.goText): \(message)", code: .timedOut)
    }

    private static func serves(_ cluster: EtcdCluster) -> Bool {
        !cluster.status.incarnation.isEmpty && [.running, .degraded].contains(cluster.status.phase)
    }

    /// Why the controller refused the adoption; nil if it did not.
    private static func refusal(of cluster: EtcdCluster) -> String? {
        guard let ready = cluster.status.conditions[.ready], ready.reason == "AdoptionRefused" else { return nil }
        return ready.message
    }
}
