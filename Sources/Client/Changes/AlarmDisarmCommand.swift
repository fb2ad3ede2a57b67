import Model

/// `lodestone alarm disarm`: disarms the alarms of a cluster.
struct AlarmDisarmCommand: Command {
    var cluster = ""
    var request = OperationOptions()

    static let name = "alarm disarm"
    static let summary = "Disarm the alarms of all members of a cluster"
    static let discussion = """
        The cluster accepts writes again. A member whose database is still full raises the alarm again with the next
        write: run "lodestone compact" and "lodestone defrag" first. The alarm CORRUPT ends only if a comparison since
        the alarm shows that all members hold the same data: repair them, and run "lodestone inspect CLUSTER consistency"
        first. A freeze that a migration without a record here has left behind ends too.

        \(OperationOptions.discussion)
        """
    static let operands: [Operand<AlarmDisarmCommand>] = [
        Operand("CLUSTER", \.cluster, completing: .records(EtcdCluster.kind), "Name of the EtcdCluster")
    ]
    static let options: [CommandOption<AlarmDisarmCommand>] = OperationOptions.options.map { $0.within(\.request) }
    static let examples = [CommandExample("lodestone alarm disarm orders", "Accept writes again.")]
    static let exitCodes = OperationOptions.exitCodes

    func run(in session: Session) async throws -> ExitCode {
        var operation = ClusterOperation()
        operation.type = .disarm
        return try await request.carryOut(operation, of: cluster, in: session) { cluster in
            let members = cluster.status.alarms.filter { $0.type == "NOSPACE" }.map(\.member)
            let isCorrupt = cluster.status.alarms.contains { alarm in
                alarm.type == "CORRUPT" && !RaisedAlarm.isFreezeTag(MemberID(text: alarm.member) ?? .noMember)
            }
            return (members.isEmpty ? ["no member has the alarm NOSPACE"] : members.map { "would disarm \($0)" })
                + (isCorrupt ? ["would disarm the alarm CORRUPT if all members are proven to hold the same data"] : [])
        }
    }
}
