import Model

/// `lodestone rollout abort`: ends an EtcdRollout.
struct FleetRolloutAbortCommand: Command {
    var target: FleetRolloutTarget = FleetRolloutTarget()

    static let name: String = "rollout abort"
    static let summary: String = "End a rollout, and keep what it has changed"
    static let discussion: String = """
        Clusters whose change has begun finish it. The rollout cannot be resumed, but "lodestone rollout revert" can
        still undo it. Deleting the record ends the rollout too, and forgets the former values.
        """
    static let operands: [Operand<FleetRolloutAbortCommand>] = [FleetRolloutTarget.operand.within(\.target)]
    static let options: [CommandOption<FleetRolloutAbortCommand>] = FleetRolloutTarget.changeOptions.map {
        $0.within(\.target)
    }
    static let examples: [CommandExample] = [
        CommandExample("lodestone rollout abort to-3-5", "Change no further cluster.")
    ]
    static let exitCodes: [ExitCode] = [.unreachable]

    func run(in session: Session) async throws -> ExitCode {
        try await target.change(in: session) { rollout in
            try target.requireChange(of: rollout)
            guard !rollout.spec.revert else {
                let pause = rollout.metadata.command("rollout pause \(target.name)")
                throw CommandFailure("etcdrollout/\(target.name) is being reverted; to hold that, run \(pause)")
            }
            rollout.spec.aborted = true
            return "is aborted; changes under way continue, and changed clusters stay so"
        }
        return .success
    }
}
