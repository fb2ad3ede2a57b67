import Model

/// `lodestone scale`: changes the number of members of a cluster.
struct ScaleCommand: Command {
    var targets: [String] = []
    var size: Int?
    var present: Int?
    var isDryRun = false
    var waits: Bool = false
    var timeout: Duration = .seconds(3600)
    var connection = ConnectionOptions()

    static let name = "scale"
    static let summary = "Change the number of members of clusters"
    static let discussion = """
        The command sets spec.size. The controller then adds members one after the other, or removes those with the
        highest numbers. With --current the command changes the size only if spec.size has this value now.
        """
    static let operands: [Operand<ScaleCommand>] = [
        Operand(
            "CLUSTER", \.targets, required: true, completing: .targets,
            "Clusters to scale: \"orders\", \"ec orders\" or \"ec/orders\"")
    ]
    static let options: [CommandOption<ScaleCommand>] =
        [
            CommandOption("size", \.size, placeholder: "NUMBER", "New number of members: 1, 3, 5 or 7"),
            CommandOption(
                "current", \.present, placeholder: "NUMBER",
                "Required current size; with another size nothing is changed"),
            CommandOption("dry-run", \.isDryRun, "Let the controller check the change; nothing is stored"),
            CommandOption("wait", \.waits, "Wait until the clusters have the new size, and show the progress"),
            CommandOption("timeout", \.timeout, "Maximum time to wait for each cluster"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample("lodestone scale orders --size 5 --wait", "Scale the cluster \"orders\" to 5 members.")
    ]
    static let exitCodes = [ExitCode.unreachable, .timedOut]

    func complaint() -> String? {
        guard let size else { return "--size NUMBER is missing: use 1, 3, 5 or 7" }
        return size < 1 ? "--size: \(size) is not valid; use 1, 3, 5 or 7" : nil
    }

    func run(in session: Session) async throws -> ExitCode {
        let first: String = targets.first ?? ""
        let hasKind: Bool = targets.count > 1 ? !RecordTargets.isName(first) : RegisteredKind.named(first) != nil
        let named = try RecordTargets(
            hasKind && !first.contains("/") ? targets : RecordTargets.clusters(targets), command: Self.name)
        guard named.areNamed, named.targets.allSatisfy({ $0.kind.kind == EtcdCluster.kind }) else {
            throw UsageError(
                "give the names of clusters, such as ec/orders; only clusters have a size", command: Self.name)
        }
        let connection = try await connection.connect(in: session)
        var scaled: [(query: RecordQuery, record: Value)] = []
        for target in named.targets {
            let query = RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: target.name)
            let record = try await connection.client.change(query, dryRun: isDryRun) { (cluster: inout EtcdCluster) in
                if let present, cluster.spec.size != present {
                    throw CommandFailure(
                        "etcdcluster/\(target.name ?? ""): spec.size is "
                            + "\(cluster.spec.size.map { "\($0)" } ?? "unset"), but --current requires \(present); "
                            + "nothing was changed")
                }
                cluster.spec.size = size
            }
            try session.console.print("\(record.reference) scaled\(isDryRun ? " (dry run)" : "")")
            scaled.append((query, record))
        }
        guard waits, !isDryRun else { return .success }
        for (query, record) in scaled { try await follow(record, query, connection.client, session.console) }
        return .success
    }

    private func follow(_ record: Value, _ query: RecordQuery, _ client: APIClient, _ console: Console) async throws {
        let reference: String = record.reference
        try await FollowedRecord<EtcdCluster>(
            client: client, query: query, limit: timeout,
            late: { seen in "\(reference) is not scaled after \(timeout.goText) (\(seen)). The change continues" },
            gone: "\(reference) was deleted before it was scaled"
        ).follow(from: record) { cluster, seen in
            guard let condition = cluster.status.conditions[.progressing],
                condition.observedGeneration ?? 0 >= cluster.metadata.generation ?? 0
            else { return false }
            let isCarriedOut: Bool = cluster.status.observedGeneration ?? 0 >= cluster.metadata.generation ?? 0
            // A cluster waits for its wave only after all other work.
            let hasEnded: Bool =
                condition.status == .false && isCarriedOut || condition.reason == EtcdRollout.waitReason
            if hasEnded, cluster.status.members.count == cluster.spec.size { return true }
            if seen.replace(with: condition.message) { try console.note("\(reference): \(condition.message)") }
            return false
        }
        try console.print("\(reference) has \(size ?? 0) \(size == 1 ? "member" : "members")")
    }
}
