import Model

/// `lodestone remove-member`: removes a member that the controller has not added.
struct RemoveMemberCommand: Command {
    var cluster: String = ""
    var member: String = ""
    var request: OperationOptions = OperationOptions()

    static let name: String = "remove-member"
    static let summary: String = "Remove a member that was added to a Local cluster by hand"
    static let discussion: String = """
        The member leaves the member list of etcd; its files stay where they are. A voting member is removed only if the
        others keep the quorum. Members that the controller runs leave with "lodestone scale".

        A member of spec.learners joins again, with a new copy of the data. Use this if its file is much larger than those
        of the other members: etcd does not defragment a learner.

        \(OperationOptions.discussion)
        """
    static let operands: [Operand<RemoveMemberCommand>] = [
        Operand("CLUSTER", \.cluster, completing: .records(EtcdCluster.kind), "Name of the EtcdCluster"),
        Operand("MEMBER", \.member, "Name of the member, or its ID if it has never started"),
    ]
    static let options: [CommandOption<RemoveMemberCommand>] = OperationOptions.options.map { $0.within(\.request) }
    static let examples: [CommandExample] = [
        CommandExample("lodestone remove-member orders 8e9e05c52164694d", "Remove a learner that has never started.")
    ]
    static let exitCodes: [ExitCode] = OperationOptions.exitCodes

    func run(in session: Session) async throws -> ExitCode {
        var operation = ClusterOperation()
        (operation.type, operation.members) = (.removeMember, [member])
        return try await request.carryOut(operation, of: cluster, in: session) { _ in
            ["would remove \(member.inert) from the member list"]
        }
    }
}
