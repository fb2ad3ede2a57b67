import Archive
import ControllerRuntime
import Members
import Model
import Observers
import Plans
import Store

/// The parts of the controller with which the stages of a cluster's pass read and perform.
struct ClusterParts: Sendable {
    let store: RecordStore
    let events: EventRecorder
    let access: ClusterAccess
    let renewals: JobRenewals
    let local: LocalProvider
    let installed: InstalledEtcd
    let finder: MemberFinder
    let membership: MembershipReader
    @Box var observer: ClusterObserver
    let probes: QuietProbes
    let budget: DisruptionKeeper

    let restores: JobBoard<RestoreProgress, RestoreResult>
    let looks: JobBoard<Never, RestoreLook>
    let changes: JobBoard<Never, ChangeResult>
    let logs: JobBoard<ChangeLogPlan.Progress, Int64>
    let retirements: JobBoard<Never, RetirementLook>
    /// Cancels the jobs that keep the backups and the change log of the record with a uid.
    let endBackupWork: @Sendable (String) async -> Void
    let actuator: @Sendable (EtcdCluster, ClusterAction) -> ClusterActuator
    let checker: @Sendable (EtcdCluster, _ before: Int64?, _ versions: [String]) -> RolloutChecker

    @Box var bootstrap: BootstrapSurveyor
    @Box var marker: RetirementMarker
    @Box var creation: ClusterCreator
    @Box var succession: SuccessionExecutor
    @Box var restorer: RestoreExecutor
    @Box var recovery: ClusterRecovery
    let drills: DrillExecutor
    @Box var backups: BackupScheduler
    @Box var maps: RestoreMapKeeper
    @Box var copies: CopyKeeper
    @Box var sealing: SealingKeeper
    @Box var certificates: CertificateKeeper
    @Box var users: UserKeeper
    @Box var oldClients: OldClientWatch
    let autopilot: AutopilotReader
}
