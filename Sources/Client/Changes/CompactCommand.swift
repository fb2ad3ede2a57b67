import Model

/// `lodestone compact`: removes old revisions of a cluster.
struct CompactCommand: Command {
    var cluster = ""
    var revision: Int?
    var keep: Duration?
    var isAll: Bool = false
    var request = OperationOptions()

    static let name = "compact"
    static let summary = "Remove old revisions of a cluster"
    static let discussion = """
        The newest value of every key stays. Watches, mirrors and reads that need a removed revision fail, so keep the
        time that your clients may be disconnected. Without an option the controller keeps the time of
        spec.maintenance.compaction, or one hour. The database files stay as large as they are: run "lodestone defrag"
        afterwards.

        \(OperationOptions.discussion)
        """
    static let operands: [Operand<CompactCommand>] = [
        Operand("CLUSTER", \.cluster, completing: .records(EtcdCluster.kind), "Name of the EtcdCluster")
    ]
    static let options: [CommandOption<CompactCommand>] =
        [
            CommandOption("revision", \.revision, placeholder: "NUMBER", "Oldest revision to keep"),
            CommandOption("keep", \.keep, "Age up to which revisions are kept, such as 30m"),
            CommandOption("all", \.isAll, "Keep only the newest revision; clients that are behind must read again"),
        ] + OperationOptions.options.map { $0.within(\.request) }
    static let examples = [
        CommandExample("lodestone compact orders --keep 30m", "Remove the revisions that are older than 30 minutes.")
    ]
    static let exitCodes = OperationOptions.exitCodes

    func complaint() -> String? {
        if revision != nil, keep != nil { return "use either --revision or --keep" }
        if isAll, revision != nil || keep != nil { return "use --all without --revision and --keep" }
        return revision.map { $0 < 1 } ?? false ? "--revision: the first revision is 1" : nil
    }

    func run(in session: Session) async throws -> ExitCode {
        var operation = ClusterOperation()
        (operation.type, operation.revision, operation.keep) = (.compact, revision.map { Int64($0) }, keep)
        operation.all = isAll ? true : nil
        let now = session.now()
        return try await request.carryOut(operation, of: cluster, in: session) { cluster in
            guard !isAll else { return ["would remove all revisions except the newest one"] }
            let age = keep ?? cluster.spec.maintenance?.compaction?.keep ?? CompactionRule().keep
            let samples = cluster.status.maintenance?.revisions ?? []
            guard let oldest = operation.revision ?? samples.revision(at: now - age) else {
                return [
                    "the revision of \(age.goText) ago is not in the record; the controller looks for it in backups"
                ]
            }
            let newest = cluster.status.revision.map { " of \($0)" } ?? ""
            return ["would remove the revisions before \(oldest)\(newest)"]
        }
    }
}
