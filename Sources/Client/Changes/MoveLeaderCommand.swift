import Model

/// `lodestone move-leader`: transfers the leadership of a cluster.
struct MoveLeaderCommand: Command {
    var cluster = ""
    var member: String?
    var request = OperationOptions()

    static let name = "move-leader"
    static let summary = "Transfer the leadership of a cluster to another member"
    static let discussion = """
        Without MEMBER the member with the newest data leads next. Clients stay connected; requests wait for a moment.

        \(OperationOptions.discussion)
        """
    static let operands: [Operand<MoveLeaderCommand>] = [
        Operand("CLUSTER", \.cluster, completing: .records(EtcdCluster.kind), "Name of the EtcdCluster"),
        Operand("MEMBER", \.member, "Name of the next leader"),
    ]
    static let options: [CommandOption<MoveLeaderCommand>] = OperationOptions.options.map { $0.within(\.request) }
    static let examples = [
        CommandExample("lodestone move-leader orders orders-2", "Make orders-2 the leader.")
    ]
    static let exitCodes = OperationOptions.exitCodes

    func run(in session: Session) async throws -> ExitCode {
        var operation = ClusterOperation()
        (operation.type, operation.members) = (.moveLeader, member.map { [$0] } ?? [])
        return try await request.carryOut(operation, of: cluster, in: session) { cluster in
            let leader = cluster.status.leader
            if member == leader { return ["\(leader) leads already"] }
            if leader.isEmpty { return ["would wait until the members agree on a leader"] }
            return ["would move the leadership from \(leader) to \(member ?? "the member with the newest data")"]
        }
    }
}
