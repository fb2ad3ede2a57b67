package import Model

/// Who may touch the members of a cluster, and the stages of its pass.
///
/// The mode follows from the record alone; the first case that applies counts.
package enum ClusterMode: Int, CaseIterable, Sendable {
    case deleting
    /// A migration has moved the clients of a Local cluster to another one. Its members are frozen, and then stopped. A
    /// recovery or a hibernation continues only after the retirement.
    case retired
    /// The same for a cluster whose members others run.
    case retiredImported
    /// The data that is left is compared, or the former members were given up. Members that were started now could form
    /// an empty cluster.
    case recovering
    /// Others run the members.
    case imported
    /// The members are not planned yet.
    case creating
    /// The members have a complete copy, and a migration keeps it equal to its source. They serve no client, but are
    /// observed, repaired and upgraded.
    case following
    /// The members get their data and serve no client. The cluster of a trial restore never leaves this mode.
    case restoring
    /// The members are stopped on request.
    case hibernated
    /// The members run, and serve clients.
    case serving

    package typealias Deleting = Stages<DeletionStage, DisposalStage, ReleaseStage>
    package typealias Retired = Stages<Preparation, Retiring, RetiredStopStage, RunStage, Archiving>
    package typealias RetiredImported = Stages<Opening, Retiring, Archiving>
    package typealias Recovering = Stages<Opening, RecoveryStage, Certificates, RebuildStage>
    package typealias Imported = Stages<Opening, Observation, ConfirmationStage, AutopilotStage, Changes, ReportStage>
    package typealias Creating = Stages<
        Opening, ClaimStage, TakeOverStage, BootstrapStage, InheritanceStage, UnreadSourceStage, PlanningStage
    >
    package typealias Following = Stages<
        Preparation, RestoreStage, RunStage, OwnedInspectionStage, EvidenceStage, StatusStage, PlacementStage, Changes,
        ReportStage
    >
    package typealias Restoring = Stages<Preparation, RestoreStage>
    package typealias Hibernated = Stages<
        Preparation, ReservationStage, RestStage, OwnedInspectionStage, SealingStage, RestoreMapStage, BackupCopyStage,
        StopStage
    >
    package typealias Serving = Stages<
        Preparation, AdoptionStage, RunStage, Observation, SearchStage, ConfirmationStage, PlacementStage,
        OldClientStage, UserStage,
        AutopilotStage, Changes, HibernationStage, ReportStage
    >

    package typealias Opening = Stages<ConnectionStage, RetirementStage, RecoveryRequestStage>
    package typealias Preparation = Stages<
        Opening, RetirementMarkStage, ClearingStage, SettingsStage, UndeletionStage, SuccessionStage, Certificates
    >
    package typealias Certificates = Stages<PeerURLStage, SecretRemovalStage, CertificateStage, LastCertificateStage>
    package typealias Observation = Stages<
        SealingStage, DrillStage, OwnedInspectionStage, EvidenceStage, ScheduleStage, RestoreMapStage, BackupCopyStage,
        RetentionStage, StatusStage
    >
    package typealias Changes = Stages<OperationStage, ActionStage, DecisionStage, BudgetStage, ChangeStage>

    package typealias Retiring = Stages<RetiredStatusStage, DrillStage, OwnedInspectionStage, LastChangesStage>
    package typealias Archiving = Stages<SealingStage, RestoreMapStage, BackupCopyStage, RetiredReportStage>

    package typealias All = Stages<
        Deleting, Retired, RetiredImported, Recovering, Imported, Creating, Following, Restoring, Hibernated, Serving
    >

    package init(of cluster: EtcdCluster) {
        self =
            if cluster.metadata.deletionTimestamp != nil {
                .deleting
            } else if cluster.isRetired {
                cluster.spec.provider == .local ? .retired : .retiredImported
            } else if cluster.isBeingRecovered {
                .recovering
            } else if cluster.spec.provider != .local {
                .imported
            } else if !cluster.metadata.finalizers.contains(EtcdCluster.finalizer) || cluster.status.incarnation.isEmpty
                || cluster.status.members.isEmpty
            {
                .creating
            } else if cluster.status.isFollowing {
                .following
            } else if cluster.isBeingRestored {
                .restoring
            } else if HibernationPlan(cluster: cluster).early != .none {
                .hibernated
            } else {
                .serving
            }
    }

    /// The stages of a pass in this mode, in their order.
    package var stages: [any ClusterStage.Type] { Self.unfolded[rawValue] }

    /// The lists of all cases, which every pass would otherwise unfold again.
    private static let unfolded: [[any ClusterStage.Type]] = allCases.map { mode in
        switch mode {
        case .deleting: Deleting.stages
        case .retired: Retired.stages
        case .retiredImported: RetiredImported.stages
        case .recovering: Recovering.stages
        case .imported: Imported.stages
        case .creating: Creating.stages
        case .following: Following.stages
        case .restoring: Restoring.stages
        case .hibernated: Hibernated.stages
        case .serving: Serving.stages
        }
    }
}

extension EtcdCluster {
    /// Whether the members are stopped for a deletion, a hibernation or a retirement; none waits for a removed host.
    package var isShuttingDown: Bool {
        [.deleting, .hibernated].contains(ClusterMode(of: self)) || status.retirement?.state == .stopped
    }
}
