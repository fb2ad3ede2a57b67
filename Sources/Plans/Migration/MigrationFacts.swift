package import Model

/// Everything on which the next step of a migration depends.
package struct MigrationFacts: RoundFacts {
    /// A revision of the source, and when its members last served at it; nil if they do not serve now.
    struct Observation: Sendable {
        var revision: Int64
        var time: Timestamp?
    }

    /// What has become of the destination after the move.
    enum DestinationState: Sendable {
        case serving
        /// It is about to open for clients, or is rebuilt to raise its revision.
        case opening
        /// It is retired, and its members are stopped.
        case stopped
        case gone
    }

    /// What the health inspection has last seen of the source.
    var observedSource: Observation?
    /// The members of the source whose data differs.
    var doubtedMembers: [DoubtedMember] = []
    /// Whether other controllers share the records, and may have recorded changes.
    package var hasOtherControllers: Bool = false
    /// The state of the destination's filling; nil if the destination has no record, or is not filled by this
    /// migration.
    @Indirect var restore: ClusterRestoreStatus?
    /// Why the destination cannot continue with its copy; nil if it can.
    var lossOfCopy: String?
    /// Whether the destination has other data than the one that this migration would give its members.
    var isDestinationTaken: Bool = false
    /// Why the members of the destination do not start; nil if nothing is known against them.
    var startFailure: StartFailure?
    /// The uid of the destination's record; nil if it does not exist, or was created again.
    var destinationUID: String?
    var hasDestination: Bool { destinationUID != nil }
    var destinationState: DestinationState {
        guard hasDestination else { return .gone }
        guard destinationRetirement?.state != .stopped else { return .stopped }
        return [nil, .pending, .succeeded, .failed].contains(restore?.phase) ? .serving : .opening
    }
    /// Whether the source's record is being deleted.
    var isSourceLeaving = false
    /// Whether the source has no record any more.
    var isSourceGone = false
    var hasSource: Bool { !isSourceGone && !isSourceLeaving }
    /// Whether the source is being recorded, so it has all recorded changes.
    var isSourceServing: Bool {
        guard let progress, progress.failure == nil else { return false }
        return following.isUnderway && progress.isFollowing || recording.isUnderway && progress.recordedAfter != nil
    }
    /// The last reported progress of the replication.
    package var progress: MigrationProgress?
    /// The recent progress of that replication; it starts empty with every replication.
    package var catchUp: CatchUpWindow = CatchUpWindow()
    /// The job that checks source and destination before the start.
    var check: MigrationJobState = .none
    /// The job that records the source's changes until the destination exists.
    var recording: MigrationJobState = .none
    /// The replication to the destination's current addresses.
    var following: MigrationJobState = .none
    /// Whether a replication to former addresses of the destination is still running.
    var isFormerFollowing = false
    /// The job that applies the recorded changes of a lost source.
    var recovery: MigrationJobState = .none
    /// The job that compares source and destination.
    var proof: MigrationJobState = .none
    /// The job that verifies both clusters before the cut-over, and then every change.
    var verification: MigrationJobState = .none
    /// Whether that job has verified all but the newest changes.
    package var isVerified: Bool = false
    /// When users and roles were last equal, as the replication has reported it.
    package var users: MigrationUsers?
    /// The record that has the name of this migration's way back, or the migration that this one reverses.
    package var partner: EtcdMigration?
    /// Whether the destination is the old source of another migration, which clients can reach.
    var isWayBack: Bool = false
    /// The cluster ID in the source's record; empty if it has none.
    var sourceClusterID: String = ""
    /// The job that freezes the source for method Snapshot, or at the end of the way back.
    var freeze: MigrationJobState = .none
    /// Whether any cut-over attempt, including abandoned ones, may still raise the alarm.
    var isFreezing = false
    var cutover: MigrationJobState = .none
    /// The job that looks for writes to the source after the cut-over.
    var lateWrites: MigrationJobState = .none
    /// The job that removes migrated keys from the source.
    var removal: MigrationJobState = .none
    /// The job that lifts the freeze.
    var thaw: MigrationJobState = .none
    /// Whether the source was observed as frozen by this migration; the freeze may have ended since.
    package var seesFreeze = false
    /// The job that checks whether the source is still frozen.
    var freezeLook: MigrationJobState = .none
    /// The job that renews the destination's leases while no replication does.
    var leaseKeeping: MigrationJobState = .none
    /// The job that removes the checkpoint from the destination.
    var tidying: MigrationJobState = .none
    /// The job that freezes the destination of a rollback, or reads its freeze.
    var destinationLook: MigrationJobState = .none
    /// The job that lifts that freeze.
    var destinationThaw: MigrationJobState = .none
    /// The job that counts the keys that only the destination has.
    var newerKeys: MigrationJobState = .none
    /// The job that counts the writes that a rollback without a way back would lose.
    var lossCount: MigrationJobState = .none
    /// The job that raises the revision after a loss of writes.
    var raise: MigrationJobState = .none
    /// All jobs, also those of former fillings and attempts.
    var jobs: [MigrationJobID: MigrationJobState] = [:]
    /// What the survey of the source has reported.
    package var survey: SourceSurvey = SourceSurvey()
    /// What the way back has last seen of the clients of the old source; nil if it does not look.
    package var oldSource: OldSourceState?
    /// What the record of each cluster says, if this migration has retired it.
    @Indirect var sourceRetirement: ClusterRetirement?
    @Indirect var destinationRetirement: ClusterRetirement?
    /// Whether the pass of a retired cluster still keeps it frozen or stopped, or has only begun to start it.
    var isSourceKept: Bool = false
    var isDestinationKept: Bool = false
    /// Whether a cluster's record lacks its retirement by this migration, or its release.
    var isOrderPending: Bool = false
    /// The revision at which the destination was last observed.
    var destinationRevision: Int64?
    /// Whether the destination was last observed without a quorum.
    var isDestinationDown: Bool = false
    /// Whether the source's record is kept until the freeze is lifted, or needs no keeping, or can still be kept.
    var canHoldSource: Bool = true
    /// What the job that looks after the leases has last reported.
    package var leases: LeaseReport?
    /// Whether clients may have to log in.
    var hasUsers: Bool = false
    /// The size of the source's largest database in bytes; 0 if it is unknown.
    var sourceSize: Int64 = 0
    /// The addresses of the destination's members.
    var destinationEndpoints: [String] = []
    var comingTLS: ComingTLS?
    /// The gateways in the namespace; they are read only when the migration may cut over or end.
    package var gateways: [EtcdGateway] = []

    package var done: [MigrationEffect] = []
    /// The answer to ``Reading/destination``.
    package var newDestination: Result<EtcdCluster, any Error>?
    /// The answer to ``Reading/otherFreeze``; nil if there is none.
    package var otherFreeze: MigrationFailure?
    /// The answer to ``Reading/sourceRevision``; nil if the source does not answer.
    package var confirmedRevision: Int64?

    /// A costly fact, which is read only for a step that needs it.
    package enum Reading: Sendable {
        /// Which record would the destination get?
        case destination
        /// Has another migration frozen the source?
        case otherFreeze
        /// Which revision does a quorum of the source confirm?
        case sourceRevision
    }

    /// Creates the facts of a migration without clusters and jobs.
    package init() {}

    /// Creates the facts from the records of both clusters and the states of the jobs.
    package init(
        _ migration: EtcdMigration, source: EtcdCluster?, destination: EtcdCluster?,
        jobs: [MigrationJobID: MigrationJobState]
    ) {
        let status = migration.status
        if let record = destination, record.metadata.deletionTimestamp == nil,
            ["", record.metadata.uid].contains(status.destinationUID)
        {
            destinationUID = record.metadata.uid
            startFailure = StartFailure(of: record, for: migration)
            if record.spec.restore?.migrationRef?.name == migration.metadata.name, migration.spec.reverses == nil {
                restore = record.status.restore ?? ClusterRestoreStatus()
                // The members of an earlier filling are about to be quarantined.
                if restore?.seeding != status.seeding { restore?.isOpen = false }
                if record.needsRefill, restore?.seeding == status.seeding {
                    lossOfCopy = record.status.conditions[.restored]?.message
                }
            } else {
                isDestinationTaken = migration.mayFill(record) && !record.isUnwritten
            }
        }
        destinationEndpoints = destination?.status.members.map(\.endpoint).filter { !$0.isEmpty } ?? []
        (isSourceLeaving, isSourceGone) = (source?.metadata.deletionTimestamp != nil, source == nil)
        // The store accepts no new finalizer for a record that is being deleted.
        canHoldSource = !isSourceLeaving || source.map(migration.mustHold) == false
        // The index of a v2 store is no revision.
        if let seen = source?.status, seen.clusterID == status.sourceClusterID, migration.spec.method != .v2ToV3,
            let revision = seen.revision, let time = seen.observedTime
        {
            observedSource = Observation(revision: revision, time: seen.readyMembers > 0 ? time : nil)
        }
        let isOpen = restore?.isOpen ?? false
        func id(_ kind: MigrationJobID.Kind) -> MigrationJobID { MigrationJobID(kind, status, isOpen: isOpen) }
        func state(_ kind: MigrationJobID.Kind) -> MigrationJobState { jobs[id(kind)] ?? .none }
        (self.jobs, doubtedMembers) = (jobs, source?.status.doubtedMembers ?? [])
        isWayBack = migration.spec.reverses != nil
        comingTLS = ComingTLS(at: source, before: destination)
        hasUsers = source?.spec.auth != nil || destination?.spec.auth != nil
        sourceSize = source?.status.members.compactMap { $0.dbSize?.bytes }.max() ?? 0
        (verification, sourceClusterID) = (state(.verify), source?.status.clusterID ?? "")
        (check, recording, following) = (state(.check), state(.record), state(.follow))
        (recovery, leaseKeeping, proof) = (state(.applyRecorded), state(.keepLeases), state(.prove))
        (freeze, cutover, thaw, freezeLook) = (state(.freeze), state(.cutOver), state(.thaw), state(.checkFreeze))
        (lateWrites, removal, tidying) = (state(.lateWrites), state(.remove), state(.tidy))
        (destinationLook, destinationThaw) = (state(.lookAtDestination), state(.thawDestination))
        newerKeys = state(.countNewerKeys)
        lossCount = state(.countLoss)
        raise = state(.raiseRevision)
        isFreezing = jobs.contains { $0.key.kind.raisesAlarm && $0.value.isUnderway }
        isFormerFollowing = jobs.keys.contains { $0.kind == .follow && $0 != id(.follow) }
        sourceRetirement = source.flatMap(migration.retirement)
        destinationRetirement = destination.flatMap(migration.retirement)
        isSourceKept = source?.isKeptRetired ?? false
        isDestinationKept = destination?.isKeptRetired ?? false
        isOrderPending = [source, destination].contains { $0.map(migration.hasPendingOrder) ?? false }
        destinationRevision = destination?.status.revision
        isDestinationDown = destination?.status.conditions[.available].map { $0.status != .true } ?? false
    }
}
