import Model

/// `lodestone rollout skip`: leaves clusters out of an EtcdRollout.
struct FleetRolloutSkipCommand: Command {
    var target: FleetRolloutTarget = FleetRolloutTarget()
    var clusters: [String] = []

    static let name: String = "rollout skip"
    static let summary: String = "Leave clusters out of a rollout"
    static let discussion: String = """
        The rollout no longer changes these clusters, waits for them, or stops because of them. A cluster that has the
        change already keeps it, also on the way back. In a rollout without a change of its own, the members of a skipped
        cluster keep their settings until its spec changes again, or until you remove it from spec.skip.
        """
    static let operands: [Operand<FleetRolloutSkipCommand>] = [
        FleetRolloutTarget.operand.within(\.target),
        Operand(
            "[NAMESPACE/]CLUSTER", \.clusters, required: true, completing: .records(EtcdCluster.kind),
            "Clusters, as NAME, ec/NAME or NAMESPACE/NAME"),
    ]
    static let options: [CommandOption<FleetRolloutSkipCommand>] = FleetRolloutTarget.changeOptions.map {
        $0.within(\.target)
    }
    static let examples: [CommandExample] = [
        CommandExample("lodestone rollout skip to-3-5 orders shop/carts", "Continue without two clusters.")
    ]
    static let exitCodes: [ExitCode] = [.unreachable]

    func run(in session: Session) async throws -> ExitCode {
        let client = try await target.connection.connect(in: session).client
        var clusters: [String] = []
        for text in self.clusters { clusters.append(try await RecordName.cluster(text, asking: client)) }
        try await target.change(in: session) { rollout in
            let known: [WaveCluster] = rollout.status.clusters
            let present: Set<String> = Set(known.map { rollout.skip(of: $0) })
            rollout.spec.skip.removeAll { $0.contains("@") && !present.contains($0) }
            for cluster in clusters {
                let name = cluster.contains("/") ? cluster : "\(rollout.metadata.namespace)/\(cluster)"
                guard let entry = known.first(where: { $0.name == name }) else {
                    let list = rollout.metadata.command("rollout status \(target.name) --all")
                    throw CommandFailure("etcdrollout/\(target.name) has no cluster \"\(name)\"; see \(list)")
                }
                let skip: String = rollout.skip(of: entry)
                if !rollout.spec.skip.contains(skip) { rollout.spec.skip.append(skip) }
            }
            return "leaves out \(clusters.joined(separator: ", "))"
        }
        return .success
    }
}
