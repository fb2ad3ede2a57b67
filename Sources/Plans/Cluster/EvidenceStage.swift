package import Model

/// Judges the newest observation of the members.
package enum EvidenceStage: ClusterStage {
    package struct Facts {
        let evidence: ClusterEvidence
        /// The processes of a Local cluster; they are not read while the evidence is `running`.
        let processes: [String: ProcessView]

        package init(_ evidence: ClusterEvidence, processes: [String: ProcessView] = [:]) {
            self.evidence = evidence
            self.processes = processes
        }
    }

    package static func step(_ cluster: EtcdCluster, _ facts: Facts, in pass: inout ClusterPass) -> Step<
        EtcdCluster, Never
    > {
        var step: Step<EtcdCluster, Never> = Step(cluster)
        facts.evidence.judge(with: facts.processes, &step, &pass)
        return step
    }
}
