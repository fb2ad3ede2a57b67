/// The type of a finding, for programs and alerts; it does not change between versions.
///
/// All codes are declared here. `docs/reference.md` is made from this list.
public struct FindingCode: OpenName {
    public let rawValue: String
    public init(rawValue: String) { self.rawValue = rawValue }

    // MARK: Any inspection

    /// The members could not be observed.
    public static let notObserved: FindingCode = "NotObserved"
    /// The list of members may be incomplete.
    public static let membershipUncertain: FindingCode = "MembershipUncertain"
    /// No endpoint of an Imported cluster answers or belongs to a member; the controller uses the members it last saw.
    ///
    /// It is a note if that is true of only some endpoints.
    public static let endpointsOutdated: FindingCode = "EndpointsOutdated"

    // MARK: Health of a member

    /// No connection to a member.
    public static let memberUnreachable: FindingCode = "MemberUnreachable"
    /// A member denies access.
    public static let accessRefused: FindingCode = "AccessRefused"
    /// A member accepts connections but does not answer.
    public static let memberSilent: FindingCode = "MemberSilent"
    /// A member cannot read its own database.
    public static let memberReadFails: FindingCode = "MemberReadFails"
    /// A member cannot confirm reads with the other members.
    public static let memberWithoutQuorum: FindingCode = "MemberWithoutQuorum"
    /// A member serves its open connections, but new ones fail, for example because of its certificate.
    public static let newConnectionsFail: FindingCode = "NewConnectionsFail"
    /// A probe was slow.
    public static let slowProbe: FindingCode = "SlowProbe"
    /// A member reports errors.
    public static let memberComplains: FindingCode = "MemberComplains"

    /// A planned member is no longer in the member list of the cluster.
    public static let memberRemoved: FindingCode = "MemberRemoved"
    /// A Local cluster has voting members that the controller does not run.
    public static let unplannedMembers: FindingCode = "UnplannedMembers"

    // MARK: Learners

    /// A cluster has fewer learners with its data than `spec.learners` requires.
    public static let learnerMissing: FindingCode = "LearnerMissing"
    /// A learner does not answer, so its lag is unknown.
    public static let learnerUnreachable: FindingCode = "LearnerUnreachable"
    /// The data of a learner is older than `spec.learners.maxLag`.
    public static let learnerLagging: FindingCode = "LearnerLagging"
    /// A learner has another number of keys than the voting members at one revision.
    public static let learnerDiffers: FindingCode = "LearnerDiffers"

    // MARK: Health of the cluster

    /// The cluster has no quorum, as its members report.
    public static let quorumLost: FindingCode = "QuorumLost"
    /// Reads time out although the members know a leader.
    public static let readsTimeOut: FindingCode = "ReadsTimeOut"
    /// No member answers.
    public static let clusterUnreachable: FindingCode = "ClusterUnreachable"
    /// The cluster loses its quorum if one more member fails.
    public static let quorumAtRisk: FindingCode = "QuorumAtRisk"
    /// Endpoints belong to different clusters.
    public static let differentClusters: FindingCode = "DifferentClusters"
    /// All members belong to another cluster than before.
    public static let clusterReplaced: FindingCode = "ClusterReplaced"
    /// The cluster lost data: it serves a lower revision than before, or does not continue its stored history.
    public static let revisionWentBack: FindingCode = "RevisionWentBack"
    /// A database reached its quota, and the cluster rejects writes.
    public static let alarmNoSpace: FindingCode = "AlarmNoSpace"
    /// etcd detected corrupt data.
    public static let alarmCorrupt: FindingCode = "AlarmCorrupt"
    /// A restored or migrated cluster has less protection than its source.
    public static let weakerThanSource: FindingCode = "WeakerThanSource"
    /// A standby cannot be refilled, because its etcd cannot read the data of its source.
    public static let standbyOutdated: FindingCode = "StandbyOutdated"
    /// A migration froze the cluster, which rejects writes.
    public static let frozenByMigration: FindingCode = "FrozenByMigration"
    /// A migration that has no record froze the cluster.
    public static let freezeUnaccounted: FindingCode = "FreezeUnaccounted"
    /// A retired cluster has writes that its successor lacks.
    public static let retiredClusterChanged: FindingCode = "RetiredClusterChanged"
    /// Clients still read or watch at a retired cluster, and get old values.
    public static let retiredClusterRead: FindingCode = "RetiredClusterRead"
    /// The members of a retired Imported cluster still run, so a forgotten client would get old values.
    public static let retiredClusterAnswers: FindingCode = "RetiredClusterAnswers"
    /// The controller cannot freeze, stop or release a retired cluster.
    public static let retirementIncomplete: FindingCode = "RetirementIncomplete"
    /// A migration or its way back fails, is behind or waits for a person, or its destination lacks data of the source.
    public static let migrationProblem: FindingCode = "MigrationProblem"
    /// A database is close to its quota.
    public static let quotaNearlyUsed: FindingCode = "QuotaNearlyUsed"

