import Model

/// `lodestone rollout status`: shows the progress of an EtcdRollout.
struct FleetRolloutStatusCommand: Command {
    var target: FleetRolloutTarget = FleetRolloutTarget()
    var listsAll: Bool = false
    var waits: Bool = false
    var timeout: Duration = .seconds(86400)

    static let name: String = "rollout status"
    static let summary: String = "Show the waves and clusters of a rollout"
    static let discussion: String = """
        Of more than 40 clusters, the command lists those that change, wait, have failed or are left out. With --wait,
        the exit code is 1 if the rollout stops, is aborted, or ends with a failed cluster or without any changed one.
        """
    static let operands: [Operand<FleetRolloutStatusCommand>] = [FleetRolloutTarget.operand.within(\.target)]
    static let options: [CommandOption<FleetRolloutStatusCommand>] =
        [
            CommandOption("all", \.listsAll, "List every cluster"),
            CommandOption("wait", \.waits, "Show the progress until the rollout ends or stops"),
            CommandOption("timeout", \.timeout, "Maximum time to wait"),
        ] + FleetRolloutTarget.options.map { $0.within(\.target) }
    static let examples: [CommandExample] = [
        CommandExample("lodestone rollout status to-3-5", "Show what a rollout does or waits for."),
        CommandExample("lodestone rollout status to-3-5 --wait", "Follow a rollout to its end."),
    ]
    static let exitCodes: [ExitCode] = [.unreachable, .timedOut]

    func run(in session: Session) async throws -> ExitCode {
        let (record, connection) = try await target.read(in: session)
        guard !waits else {
            try await target.follow(record, connection, for: timeout, in: session)
            return .success
        }
        let text = FleetRolloutText(try EtcdRollout(answer: record), paint: session.console.paint)
        for line in text.progress(listsAll: listsAll) { try session.console.print(line) }
        return .success
    }
}
