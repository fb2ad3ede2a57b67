import Archive
import Model

/// `lodestone backup seal`: encrypts what a cluster has stored without encryption.
struct BackupSealCommand: Command {
    var cluster: String = ""
    var includesFormerKeys: Bool = false
    var allowsUnencrypted: Bool = false
    var isDryRun: Bool = false
    var timeout: Duration = .seconds(3600)
    var output: OutputFormat = .table
    var waits: Bool = true
    var connection: ConnectionOptions = ConnectionOptions()

    static let name: String = "backup seal"
    static let summary: String = "Encrypt the backups and the change log that were stored without encryption"
    static let discussion: String = """
        The controller encrypts backups, change log and undo records with the current key of spec.backup.encryption, in
        the first storage, the copies and former storages. It deletes an object only after it has read the encrypted one
        back, and continues after a restart. It first waits for running restores of the cluster.

        It also authenticates the manifests that earlier releases have written, after it has compared each with its
        database. For that, it stores the data of these backups again. It leaves an unencrypted object that is later
        than encrypted ones, because anyone who may write to the storage can have added it.

        In a bucket with versions, the controller also removes the unencrypted versions of deleted objects permanently,
        including those of backups that retention has deleted.

        Objects that are locked, damaged or in an append-only storage stay as they are, and the exit code is 1. Run the
        command again after their locks have ended.
        """
    static let operands: [Operand<BackupSealCommand>] = [
        Operand("CLUSTER", \.cluster, completing: .records(EtcdCluster.kind), "Name of the EtcdCluster")
    ]
    static let options: [CommandOption<BackupSealCommand>] =
        [
            CommandOption(
                "former-keys", \.includesFormerKeys,
                "Also give the current key to objects that have an older key or that of a former Secret, node files included"
            ),
            CommandOption(
                StorageTrust.option, \.allowsUnencrypted,
                "Also encrypt objects that are later than encrypted ones, because encryption was turned off for a time"),
            CommandOption("wait", \.waits, "Wait until the storages are sealed; --wait=false returns at once"),
            CommandOption("timeout", \.timeout, "Maximum time to wait"),
            CommandOption("dry-run", \.isDryRun, "Show what the controller has last found, and change nothing"),
            CommandOption("output", short: "o", \.output, "Format of the cluster"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples: [CommandExample] = [
        CommandExample("lodestone backup seal prod", "Encrypt what was stored before encryption was turned on."),
        CommandExample("lodestone backup seal prod --former-keys", "Stop using a key that others may know."),
    ]
    static let exitCodes: [ExitCode] = [.unreachable, .timedOut]

    func run(in session: Session) async throws -> ExitCode {
        let connection: Connection = try await connection.connect(in: session)
        let query: RecordQuery = RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: cluster)
        let request: SealingRequest = SealingRequest(
            at: session.now(), includesFormerKeys: includesFormerKeys, allowsUnencrypted: allowsUnencrypted)
        let record: Value = try await connection.client.change(query, dryRun: isDryRun) { (record: inout EtcdCluster) in
            if let obstacle = SealingRequest.obstacle(in: record) {
                throw CommandFailure("EtcdCluster \"\(cluster)\" cannot be sealed: \(obstacle)")
            }
            record.metadata.annotations[SealingRequest.key] = request.text
        }
        guard !isDryRun else {
            let known: String? = try EtcdCluster(answer: record).status.conditions[.encrypted]?.message
            let text: String = "\(record.reference) would be sealed (dry run): "
            try session.console.show(record, as: output, or: text + (known ?? "its storages are not listed yet").inert)
            return .success
        }
        guard waits else {
            try session.console.show(record, as: output, or: "\(record.reference): sealing requested")
            return .success
        }
        let (sealed, document) = try await session.console.waiting(for: "the sealing of \(record.reference)") {
            try await FollowedRecord<EtcdCluster>(
                client: connection.client, query: query, limit: timeout,
                late: { _ in "\(record.reference) is not sealed after \(timeout.goText). The sealing continues" },
                gone: "\(record.reference) was deleted before it was sealed"
            ).follow(after: record) { latest, _ in SealingRequest(of: latest) == nil }
        }
        let result: Condition? = sealed.status.conditions[.encrypted]
        guard let result, request.isMet(by: result) else {
            let cause: String = result?.message ?? "spec.backup.encryption was removed"
            throw CommandFailure("\(record.reference) is not sealed completely: \(cause)")
        }
        try session.console.show(document, as: output, or: "\(record.reference) is sealed: \(result.message.inert)")
        if result.reason == SealingRequest.formerKeysReason {
            try session.console.note(
                "if others may know a former key, run " + connection.command("backup seal \(cluster) --former-keys"))
        }
        return .success
    }
}
