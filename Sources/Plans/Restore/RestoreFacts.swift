package import Model

/// What a restore needs done or read; the answers are in ``RestoreFacts``.
package indirect enum RestoreEffect: Equatable, Sendable {
    case read(RestoreQuestion)
    case members(MemberEffect)
    /// Plans private client URLs (`fence`).
    case planFence
    /// Plans private client URLs for these members (`fence`); a member whose host does not answer gets none.
    case extendFence([String])
    /// Cancels the changes of a standby's members, and deletes its inspections (`isUpkeepOver`).
    case endUpkeep
    /// Plans another incarnation with other members (`incarnation`, `members`).
    case planAgain
    /// Plans other ports if another process listens on them and no member has held data (`members`).
    case replan
    /// Finds and checks the backup or the sent snapshot (`backup`), and may plan the fence; `failure` says why not.
    case choose(plansFence: Bool)
    /// Starts the job that does the work of the phase of this status.
    case start(job: String, ClusterRestoreStatus)
    /// Cancels and removes all jobs of the restore (`areJobsGone`).
    case endJobs
}

package enum RestoreQuestion: Equatable, Sendable {
    case migration(String)
    case receivedBytes
    case processes
    /// The state of a job; one that has ended is reported once.
    case job(String)
}

/// What a pass has learned for a restore; a field has a meaning only after its effect.
package struct RestoreFacts: RoundFacts {
    package var done: [RestoreEffect] = []
    /// The name of the host of this controller.
    package var ownHost: String
    /// The record that `spec.restore.migrationRef` names.
    package var migration: EtcdMigration?
    /// How much of its snapshot the client has sent.
    package var receivedBytes: Int64 = 0
    package var processes: [ProcessView] = []
    /// The state of the job; its error is a ``RestoreFailure``.
    package var job: JobState<RestoreProgress, RestoreResult> = .absent
    /// False while a job is still stopping.
    package var areJobsGone: Bool = false
    /// False while a change of a member is still stopping.
    package var isUpkeepOver: Bool = false
    /// The backup that the plan has chosen, and for which the hosts have room, as the status will show it.
    package var backup: ClusterRestoreStatus?
    /// Whether a job still reads the storage, so that no backup is chosen yet.
    package var isLooking: Bool = false
    /// Why the source of the data could not be chosen.
    package var failure: RestoreFailure?
    package var fence: [String: String] = [:]
    package var incarnation: String = ""
    /// The members that were planned; nil if the present ones stay.
    package var members: [MemberStatus]?

    package init(ownHost: String) { self.ownHost = ownHost }

    /// Whether a host of the members does not answer.
    var isHostSilent: Bool { processes.contains(where: \.isUnknown) }
}
