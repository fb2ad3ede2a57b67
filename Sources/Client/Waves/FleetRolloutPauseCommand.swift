import Model

/// `lodestone rollout pause`: holds an EtcdRollout.
struct FleetRolloutPauseCommand: Command {
    var target: FleetRolloutTarget = FleetRolloutTarget()

    static let name: String = "rollout pause"
    static let summary: String = "Let a rollout begin no further cluster for now"
    static let discussion: String = """
        Clusters whose change has begun finish it, and changed clusters are still observed.
        """
    static let operands: [Operand<FleetRolloutPauseCommand>] = [FleetRolloutTarget.operand.within(\.target)]
    static let options: [CommandOption<FleetRolloutPauseCommand>] = FleetRolloutTarget.changeOptions.map {
        $0.within(\.target)
    }
    static let examples: [CommandExample] = [
        CommandExample("lodestone rollout pause to-3-5", "Pause a rollout.")
    ]
    static let exitCodes: [ExitCode] = [.unreachable]

    func run(in session: Session) async throws -> ExitCode {
        try await target.change(in: session) { rollout in
            rollout.spec.paused = true
            return "is paused; changes under way continue"
        }
        return .success
    }
}
