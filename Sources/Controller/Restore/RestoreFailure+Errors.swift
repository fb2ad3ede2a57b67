import Archive
import Model
import Hosts
import Plans

extension RestoreFailure {
    /// Classifies an error by its code.
    init(_ error: any Error) {
        switch error {
        case let error as RestoreFailure: self = error
        case let error as ArchiveError: self.init(error)
        case let error as NodeError: self.init(error)
        case let error as AccessProblem: self.init(error.reason, error.description, .again)
        case let error as OutdatedProgram: self.init(EtcdHostStatus.outdatedReason, error.description, .again)
        default: self.init(delayedBy: error)
        }
    }

    /// Classifies the refusal of a plan; `canGetKey` says whether the record names a Secret to which a key can be added.
    init(ofPlan error: ArchiveError, canGetKey: Bool) {
        let problem: String = "\(error.subject): \(error.detail)"
        switch error.code {
        case _ where error.needsIncarnation:
            self.init(
                "IncarnationUnclear",
                "\(problem); \(error.remedy), which sets spec.restore.cluster.incarnation of a new EtcdCluster", .over)
        case .incomplete: self.init("NotRecoverable", error.description, .over)
        case .contradiction where error.segment != nil: self.init(damagedLog: error)
        case .unsupportedForm:
            self.init(
                "VersionTooOld", "\(error.detail); create a new EtcdCluster with the version of that backup or newer",
                .over)
        case .keyMissing where !canGetKey:
            self.init(
                "KeyMissing",
                "\(problem). spec.restore cannot be changed, so restore into a new EtcdCluster, and name the Secret with "
                    + "the key in --key-secret or spec.restore.encryption.secretRef", .over)
        default: self.init(error)
        }
    }

    init(damagedLog error: ArchiveError) {
        self.init("LogDamaged", "\(error) Restore an earlier point in time into a new EtcdCluster", .over)
    }

    private init(_ error: ArchiveError) {
        switch error.code {
        case .notFound: self.init("BackupMissing", error.description, .over)
        case .keyMissing, .wrongKey, .invalidKey: self.init("KeyMissing", error.description, .again)
        case .storageFull: self.init("NoSpace", error.description, .again)
        case .storageUnavailable, .stalled: self.init("StorageUnavailable", error.description, .again)
        case .damaged, .contradiction, .hashMismatch, .incomplete, .invalidManifest:
            self.init("BackupDamaged", error.description, .over)
        default: self.init("BackupUnusable", error.description, .over)
        }
    }

    private init(_ error: NodeError) {
        switch error {
        case .insufficientSpace: self.init("NoSpace", error.description, .again)
        case .binaryMissing: self.init("VersionMissing", error.description, .again)
        // The checksum may be wrong, for example after a power loss. If the disk is full, the next attempt reports it.
        case .restoreFailed: self.init("RestoreDelayed", error.description, .fetchAgain)
        case .foreignData, .unmarkedData: self.init("ForeignData", error.description, .over)
        case .dataLost: self.init("DataLost", error.description, .over)
        default: self.init("RestoreDelayed", error.description, .again)
        }
    }
}
