import Model

/// `lodestone restart`: restarts members of a Local cluster.
struct RestartCommand: Command {
    var cluster = ""
    var members: [String] = []
    var request = OperationOptions()

    static let name = "restart"
    static let summary = "Restart members of a cluster, one after the other"
    static let discussion = """
        The controller restarts one member at a time, the leader last, and waits until it serves again. It restarts a
        member only if the others have a quorum. Without MEMBER it restarts all members. Only Local clusters can be
        restarted.

        \(OperationOptions.discussion)
        """
    static let operands: [Operand<RestartCommand>] = [
        Operand("CLUSTER", \.cluster, completing: .records(EtcdCluster.kind), "Name of the EtcdCluster"),
        Operand("MEMBER", \.members, "Names of members; all if not given"),
    ]
    static let options: [CommandOption<RestartCommand>] = OperationOptions.options.map { $0.within(\.request) }
    static let examples = [
        CommandExample("lodestone restart orders", "Restart all members, one after the other."),
        CommandExample("lodestone restart orders orders-1", "Restart one member."),
    ]
    static let exitCodes = OperationOptions.exitCodes

    func run(in session: Session) async throws -> ExitCode {
        var operation = ClusterOperation()
        (operation.type, operation.members) = (.restart, members)
        return try await request.carryOut(operation, of: cluster, in: session) { cluster in
            let isAlone = cluster.status.members.count == 1
            return cluster.inTurn(members, withLearners: true).map { member in
                let effect =
                    isAlone && member.role != .learner
                    ? "the cluster does not serve until it is back"
                    : member.role == .leader ? "hands over the leadership first" : "the others continue to serve"
                return "would restart \(member.name): \(effect)"
            }
        }
    }
}
