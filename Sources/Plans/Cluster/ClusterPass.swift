package import Model

/// What the stages of one pass over a cluster leave for later ones; nothing of it outlives the pass.
package struct ClusterPass {
    /// The observation, the processes, the inspections and the obstacle, as far as they are known.
    package var observed: ClusterStatusBuilder
    package internal(set) var decision: ClusterPlan.Decision = .done
    /// The turn that the budget of disruption must grant before the decision is carried out.
    @Box var request: ClusterDisruption?
    /// What that budget means for the decision.
    var disruption: DisruptionPlan?
    /// What retention begins with; nil if nothing is removed in this pass.
    @Box package internal(set) var retention: RetentionFacts?
    /// When the next step of a trial restore is due.
    var nextDrill: Timestamp?
    /// When the next backup, or the next step of a copy, is due.
    var nextBackup: Timestamp?
    /// When the next step of a change to the members is due; nil if they match the spec.
    var nextChange: Duration?
    /// Whether the next step for the users follows at once.
    var hasNextStep: Bool = false
    /// Whether probes keep the figures of the status current without a pass.
    var isQuiet: Bool = false
    /// Whether they show the progress of a change log too.
    var showsLog: Bool = false
    /// The password of root; nil if users are not managed.
    var rootPassword: String?
    /// Whether the certificates could not be issued, stored or distributed.
    var lacksCertificates: Bool = false
    /// Why the source of a new copy could not be read.
    var unreadSource: RestoreFailure?
    /// The planned restart or defragmentation that explains a missing member.
    var work: PlannedWork?
    /// The hosts that did not answer when the members were about to be stopped.
    var silentHosts: [String] = []
    /// The pass continues after this stage.
    var lastSkipped: (any ClusterStage.Type)?
    /// The phase when the pass began.
    let formerPhase: ClusterPhase
    /// The members when the pass began; the observation replaces those of an Imported cluster.
    let formerMembers: [MemberStatus]
    /// Quota, memory and CPU in the stored spec.
    let declaredSizes: AutopilotSettings

    package init(over stored: EtcdCluster, at now: Timestamp) {
        formerPhase = stored.status.phase
        formerMembers = stored.status.members
        declaredSizes = AutopilotSettings(of: stored.spec)
        observed = ClusterStatusBuilder(now: now)
    }

    /// When the pass began; all its steps use this time.
    package var now: Timestamp { observed.now }

    /// The silent hosts of the members, for which a failed stop waits.
    func awaitedHosts(of cluster: EtcdCluster) -> [String] {
        cluster.hostedMembers.byHost.map(\.name).filter(silentHosts.contains)
    }

    /// The message of a failed stop, with the command that gives up each silent host of the members.
    func namingSilentHosts(of cluster: EtcdCluster, after failure: String, work: String, risk: String) -> String {
        awaitedHosts(of: cluster).reduce(failure) { message, host in
            "\(message.withoutFullStop). The \(work) waits for machine \(host), \(risk). "
                + "If it never returns, run `lodestone host remove \(shell: host) --force`"
        }
    }
}
