import Model

/// `lodestone rollout approve`: approves a wave of an EtcdRollout.
struct FleetRolloutApproveCommand: Command {
    var target: FleetRolloutTarget = FleetRolloutTarget()
    var wave: String?

    static let name: String = "rollout approve"
    static let summary: String = "Approve a wave of a rollout"
    static let discussion: String = """
        Without a name, the command approves the wave that waits for it. With a name, you can approve a wave ahead of
        its turn. The clusters are still changed with the rights of the rollout's author.
        """
    static let operands: [Operand<FleetRolloutApproveCommand>] = [
        FleetRolloutTarget.operand.within(\.target), Operand("WAVE", \.wave, "Name of the wave"),
    ]
    static let options: [CommandOption<FleetRolloutApproveCommand>] = FleetRolloutTarget.changeOptions.map {
        $0.within(\.target)
    }
    static let examples: [CommandExample] = [
        CommandExample("lodestone rollout approve to-3-5", "Let the next wave begin.")
    ]
    static let exitCodes: [ExitCode] = [.unreachable]

    func run(in session: Session) async throws -> ExitCode {
        try await target.change(in: session) { rollout in
            let open = rollout.spec.waves.filter { $0.approval && !rollout.spec.approved.contains($0.name) }.map(\.name)
            let name = wave ?? rollout.status.wave
            guard !rollout.spec.approved.contains(name) else { return "has the approval of wave \(name) already" }
            guard open.contains(name) else {
                let remedy =
                    open.isEmpty ? "no wave needs one" : "to approve ahead, name one of \(open.joined(separator: ", "))"
                throw CommandFailure("etcdrollout/\(target.name): wave \"\(name)\" waits for no approval; \(remedy)")
            }
            rollout.spec.approved.append(name)
            return "has the approval of wave \(name)"
        }
        return .success
    }
}
