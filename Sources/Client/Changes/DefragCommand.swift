import Model

/// `lodestone defrag`: defragments members of a cluster.
struct DefragCommand: Command {
    var cluster = ""
    var members: [String] = []
    var request = OperationOptions()

    static let name = "defrag"
    static let summary = "Defragment the databases of members, one after the other"
    static let discussion = """
        Defragmentation gives the free part of a database file back to the file system. A member answers no requests
        meanwhile, for about 4 s per gigabyte. The controller therefore takes one member at a time, the leader last and
        after it handed over, and only if the others have a quorum. It waits for the end of running backups.

        \(OperationOptions.discussion)
        """
    static let operands: [Operand<DefragCommand>] = [
        Operand("CLUSTER", \.cluster, completing: .records(EtcdCluster.kind), "Name of the EtcdCluster"),
        Operand("MEMBER", \.members, "Names of members; all if not given"),
    ]
    static let options: [CommandOption<DefragCommand>] = OperationOptions.options.map { $0.within(\.request) }
    static let examples = [
        CommandExample("lodestone defrag orders --dry-run", "Show how much space the defragmentation would free."),
        CommandExample("lodestone defrag orders", "Defragment all members, one after the other."),
    ]
    static let exitCodes = OperationOptions.exitCodes

    func run(in session: Session) async throws -> ExitCode {
        var operation = ClusterOperation()
        (operation.type, operation.members) = (.defragment, members)
        return try await request.carryOut(operation, of: cluster, in: session) { cluster in
            cluster.inTurn(members).map { member in
                guard let size = member.dbSize, let used = member.dbSizeInUse else {
                    return "would defragment \(member.name): its size is unknown"
                }
                let free = ByteCount(max(0, size.bytes - used.bytes))
                return "would defragment \(member.name): \(size.rounded), of which \(free.rounded) are free"
            }
        }
    }
}
