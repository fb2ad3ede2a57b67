import Model

/// `lodestone alarm list`: shows the active alarms of a cluster.
struct AlarmListCommand: Command {
    var cluster = ""
    var connection = ConnectionOptions()

    static let name = "alarm list"
    static let summary = "Show the active alarms of a cluster"
    static let discussion = """
        etcd raises NOSPACE if a database reaches its quota, and CORRUPT if the data of members differs. The whole cluster
        then rejects writes. The list is that of the last observation.
        """
    static let operands: [Operand<AlarmListCommand>] = [
        Operand("CLUSTER", \.cluster, completing: .records(EtcdCluster.kind), "Name of the EtcdCluster")
    ]
    static let options: [CommandOption<AlarmListCommand>] = ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [CommandExample("lodestone alarm list orders", "Show which members have an alarm.")]
    static let exitCodes = [ExitCode.unreachable]

    func run(in session: Session) async throws -> ExitCode {
        let cluster = try await OperationOptions.read(cluster, try await connection.connect(in: session))
        guard let time = cluster.status.observedTime else {
            throw CommandFailure("etcdcluster/\(cluster.metadata.name) was not observed yet")
        }
        session.result?.add([
            "cluster": .string(cluster.metadata.name), "observedTime": .string(time.description),
            "alarms": .array(cluster.status.alarms.map { $0.encoded }),
        ])
        let alarms = cluster.status.alarms.map { "\($0.type) \($0.member)" }
        for line in alarms { try session.console.print(line) }
        try session.console.note(
            "\(alarms.isEmpty ? "no alarms, " : "")observed \((session.now() - time).ageText) ago")
        return .success
    }
}