    // MARK: Consistency

    /// A member is further behind than the limit.
    public static let memberLags: FindingCode = "MemberLags"
    /// A member was not compared.
    public static let notCompared: FindingCode = "NotCompared"
    /// The members report different member lists.
    public static let memberListsDiffer: FindingCode = "MemberListsDiffer"
    /// A linearizable read returned a revision that is too old or too new.
    public static let revisionOutOfBracket: FindingCode = "RevisionOutOfBracket"
    /// Members hold different revisions at the same applied raft index.
    public static let revisionsDiffer: FindingCode = "RevisionsDiffer"
    /// Members have different hashes at one revision.
    public static let hashesDiffer: FindingCode = "HashesDiffer"
    /// Members have different numbers of keys at one revision.
    public static let keyCountsDiffer: FindingCode = "KeyCountsDiffer"
    /// Members have different users, roles or auth revisions.
    public static let usersDiffer: FindingCode = "UsersDiffer"
    /// Members have different leases.
    public static let leasesDiffer: FindingCode = "LeasesDiffer"

    // MARK: The report on a cluster

    /// The controller has not updated the status of a cluster for too long.
    public static let statusStale: FindingCode = "StatusStale"
    /// The controller has more work than it can do in time.
    public static let controllerBehind: FindingCode = "ControllerBehind"
    /// An inspection is overdue.
    public static let inspectionStale: FindingCode = "InspectionStale"
    /// The cluster could not be created or restored.
    public static let clusterFailed: FindingCode = "ClusterFailed"
    /// The cluster serves no clients until its restore is complete; only the history and the log have this code.
    public static let clusterRestoring: FindingCode = "ClusterRestoring"
    /// The cluster has no quorum, by its phase.
    public static let clusterQuorumLost: FindingCode = "ClusterQuorumLost"
    /// The cluster serves, but not all members do.
    public static let clusterDegraded: FindingCode = "ClusterDegraded"
    /// The controller makes no changes to the cluster, because `spec.paused` is set.
    public static let paused: FindingCode = "Paused"
    /// Members are down, and `spec.paused` keeps the controller from starting them.
    public static let membersDownWhilePaused: FindingCode = "MembersDownWhilePaused"
    /// A change of the members fails again and again.
    public static let changeFailing: FindingCode = "ChangeFailing"
    /// The work on a record has stopped, and waits for a person.
    public static let workStopped: FindingCode = "WorkStopped"
    /// So many members run on one node of Kubernetes that its failure ends the quorum.
    public static let quorumOnOneNode: FindingCode = "QuorumOnOneNode"
    /// The members still run although `spec.hibernated` is set.
    public static let notHibernated: FindingCode = "NotHibernated"

    // MARK: Traffic at a gateway

    /// A client sends many more requests than usual.
    public static let clientRequestsGrew: FindingCode = "ClientRequestsGrew"
    /// A client reads or writes many more bytes than usual.
    public static let clientBytesGrew: FindingCode = "ClientBytesGrew"

    // MARK: Backups and trial restores

    /// A cluster has no backup.
    public static let noBackup: FindingCode = "NoBackup"
    /// The files of the newest backup are missing or damaged.
    public static let backupLost: FindingCode = "BackupLost"
    /// Backups cannot be read, because their Secret does not contain their key.
    public static let backupKeyMissing: FindingCode = "BackupKeyMissing"
    /// The newest backup lacks the files of the control-plane nodes, although `spec.backup.nodeFiles` asks for them.
    public static let nodeFilesMissing: FindingCode = "NodeFilesMissing"
    /// The data of the newest backup needs an encryption key, a token or an authority that its node files lack.
    public static let nodeFilesOutdated: FindingCode = "NodeFilesOutdated"
    /// A node has sent no files, none for a day, or only those of another etcd version.
    public static let nodeNotSynced: FindingCode = "NodeNotSynced"
    /// A node has reported the data of another cluster, such as the one from before a recovery.
    public static let nodeOfOtherCluster: FindingCode = "NodeOfOtherCluster"
    /// The storage refuses to delete backups that retention or a user has deleted.
    public static let backupDeletionRefused: FindingCode = "BackupDeletionRefused"
    /// Another client has deleted or overwritten backups, which can be restored only until their object lock ends.
    public static let backupHidden: FindingCode = "BackupHidden"
    /// The newest backup is of a member whose data differed from the others.
    public static let backupInDoubt: FindingCode = "BackupInDoubt"
    /// Backups are in a directory that not all controllers have.
    public static let backupStorageNotShared: FindingCode = "BackupStorageNotShared"
    /// Nothing removes old revisions.
    public static let compactionMissing: FindingCode = "CompactionMissing"
    /// Copying to a further storage fails, is more than 15 minutes behind, or was not checked for three hours.
    public static let backupCopyBehind: FindingCode = "BackupCopyBehind"
    /// A backup in a copy is damaged, and could not be replaced by its original.
    public static let backupCopyDamaged: FindingCode = "BackupCopyDamaged"
    /// A scheduled backup is overdue.
    public static let backupOverdue: FindingCode = "BackupOverdue"
    /// Several backups in a row failed.
    public static let backupFailing: FindingCode = "BackupFailing"
    /// The last backup failed.
    public static let backupFailed: FindingCode = "BackupFailed"
    /// The change log does not hold the latest changes.
    public static let logBehind: FindingCode = "LogBehind"
    /// Stored objects are missing, damaged or unreadable, or need another etcd version, so some times cannot be restored.
    public static let restoreGap: FindingCode = "RestoreGap"
    /// The last check of a storage failed or is more than an hour old, so it is unknown what can be restored.
    public static let storageNotChecked: FindingCode = "StorageNotChecked"
    /// Object lock ends while retention still keeps the backups.
    public static let backupLockEndsEarly: FindingCode = "BackupLockEndsEarly"
    /// A trial restore failed.
    public static let drillFailed: FindingCode = "DrillFailed"
    /// A trial restore could not be made.
    public static let drillNotMade: FindingCode = "DrillNotMade"
    /// The last successful trial restore is too old, or tested a former history, storage or key.
    public static let drillOverdue: FindingCode = "DrillOverdue"

