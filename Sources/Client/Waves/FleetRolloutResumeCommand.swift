import Model

/// `lodestone rollout resume`: lets an EtcdRollout continue.
struct FleetRolloutResumeCommand: Command {
    var target: FleetRolloutTarget = FleetRolloutTarget()
    var takesOver: Bool = false

    static let name: String = "rollout resume"
    static let summary: String = "Continue a rollout after a pause or a stop"
    static let discussion: String = """
        After a stop, the present findings, read times, errors and writes of the clusters that got worse are accepted,
        and a cluster whose change failed is left behind. Anything new stops the rollout again.

        A rollout waits when the token or certificate of its author has expired or was revoked. With --take-over, you
        become the author: read the change first, because it is then made with your rights.
        """
    static let operands: [Operand<FleetRolloutResumeCommand>] = [FleetRolloutTarget.operand.within(\.target)]
    static let options: [CommandOption<FleetRolloutResumeCommand>] =
        [CommandOption("take-over", \.takesOver, "Change the remaining clusters with your own rights")]
        + FleetRolloutTarget.changeOptions.map { $0.within(\.target) }
    static let examples: [CommandExample] = [
        CommandExample("lodestone rollout resume to-3-5", "Continue a rollout.")
    ]
    static let exitCodes: [ExitCode] = [.unreachable]

    func run(in session: Session) async throws -> ExitCode {
        // The command may try again, and must not accept a stop that came after its start.
        let seen = try EtcdRollout(answer: try await target.read(in: session).record)
        try await target.change(in: session) { rollout in
            var sentence = rollout.spec.paused ? "continues" : "is neither paused nor stopped"
            rollout.spec.paused = false
            if takesOver {
                rollout.metadata.annotations[ChangeAuthor.key] = ChangeAuthor.takeOver
                sentence = "continues with your rights"
            }
            guard let stop = seen.status.stop, stop.acceptedTime == nil, !rollout.spec.revert else { return sentence }
            rollout.spec.acceptedStop = stop.number
            return "continues; accepted for \(stop.cluster): \(stop.message.printable)"
        }
        return .success
    }
}
