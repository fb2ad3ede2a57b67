package import Model

/// Judges the newest observation of the members.
package enum EvidenceStage: ClusterStage {
    /// The answer to ``Effect/observe(at:)``; nil before it.
    package typealias Facts = Seen?

    package enum Effect: Sendable {
        /// Takes the newest observation, or starts one if it is too old or the members have changed since.
        case observe(at: Timestamp)
    }

    package struct Seen {
        let evidence: ClusterEvidence
        /// The processes of a Local cluster; they are not read while the evidence is `running`.
        let processes: [String: ProcessView]
        /// Whether probes keep the figures of the status current without a pass (``QuietHealth``).
        package var isQuiet: Bool = false
        /// Whether they show the progress of a change log too (``QuietLog``), to the readers of all controllers.
        package var showsLog: Bool = false

        package init(_ evidence: ClusterEvidence, processes: [String: ProcessView] = [:]) {
            self.evidence = evidence
            self.processes = processes
        }
    }

    package static func step(_ cluster: EtcdCluster, _ seen: Facts, in pass: inout ClusterPass) -> Step<
        EtcdCluster, Effect
    > {
        guard let seen else { return Awaited(effect: Effect.observe(at: pass.now)).step(cluster) }
        var step: Step<EtcdCluster, Never> = Step(cluster)
        (pass.isQuiet, pass.showsLog) = (seen.isQuiet, seen.showsLog)
        seen.evidence.judge(with: seen.processes, &step, &pass)
        return Step(adopting: step)
    }
}
