import Model

/// `lodestone undelete`: lists deleted clusters whose data is still there, and restores one.
///
/// A change that the deletion interrupted continues. A cluster that was turning TLS off gets a new CA for the remaining
/// steps, and a change to `tls.secretRef` needs a valid Secret first. During a change of users, the Secret
/// `deleted-users-UID` keeps the password of root until the undeletion or the end of the quarantine. A cluster that was
/// being recovered returns with its former data, or with the chosen backup if all members had it. A destination without
/// a complete copy is refused.
struct UndeleteCommand: Command {
    var cluster: String?
    var newName: String?
    var uid: String?
    var waits = true
    var timeout = Duration.seconds(120)
    var output = OutputFormat.table
    var isDryRun: Bool = false
    var connection = ConnectionOptions()

    static let name = "undelete"
    static let summary = "Restore a deleted cluster with its data"
    static let discussion = """
        The data of a deleted Local cluster stays in quarantine for 7 days, or as long as the controller's
        --quarantine-age, unless the deletionPolicy of the cluster was Delete. Without a name, the command lists these
        clusters. With a name, it creates the record again and starts the members with their data, at their former
        addresses.

        If another process or cluster uses a port of the members, the command names the port and changes nothing. The
        data is on the machines that ran the members; a machine that does not answer is not searched.
        """
    static let operands: [Operand<UndeleteCommand>] = [
        Operand("CLUSTER", \.cluster, "Name of the deleted EtcdCluster")
    ]
    static let options: [CommandOption<UndeleteCommand>] =
        [
            CommandOption(
                "as", \.newName, placeholder: "NAME", completing: .newRecord(EtcdCluster.kind),
                "Name of the new record; by default the former name"),
            CommandOption(
                "uid", \.uid, placeholder: "UID", "The deleted cluster, if several had this name; by default the last"),
            CommandOption("dry-run", \.isDryRun, "Let the controller check the new record; nothing is restored"),
            CommandOption("wait", \.waits, "Wait until the members serve; --wait=false returns at once"),
            CommandOption("timeout", \.timeout, "Maximum time to wait"),
            CommandOption("output", short: "o", \.output, "Format of the list, or of the restored record"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample("lodestone undelete", "List the deleted clusters whose data is still there."),
        CommandExample("lodestone undelete orders", "Restore the deleted cluster \"orders\"."),
    ]
    static let exitCodes = [ExitCode.unreachable, .timedOut]

    func complaint() -> String? {
        cluster == nil && (newName != nil || uid != nil) ? "name the deleted cluster to restore" : nil
    }

    func run(in session: Session) async throws -> ExitCode {
        let connection = try await connection.connect(in: session)
        let deleted = try await connection.client.deletedClusters(in: connection.namespace)
        guard let cluster else {
            try list(deleted, session)
            return .success
        }
        guard let found = deleted.first(where: { $0.name == cluster && (uid == nil || $0.uid == uid) }) else {
            throw CommandFailure(
                "no data of a deleted cluster \"\(cluster)\" exists in namespace \(connection.namespace); "
                    + "\(connection.command("undelete")) lists what is there. If it had backups, see \"lodestone "
                    + "restore --help\". If a migration had not filled it yet, see \"lodestone migrate --help\"")
        }
        let record = try Self.record(found, named: newName)
        let query = RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: record.metadata.name)
        var document = record.document
        document["status"] = nil
        let created: Value
        do {
            // With a manager of its own, the former labels do not make `apply --prune` delete the cluster again.
            created = try await connection.client.create(
                document, RecordQuery(EtcdCluster.kind, namespace: connection.namespace), as: "lodestone-undelete",
                dryRun: isDryRun)
        } catch let error as APIError where error.isAlreadyExists {
            throw CommandFailure(
                "etcdcluster/\(record.metadata.name) exists; choose another name for the deleted cluster with --as")
        }
        if record.spec.restore != nil {
            try session.console.note(
                "\(cluster) was deleted before its members had their data; its restore begins again")
        }
        guard waits, !isDryRun else {
            try session.console.show(
                created, as: output, or: "etcdcluster/\(record.metadata.name) created\(isDryRun ? " (dry run)" : "")")
            return .success
        }
        let former: EtcdCluster = try EtcdCluster(answer: found.record)
        let hadNoQuorum: Bool =
            former.status.recovery.map { $0.phase != .succeeded && $0.startTime == nil } ?? false
            && former.status.readyMembers <= former.status.members.count / 2 && !former.spec.hibernated
        let back: EtcdCluster = try await session.console.waiting(for: "the members") {
            try await follow(query, connection, hadNoQuorum: hadNoQuorum)
        }
        if !Self.isBack(back, hadNoQuorum: false) {
            try session.console.note(
                "\(cluster) was deleted before its recovery ended, and had no quorum; run "
                    + "\(connection.command("recover \(back.metadata.name)"))")
        } else if let refusal = back.retirementRefusal {
            try session.console.note(refusal)
        } else if former.spec.restore?.migrationRef != nil, former.status.recovery == nil,
            former.status.restore?.phase != .succeeded
        {
            try session.console.note("\(back.metadata.name) no longer follows its source, and accepts writes")
        }
        try session.console.show(
            back.document, as: output,
            or: "etcdcluster/\(back.metadata.name): \(back.status.phase.rawValue), revision "
                + "\(back.status.revision ?? 0), \(back.status.members.count.counted("member")) with the data of \(cluster)"
        )
        return .success
    }

