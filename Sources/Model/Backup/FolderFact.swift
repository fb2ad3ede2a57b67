/// What is known about the folder to which an Imported cluster sends its backups.
package enum FolderFact: Sendable, Equatable {
    case usable
    /// It is not proven to be that of this cluster, which writes and deletes nothing there.
    case taken(String)
    /// Another cluster has written to it too; this one only adds backups.
    case shared(String)
    /// The cluster continues the incarnation that began with a loss which a user accepted at this time.
    case succeeded(Timestamp)

    package static let takenReason: String = "FolderTaken"
    package static let sharedReason: String = "FolderShared"

    /// The condition `BackupReady` that follows from it; nil if the backups decide that.
    package var condition: Condition? {
        switch self {
        case .usable, .succeeded: nil
        case .taken(let message): Condition(.backupReady, .false, reason: Self.takenReason, message: message)
        case .shared(let message): Condition(.backupReady, .false, reason: Self.sharedReason, message: message)
        }
    }

    /// The condition with which a record shows that its folder is taken or shared; nil if it does not.
    package static func problem(of cluster: EtcdCluster) -> Condition? {
        cluster.status.conditions[.backupReady].flatMap { [takenReason, sharedReason].contains($0.reason) ? $0 : nil }
    }
}

extension BackupStorageSpec {
    /// The storage as the option `--to` names it.
    package var argument: String {
        switch type {
        case .directory: path ?? ""
        case .s3: "s3://\(s3?.bucket ?? "")/\(s3?.prefix ?? "")"
        case .rclone: "rclone:\(rclone?.remote ?? ""):\(rclone?.path ?? "")"
        }
    }

    /// A place inside this one for a single record; the same credentials and the same mount reach it.
    package func apart(for record: ObjectMeta) -> BackupStorageSpec {
        func below(_ folder: String?) -> String {
            let start: String = folder ?? ""
            return start + (start.isEmpty || start.hasSuffix("/") ? "" : "/") + "site-\(record.uid.prefix(8))"
        }
        var apart: BackupStorageSpec = self
        switch type {
        case .directory: apart.path = below(path)
        case .s3: apart.s3?.prefix = below(s3?.prefix)
        case .rclone: apart.rclone?.path = below(rclone?.path)
        }
        return apart
    }
}
