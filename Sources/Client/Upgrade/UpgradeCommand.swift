import Model

/// `lodestone upgrade`: changes the etcd version of a cluster.
struct UpgradeCommand: Command {
    var cluster = ""
    var version: String?
    var isDryRun = false
    var retries: Bool = false
    var rehearses: Bool = false
    var waits = false
    var timeout = Duration.seconds(3600)
    var connection = ConnectionOptions()

    static let name = "upgrade"
    static let summary = "Change the etcd version of a Local cluster"
    static let discussion = """
        The command sets spec.version. The controller compares all members, makes a backup, and restarts one member
        after the other with the new version, the leader last. If something is worse than before, it stops and reports
        what you can do. Over several minor versions, it takes the steps in between.

        From 3.7 to 3.6, and from 3.6 to 3.5, it uses etcd's downgrade: all members convert their data before the first
        one restarts. Each downgrade takes one minor version. Older minor versions have no way back once all members
        run the newer one.

        --rehearse first starts the new version on a copy of each voting member, without a network, and stops unless
        all copies serve the same data as before. It sets spec.rehearseUpgrades, which stays set for later upgrades.

        --retry continues a change of the version or of other settings that has stopped. If no member has the new
        version, the members are compared and backed up again.

        With --dry-run, the controller shows the plan and the present state, and nothing is changed. The change
        continues if you interrupt the command.
        """
    static let operands: [Operand<UpgradeCommand>] = [
        Operand("CLUSTER", \.cluster, completing: .records(EtcdCluster.kind), "Name of the EtcdCluster")
    ]
    static let options: [CommandOption<UpgradeCommand>] =
        [
            CommandOption("to", \.version, placeholder: "VERSION", "New etcd version, such as 3.5.30"),
            CommandOption("rehearse", \.rehearses, "Try the version on a copy of each member first"),
            CommandOption("retry", \.retries, "Try a stopped change again; instead of --to"),
            CommandOption("dry-run", \.isDryRun, "Show the plan; nothing is changed"),
            CommandOption("wait", \.waits, "Wait until all members have the version, and show the progress"),
            CommandOption("timeout", \.timeout, "Maximum time to wait"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample("lodestone upgrade orders --to 3.5.30 --dry-run", "Show what an upgrade would do."),
        CommandExample("lodestone upgrade orders --to 3.5.30 --wait", "Upgrade a cluster and wait for the end."),
        CommandExample("lodestone upgrade orders --retry --wait", "Try a stopped upgrade again."),
    ]
    static let exitCodes = [ExitCode.unreachable, .timedOut]

    func complaint() -> String? {
        if retries, rehearses { return "--retry keeps spec.rehearseUpgrades; leave out --rehearse" }
        if retries {
            return version != nil || isDryRun ? "--retry keeps spec.version; leave out --to and --dry-run" : nil
        }
        return version == nil ? "--to VERSION is missing, such as --to 3.5.30" : nil
    }

    func run(in session: Session) async throws -> ExitCode {
        let connection = try await connection.connect(in: session)
        let query = RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: cluster)
        var client: APIClient = connection.client
        client.showOutline = { try session.console.print($0) }
        if retries { return try await retry(query, connection.client, session) }
        var isSame = false
        let record = try await client.change(query, dryRun: isDryRun) { (record: inout EtcdCluster) in
            guard record.spec.provider == .local else {
                throw CommandFailure(
                    "etcdcluster/\(cluster) is Imported: upgrade its members with the system that runs them"
                        + (rehearses
                            ? "; to rehearse that, use the command rehearse on the machine of each member" : ""))
            }
            isSame = record.spec.version == version
            if let permit = record.downgradePermit(for: version) {
                record.metadata.annotations[EtcdCluster.downgradeKey] = permit
            }
            record.spec.version = version
            if rehearses { record.spec.rehearseUpgrades = true }
        }
        let wanted = version ?? ""
        guard !isDryRun else {
            let end = isSame ? "spec.version is \(wanted) already" : "nothing was changed (dry run)"
            try session.console.print("\(record.reference): \(end)")
            return .success
        }
        guard waits else {
            let start = isSame ? "spec.version is \(wanted) already" : "the change to etcd \(wanted) begins"
            let stored = try EtcdCluster(answer: record)
            let next =
                isSame && Self.isStopped(stored)
                ? "the change has stopped; to try again, run \(stored.metadata.command("upgrade \(cluster) --retry"))"
                : "to follow it, run \(Self.following(stored))"
            try session.console.print("\(record.reference): \(start); \(next)")
            return .success
        }
        return try await follow(record, query, connection.client, session)
    }

    /// The command that waits for the stored version; it changes nothing, and so names no manifest.
    private static func following(_ cluster: EtcdCluster) -> ShellCommand {
        let plain: ObjectMeta = ObjectMeta(name: cluster.metadata.name, namespace: cluster.metadata.namespace)
        return plain.command("upgrade \(plain.name) --to \(cluster.spec.version ?? "") --wait")
    }

    private static func isStopped(_ cluster: EtcdCluster) -> Bool {
        guard let change = cluster.status.rollout, change.completionTime == nil else { return false }
        return !change.stopReason.isEmpty || cluster.status.conditions[.progressing]?.status == .false
    }

    private func retry(_ query: RecordQuery, _ client: APIClient, _ session: Session) async throws -> ExitCode {
        let stored = try EtcdCluster(answer: try await client.get(query))
        guard Self.isStopped(stored) else {
            let state = stored.status.conditions[.progressing].map { " (\($0.message))" } ?? ""
            throw CommandFailure("etcdcluster/\(cluster) has no stopped change to try again\(state)")
        }
        let request: Value = .object([EtcdCluster.retryKey: .string("\(session.now())")])
        let record = try await client.patch(["metadata": ["annotations": request]], query)
        guard !waits else { return try await follow(record, query, client, session) }
        let follow: ShellCommand = Self.following(stored)
        try session.console.print("\(record.reference): the change is tried again; to follow it, run \(follow)")
        return .success
    }

    private func follow(
        _ record: Value, _ query: RecordQuery, _ client: APIClient, _ session: Session
    ) async throws -> ExitCode {
        let name: String = cluster
        let wanted: String = record[path: "spec", "version"]?.string ?? ""
        try await FollowedRecord<EtcdCluster>(
            client: client, query: query, limit: timeout,
            late: { seen in
                "etcdcluster/\(name) has not changed to etcd \(wanted) after \(timeout.goText) (\(seen)). The "
                    + "change continues"
            }, gone: "etcdcluster/\(name) was deleted before the change was complete"
        ).follow(from: record) { cluster, seen in
            let generation = cluster.metadata.generation ?? 0
            // Until the controller has taken a retry, the status shows the former attempt.
            guard cluster.metadata.annotations[EtcdCluster.retryKey] == nil else { return false }
            // A change of certificates has no generation of its own.
            let isRetrying = retries && cluster.status.conditions[.progressing]?.reason != "UpToDate"
            if cluster.status.observedGeneration ?? 0 >= generation, !isRetrying { return true }
            guard let condition = cluster.status.conditions[.progressing],
                condition.observedGeneration ?? 0 >= generation
            else { return false }
            if condition.status == .false, condition.reason != "UpToDate" {
                throw CommandFailure("etcdcluster/\(name): \(condition.reason): \(condition.message)")
            }
            if seen.replace(with: condition.message) { try session.console.note("\(condition.message)") }
            return false
        }
        try session.console.print("etcdcluster/\(name) runs etcd \(wanted)")
        return .success
    }
}
