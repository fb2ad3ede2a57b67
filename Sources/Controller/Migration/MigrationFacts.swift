import Etcd
import Model
import Observers
import Replication

/// The progress of a replication, as it was last reported.
struct MigrationProgress: Sendable, Equatable {
    /// Whether the first copy is complete and the destination follows the source.
    var isFollowing = false
    /// The completed part of the first copy, from 0 to 1.
    var part = 0.0
    /// The source's revision that the destination has reached.
    var applied: Int64 = 0
    /// The source's newest revision.
    var sourceRevision: Int64 = 0
    /// Whether the replication reads that revision from the source now.
    var hearsSource: Bool = false
    /// Whether the destination's database has reached its quota.
    var isFull: Bool = false
    /// How long ago the source made the oldest change that the destination lacks.
    var lag: Duration?
    /// The number of revisions or keys per second.
    var rate: Int64 = 0
    /// The number of copied keys.
    var keys: Int64?
    /// Why the replication is waiting; nil if it is not.
    var failure: String?
    /// Since when it has been waiting; set by `MigrationBoard`.
    var waitingSince: ContinuousClock.Instant?
    /// The revision after which all changes are recorded, once the recording runs.
    var recordedAfter: Int64?
    /// The last revision that is recorded on this machine, so that the destination can get it without the source.
    var recorded: Int64?

    /// Why the replication has been waiting for several seconds; nil if it has not.
    var lastingFailure: String? {
        guard let waitingSince, ContinuousClock.now - waitingSince > .seconds(5) else { return nil }
        return failure
    }

    /// The number of revisions that the destination lacks.
    var lagRevisions: Int64 { max(0, sourceRevision - applied) }
}

/// Why a job of a migration failed, and what the migration does next.
struct MigrationFailure: Error, Sendable, Equatable, CustomStringConvertible {
    /// What follows a failure.
    enum Course: Sendable, Equatable {
        /// The job is retried.
        case again
        /// The destination is refilled.
        case refill
        /// The migration ends.
        case over
    }

    /// The reason, in one word for programs.
    var reason: String
    /// What happened, and what to do about it.
    var description: String
    /// What follows the failure.
    var course: Course
    /// The comparison that caused the failure, if there was one.
    var proof: MigrationProof?

    init(_ reason: String, _ description: String, _ course: Course, proof: MigrationProof? = nil) {
        self.reason = reason
        self.description = description
        self.course = course
        self.proof = proof
    }

    /// Classifies an error by its code.
    init(_ error: any Error) {
        switch error {
        case let error as MigrationFailure: self = error
        case let error as ReplicationError: self.init(error)
        case let error as EtcdV2Error: self.init("LegacyStore", error.description, .again)
        case let error as AccessProblem: self.init(error.reason, error.description, .again)
        default: self.init("MigrationDelayed", "\(error)", .again)
        }
    }

    private init(_ error: ReplicationError) {
        switch error.code {
        case .unavailable: self.init("ClusterUnavailable", error.description, .again)
        case .refused: self.init("RequestRefused", error.description, .again)
        case .compacted: self.init("HistoryCompacted", error.description, .refill)
        case .gap: self.init("ChangesMissing", error.description, .refill)
        case .unrepeatable: self.init("ChangesNotRepeatable", error.description, .refill)
        case .diverged: self.init("DestinationDiverged", error.description, .refill)
        case .replaced: self.init("SourceHistoryChanged", error.description, .again)
        case .different: self.init("EndsDiffer", error.description, .again)
        case .conflict: self.init("DestinationNotEmpty", error.description, .again)
        case .spool: self.init("NoSpace", error.description, .again)
        case .unsupported: self.init("Unsupported", error.description, .over)
        }
    }
}

/// The state of a migration's job.
enum MigrationJob: Equatable {
    /// The job does not run.
    case none
    /// The job is running.
    case underway
    /// The job has succeeded.
    case done(MigrationResult)
    /// The job has failed.
    case failed(MigrationFailure)

    /// Whether the job is running.
    var isUnderway: Bool { self == .underway }
}

/// The result of a migration's job.
enum MigrationResult: Sendable, Equatable {
    /// The migration may start; with the cluster IDs of the source and of an existing destination.
    case fit(source: String, destination: String)
    /// The job was stopped.
    case ended
    /// The source is frozen at that revision.
    case frozen(Int64)
    /// Source and destination were compared.
    case proof(MigrationProof)
    /// Source and destination are equal at that revision, and the source is frozen.
    case cutOver(revision: Int64, pause: Duration, MigrationProof)
    /// The source accepts writes again.
    case thawed
    /// Whether the migration freezes the source.
    case freeze(isActive: Bool)
    /// The number of migrated keys that were removed from the source.
    case removed(Int64)
    /// The source is at that revision after the cut-over; with the writes that came late.
    case late(revision: Int64, MigrationLateWrites?)
    /// All recorded changes are applied; the destination is at that revision.
    case applied(Int64)
}

/// Everything on which the next step of a migration depends.
struct MigrationFacts: Equatable {
    /// A revision of the source, and when its members last served at it; nil if they do not serve now.
    struct Observation: Equatable {
        var revision: Int64
        var time: Timestamp?
    }

    /// What the health inspection has last seen of the source.
    var observedSource: Observation?
    /// Whether other controllers share the records, and may have recorded changes.
    var hasOtherControllers: Bool = false
    /// The state of the destination's filling; nil if the destination has no record, or is not filled by this
    /// migration.
    var restore: ClusterRestoreStatus?
    /// The uid of the destination's record; nil if it does not exist, or was created again.
    var destinationUID: String?
    /// Whether the destination has its record.
    var hasDestination: Bool { destinationUID != nil }
    /// Whether the source's record is being deleted.
    var isSourceLeaving = false
    /// Whether the source has no record any more.
    var isSourceGone = false
    /// Whether the source is being recorded, so it has all recorded changes.
    var isSourceServing: Bool {
        guard let progress, progress.failure == nil else { return false }
        return following.isUnderway && progress.isFollowing || recording.isUnderway && progress.recordedAfter != nil
    }
    /// The last reported progress of the replication.
    var progress: MigrationProgress?
    /// The job that checks source and destination before the start.
    var check = MigrationJob.none
    /// The job that records the source's changes until the destination exists.
    var recording = MigrationJob.none
    /// The replication to the destination's current addresses.
    var following = MigrationJob.none
    /// Whether a replication to former addresses of the destination is still running.
    var isFormerFollowing = false
    /// The job that applies the recorded changes of a lost source.
    var recovery = MigrationJob.none
    /// The job that compares source and destination.
    var proof = MigrationJob.none
    /// The job that freezes the source for method Snapshot, or after a failover.
    var freeze = MigrationJob.none
    /// Whether any cut-over attempt, including abandoned ones, may still raise the alarm.
    var isFreezing = false
    /// The cut-over job.
    var cutover = MigrationJob.none
    /// The job that looks for writes to the source after the cut-over.
    var lateWrites = MigrationJob.none
    /// The job that removes migrated keys from the source.
    var removal = MigrationJob.none
    /// The job that lifts the freeze.
    var thaw = MigrationJob.none
    /// Whether the source was observed as frozen by this migration; the freeze may have ended since.
    var seesFreeze = false
    /// The job that checks whether the source is still frozen.
    var freezeLook = MigrationJob.none
}
