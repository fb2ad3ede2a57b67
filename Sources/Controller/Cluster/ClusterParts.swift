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
    let observer: ClusterObserver
    let probes: QuietProbes
    let budget: DisruptionKeeper

    let restores: JobBoard<RestoreProgress, RestoreResult>
    let changes: JobBoard<Never, ChangeResult>
    let logs: JobBoard<ChangeLogPlan.Progress, Int64>
    let actuator: @Sendable (EtcdCluster, ClusterAction) -> ClusterActuator
    let checker: @Sendable (EtcdCluster, _ before: Int64?, _ versions: [String]) -> RolloutChecker

    let creation: ClusterCreator
    let succession: SuccessionExecutor
    let restorer: RestoreExecutor
    let recovery: ClusterRecovery
    let drills: DrillExecutor
    let backups: BackupScheduler
    let maps: RestoreMapKeeper
    let copies: CopyKeeper
    let sealing: SealingKeeper
    let certificates: CertificateKeeper
    let users: UserKeeper
    let oldClients: OldClientWatch
    let autopilot: AutopilotReader
}
