import Model

/// `lodestone accept`: accepts that the revision of a cluster went back.
struct AcceptCommand: Command {
    var cluster: String = ""
    var lostRevision: Int?
    var timeout: Duration = .seconds(120)
    var isDryRun: Bool = false
    var waits: Bool = true
    var connection: ConnectionOptions = ConnectionOptions()

    static let name: String = "accept"
    static let summary: String = "Accept that a cluster lost data and serves an older or another history"
    static let discussion: String = """
        A cluster whose members started without data, or with an old snapshot, has the finding RevisionWentBack. Its
        earlier backups are kept and stay the latest ones. This command ends the finding: a new backup of the present
        data becomes the latest one and begins a new change log. The earlier backups stay until you delete them.

        Until then, retention removes none of the earlier backups, the change log is not continued, and new backups are
        stored apart, in an incarnation that ends with "-unaccepted". Afterwards the incarnation ends with "-accepted-"
        and a number, and --latest and points in time mean the present data. To restore the former data then, use
        --from-backup, or --source-cluster with the --incarnation that "lodestone describe eb" shows.

        With kubectl, set the annotation lodestone.dev/accept-loss-of-revision to status.history.highestRevision.
        """
    static let operands: [Operand<AcceptCommand>] = [
        Operand("CLUSTER", \.cluster, completing: .records(EtcdCluster.kind), "Name of the EtcdCluster")
    ]
    static let options: [CommandOption<AcceptCommand>] =
        [
            CommandOption(
                "lost-revision", \.lostRevision, placeholder: "NUMBER",
                "Accept only the loss of this revision, as the finding names it"),
            CommandOption("dry-run", \.isDryRun, "Show which revision would be given up, but change nothing"),
            CommandOption("wait", \.waits, "Wait until the finding ends; --wait=false returns at once"),
            CommandOption("timeout", \.timeout, "Maximum time to wait"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples: [CommandExample] = [
        CommandExample("lodestone accept orders", "Keep the present data of \"orders\", and give up the former data.")
    ]
    static let exitCodes: [ExitCode] = [.unreachable, .timedOut]

    func run(in session: Session) async throws -> ExitCode {
        let connection = try await connection.connect(in: session)
        let query = RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: cluster)
        let subject = "etcdcluster/\(cluster)"
        let asked = try await connection.client.change(query, dryRun: isDryRun) { (record: inout EtcdCluster) in
            guard let history = record.history, history.wentBack else {
                throw CommandFailure("\(subject): its revision did not go back; nothing was changed")
            }
            guard lostRevision.map({ Int64($0) == history.highestRevision }) ?? true else {
                throw CommandFailure(
                    "\(subject) lost revision \(history.highestRevision), not \(lostRevision ?? 0); nothing was changed"
                )
            }
            record.metadata.annotations[EtcdCluster.acceptedLoss] = String(history.highestRevision)
        }
        guard waits, !isDryRun else {
            let lost: String = asked[path: "metadata", "annotations", EtcdCluster.acceptedLoss]?.string ?? ""
            let verb: String = isDryRun ? "would be accepted (dry run)" : "is accepted as soon as a member serves"
            try session.console.print("\(subject): the loss of revision \(lost) \(verb)")
            return .success
        }
        let ended = try await session.console.waiting(for: "a member of \(subject)") {
            try await FollowedRecord<EtcdCluster>(
                client: connection.client, query: query, limit: timeout,
                late: { _ in "\(subject): the loss is accepted as soon as a member serves" },
                gone: "\(subject) was deleted"
            ).follow(after: asked) { latest, _ in latest.history?.wentBack != true }.record
        }
        let revision = ended.history?.highestRevision ?? 0
        try session.console.print("\(subject): the loss is accepted; the history continues at revision \(revision)")
        return .success
    }
}