    private func list(_ deleted: [DeletedCluster], _ session: Session) throws {
        switch output {
        case .name: for cluster in deleted { try session.console.print(cluster.name) }
        case .json, .yaml: try session.console.write(output.text(of: deleted.encoded))
        case .table, .wide:
            guard !deleted.isEmpty else {
                return try session.console.note("no data of deleted clusters exists")
            }
            var table = TextTable(["NAME", "DELETED", "KEPT UNTIL", "MEMBERS", "SIZE", "UID"], rightAligned: [3, 4])
            for cluster in deleted {
                table.add([
                    .init(cluster.name),
                    .init(cluster.deletionTime.map { "\((session.now() - $0).ageText) ago" } ?? "-"),
                    .init(cluster.expirationTime.map { "\($0)" } ?? "-"), .init("\(cluster.members.count)"),
                    .init(cluster.size.rounded), .init(cluster.uid),
                ])
            }
            for line in table.lines(session.console.paint) { try session.console.print(line) }
        }
    }

    /// The new record: the former one without what the controller and the API wrote.
    static func record(_ deleted: DeletedCluster, named newName: String?) throws -> EtcdCluster {
        let former = try EtcdCluster(copying: deleted.record)
        var record = EtcdCluster()
        record.metadata = ObjectMeta(name: newName ?? former.metadata.name, namespace: former.metadata.namespace)
        record.metadata.labels = former.metadata.labels
        record.metadata.annotations = former.metadata.annotations.filter { !$0.key.hasPrefix("lodestone.dev/") }
        record.spec = former.spec
        if !former.awaitsRestoredData {
            record.metadata.annotations[EtcdCluster.undeletionKey] = deleted.uid
            record.spec.restore = nil  // The members have their data.
        }
        // A protected cluster could be deleted only without its protection.
        record.spec.deletionProtection = nil
        return record
    }

    /// Waits until the members serve, are at rest, or have their data if they had no quorum.
    ///
    /// If the controller refuses, the new record is removed: it has no members.
    private func follow(_ query: RecordQuery, _ connection: Connection, hadNoQuorum: Bool) async throws -> EtcdCluster {
        let latest: EtcdCluster = try await pollState(every: .milliseconds(300), for: timeout) {
            try EtcdCluster(answer: try await connection.client.get(query))
        } until: { latest in
            Self.isBack(latest, hadNoQuorum: hadNoQuorum) || Self.isRefused(latest)
        }
        if Self.isBack(latest, hadNoQuorum: hadNoQuorum) { return latest }
        let message: String = latest.status.conditions[.ready]?.message ?? ""
        if Self.isRefused(latest) {
            _ = try await connection.client.delete(query, uid: latest.metadata.uid)
            throw CommandFailure(message)
        }
        throw CommandFailure(
            "etcdcluster/\(latest.metadata.name) does not serve after \(timeout.goText): \(message)", code: .timedOut)
    }

    private static func isBack(_ cluster: EtcdCluster, hadNoQuorum: Bool) -> Bool {
        [.running, .degraded, .hibernated, .retired].contains(cluster.status.phase)
            || hadNoQuorum && cluster.metadata.annotations[EtcdCluster.undeletionKey] == nil
    }

    private static func isRefused(_ cluster: EtcdCluster) -> Bool {
        cluster.status.conditions[.ready]?.reason == "UndeletionRefused" && cluster.status.incarnation.isEmpty
    }
}