    // MARK: Rollouts over many clusters

    /// An EtcdRollout has stopped by itself because of this cluster.
    public static let fleetRolloutStopped: FindingCode = "FleetRolloutStopped"
    /// An EtcdRollout has waited for this cluster for an hour.
    public static let fleetRolloutStalled: FindingCode = "FleetRolloutStalled"
    /// An EtcdRollout waits for the approval of the wave that begins with this cluster.
    public static let fleetRolloutNeedsApproval: FindingCode = "FleetRolloutNeedsApproval"

    // MARK: Gateways

    /// No instance of a gateway serves.
    public static let gatewayDown: FindingCode = "GatewayDown"
    /// An instance of a gateway does not serve, or cannot be placed or configured.
    public static let gatewayDegraded: FindingCode = "GatewayDegraded"
    /// The state of a gateway is unknown.
    public static let gatewayUnknown: FindingCode = "GatewayUnknown"
    /// A certificate of a gateway expires soon or has expired.
    public static let gatewayCertificateExpires: FindingCode = "GatewayCertificateExpires"
    /// Instances of a gateway exist on a machine, but no record exists for them.
    public static let orphanGateways: FindingCode = "OrphanGateways"

    // MARK: The controller and the machines

    /// A machine that runs members does not answer.
    public static let hostSilent: FindingCode = "HostSilent"
    /// The agent of a machine is too old for the controller: its members and gateways run, but it restores no data.
    public static let agentTooOld: FindingCode = "AgentTooOld"
    /// Kubernetes does not answer or refuses what a pool needs, so Pods that end may not return.
    public static let poolProblem: FindingCode = "PoolProblem"
    /// The controller cannot read custom resources, followed Secrets or their records, so their changes do not arrive.
    public static let notFollowed: FindingCode = "NotFollowed"
    /// A record keeps working without a custom resource, because that was deleted or has not been applied yet.
    public static let detached: FindingCode = "Detached"
    /// The work on one member has used the budget of disruption for too long, and other clusters wait for it.
    public static let disruptionStuck: FindingCode = "DisruptionStuck"
    /// One of several controllers does not run, or cannot reach the records.
    public static let controllerMissing: FindingCode = "ControllerMissing"
    /// One of several controllers runs, but cannot work as the leader.
    public static let controllerUnfit: FindingCode = "ControllerUnfit"
    /// The etcd with the records has reached its quota, and stores nothing.
    public static let recordsFull: FindingCode = "RecordsFull"
    /// The etcd with the records is close to its quota.
    public static let recordsNearlyFull: FindingCode = "RecordsNearlyFull"
    /// The last attempt to back up the controller's records and keys has failed.
    public static let selfBackupFailing: FindingCode = "SelfBackupFailing"
    /// The backup of the controller's records and keys is late, for example because its storage hangs.
    public static let selfBackupOverdue: FindingCode = "SelfBackupOverdue"
    /// A restored controller leaves a record alone, because its work may have ended after the controller's backup.
    public static let recordHeld: FindingCode = "RecordHeld"
    /// Members run or have data on a machine, but no record exists for them.
    public static let orphanMembers: FindingCode = "OrphanMembers"
    /// The files of the API's certificate or of a client authority cannot be used.
    public static let certificateFilesUnusable: FindingCode = "CertificateFilesUnusable"
    /// The certificate of the API expires soon or has expired.
    public static let servingCertificateExpires: FindingCode = "ServingCertificateExpires"
    /// The controller's kubeconfig could not be updated.
    public static let kubeconfigOutdated: FindingCode = "KubeconfigOutdated"
    /// Lines of the audit log could not be written.
    public static let auditLogIncomplete: FindingCode = "AuditLogIncomplete"
}
