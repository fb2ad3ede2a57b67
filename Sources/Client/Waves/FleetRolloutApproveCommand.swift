import Model

/// `lodestone rollout approve`: approves a wave of an EtcdRollout.
struct FleetRolloutApproveCommand: Command {
    var target: FleetRolloutTarget = FleetRolloutTarget()
    var wave: String?

    static let name: String = "rollout approve"
    static let summary: String = "Approve a wave of a rollout"
    static let discussion: String = """
        Without a name, the command approves the wave that waits for it. With a name, you can approve a wave ahead of
        its turn. The clusters are still changed with the rights of the rollout's author. In a rollout without a
        change of its own, the approval ends when the spec of a further cluster changes.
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
        // The command may try again, and must not approve a change that came after its start.
        let seen: EtcdRollout = try EtcdRollout(answer: try await target.read(in: session).record)
        try await target.change(in: session) { rollout in
            if rollout.spec.isStanding {
                let status: ShellCommand = rollout.metadata.command("rollout status \(target.name)")
                guard !rollout.status.phase.isFinal, !rollout.status.changeID.isEmpty else {
                    throw CommandFailure("etcdrollout/\(target.name) has no change to approve; see \(status)")
                }
                guard rollout.status.changeID == seen.status.changeID else {
                    throw CommandFailure("etcdrollout/\(target.name) has just got a further change; see \(status)")
                }
                let present: [String] = rollout.spec.waves.map { rollout.approval(of: $0.name) }
                rollout.spec.approved.removeAll { !present.contains($0) }
            }
            let open = rollout.spec.waves.filter { rollout.lacksApproval($0) }.map(\.name)
            let name = wave ?? rollout.status.wave
            let approval: String = rollout.approval(of: name)
            guard !rollout.spec.approved.contains(approval) else { return "has the approval of wave \(name) already" }
            guard open.contains(name) else {
                let remedy =
                    open.isEmpty ? "no wave needs one" : "to approve ahead, name one of \(open.joined(separator: ", "))"
                throw CommandFailure("etcdrollout/\(target.name): wave \"\(name)\" waits for no approval; \(remedy)")
            }
            rollout.spec.approved.append(approval)
            return "has the approval of wave \(name)"
        }
        return .success
    }
}
