package import Model

/// One part of a pass over a cluster: facts are gathered, a step decides, and its effects are performed.
///
/// The cases are in the order of the pass. ``ClusterMode`` says which of them a cluster gets.
package enum ClusterStage: Comparable, Sendable {
    /// Shows the deletion, and cancels the running work on the members.
    case deletion
    /// Stops the members, and quarantines or deletes their data.
    case disposal
    /// Lets the record go.
    case release

    /// Renews lasting jobs whose way to the cluster has changed.
    case connections
    /// Takes a request for a survey or a recovery, and follows it.
    case recovery
    /// Plans the members of a new cluster, or takes them from a former record.
    case creation
    /// Gives members without stored settings those with which they run.
    case settings
    /// Moves the data of a deleted cluster back.
    case undeletion
    /// Keeps the destination of a migration informed of its source.
    case succession
    case certificates
    case restore
    /// Keeps the ports of a hibernated cluster, and ends its change log.
    case reservation
    /// Shows a hibernated cluster, or wakes it.
    case rest
    /// Makes the record the owner of the homes that it adopts.
    case adoption
    /// Starts the members that do not run.
    case run
    case drill
    /// Creates the inspections that the cluster owns; those of a hibernated one are suspended before its members stop.
    case inspections
    /// Stops the members of a hibernated cluster.
    case stop
    /// Judges the newest observation of the members.
    case evidence
    case backups
    /// Writes phase, members and conditions.
    case status
    /// Looks for members that the record lacks.
    case search
    /// Shows whether each member has a host of its own, and follows its limits and its storage.
    case placement
    /// Counts the clients that a change of `spec.tls` concerns.
    case oldClients
    case users
    /// Renews the advice, and decides on quota, memory and CPU.
    case autopilot
    /// Begins an operation that a user requested.
    case operation
    /// Follows the job of the stored change.
    case action
    /// Asks ``ClusterPlan`` for the next change to the members.
    case decision
    /// Asks the budget of disruption whether that change may begin.
    case budget
    /// Stores that change, or starts its job if it was stored before.
    case change
    /// Makes the backup before a hibernation, and ends one when the members serve again.
    case hibernation
    /// Reports a new phase, and sets the time of the next pass.
    case report
}

/// Who may touch the members of a cluster; the first case that applies counts.
///
/// The mode follows from the record alone. Within a pass it can change up to the stage `restore`, whose end lets the
/// members serve at once.
package enum ClusterMode: Equatable, Sendable {
    case deleting
    /// The data that is left is compared, or the former members were given up. Members that were started now could form
    /// an empty cluster.
    case recovering
    /// The members are not planned yet.
    case creating
    /// The members have a complete copy, and a migration keeps it equal to its source. They serve no client, but are
    /// observed, repaired and upgraded.
    case following
    /// The members get their data and serve no client. The cluster of a trial restore never leaves this mode.
    case restoring
    /// The members are stopped on request.
    case hibernated
    /// The members run, or others run them.
    case serving

    package init(of cluster: EtcdCluster) {
        let (spec, status) = (cluster.spec, cluster.status)
        self =
            if cluster.metadata.deletionTimestamp != nil {
                .deleting
            } else if let recovery = status.recovery,
                [.surveying, .recovering].contains(recovery.phase) || recovery.isBegun
            {
                .recovering
            } else if spec.provider != .local {
                .serving
            } else if !cluster.metadata.finalizers.contains(EtcdCluster.finalizer) || status.incarnation.isEmpty
                || status.members.isEmpty
            {
                .creating
            } else if status.isFollowing {
                .following
            } else if spec.restore != nil && status.restore?.phase != .succeeded || cluster.isDrill {
                .restoring
            } else if HibernationPlan(cluster: cluster).early != .none {
                .hibernated
            } else {
                .serving
            }
    }

    /// The stages of a pass in this mode, in their order.
    package func stages(for provider: Provider) -> [ClusterStage] {
        switch self {
        case .deleting: [.deletion, .disposal, .release]
        case .recovering: [.connections, .recovery]
        case .creating: [.connections, .recovery, .creation]
        case .following:
            Self.preparation + [.restore, .run, .inspections, .evidence, .status, .placement]
                + Self.changes.filter { $0 != .autopilot } + [.report]
        case .restoring: Self.preparation + [.restore]
        case .hibernated: Self.preparation + [.reservation, .rest, .inspections, .stop]
        case .serving where provider == .local:
            Self.preparation + [.adoption, .run] + Self.observation + [.search, .placement, .oldClients, .users]
                + Self.changes + [.hibernation, .report]
        case .serving: [.connections, .recovery] + Self.observation + Self.changes + [.report]
        }
    }

    private static let preparation: [ClusterStage] = [
        .connections, .recovery, .settings, .undeletion, .succession, .certificates,
    ]
    private static let observation: [ClusterStage] = [.drill, .inspections, .evidence, .backups, .status]
    private static let changes: [ClusterStage] = [.autopilot, .operation, .action, .decision, .budget, .change]
}
