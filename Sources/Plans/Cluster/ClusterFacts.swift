package import Model

/// What was read for one stage of a pass; each case has the name of its ``ClusterStage``.
package enum ClusterFacts {
    /// The stage needs only the record.
    case none
    /// The stage could not read its facts, or one of its effects failed.
    case failure(any Error)

    /// Whether a job on the members has not ended yet, and the hosts that do not answer.
    case disposal(hasJobs: Bool, silentHosts: [String] = [])
    case run(RunFacts)
    /// The records with the names of the cluster's inspections, by their type in that name.
    case inspections([InspectionType: EtcdInspection])
    /// What is known about the members; the processes are not read while the evidence is `running`.
    case evidence(ClusterEvidence, processes: [String: ProcessView] = [:])
    /// The migrations of the namespace are read only if a member has lost its data.
    case placement(Placement, migrations: [EtcdMigration] = [])
    /// Nil without `spec.autopilot`.
    case autopilot(AutopilotFacts?)
    /// The backups of the cluster's namespace; they are read only if an operation is requested.
    case operation(backups: [EtcdBackup])
    /// The job of the stored change, which stays on its board, and when it was read.
    case action(JobState<Never, ChangeResult>, at: Timestamp)
    case decision(DecisionFacts)
    /// The answer of the budget to the request of the pass.
    case budget(ClusterDisruption)
    case change(ChangeFacts)
    /// The backup that `status.hibernation` names; nil if it does not exist.
    case hibernation(backup: EtcdBackup?)
}

/// What decides how the members are started; it is not read for a paused cluster.
package enum RunFacts {
    /// They start; one that joins gets these peers.
    case peers([MemberPeer])
    /// Other processes listen on these ports of a cluster that has not formed yet; the members with new ones.
    case portsTaken([Int], members: [MemberStatus])
}

/// Everything that a pass over a cluster does outside its record.
package enum ClusterEffect: Equatable, Sendable {
    case members(MemberEffect)
    case change(ChangeEffect)
    /// Renews the jobs whose way to the cluster is not the one in its record and Secrets.
    case reviewConnections
    /// Cancels the restores and the changes of the members, and drops their results.
    case cancelJobs
    /// Stops the recording of the change log.
    case endChangeLog
    /// Drops the members' certificates from memory.
    case forgetCertificates
    case apply(EtcdInspection)
    case delete(EtcdInspection)
    /// Records an event that is true only after the effects before it.
    case announce(reason: String, String)
}
