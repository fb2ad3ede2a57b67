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
        default: self.init(delayedBy: error)
        }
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
        case .binaryMissing, .restoreToolMissing: self.init("VersionMissing", error.description, .again)
        // The checksum may be wrong, for example after a power loss. If the disk is full, the next attempt reports it.
        case .restoreFailed: self.init("RestoreDelayed", error.description, .fetchAgain)
        case .foreignData, .unmarkedData: self.init("ForeignData", error.description, .over)
        case .dataLost: self.init("DataLost", error.description, .over)
        default: self.init("RestoreDelayed", error.description, .again)
        }
    }
}
