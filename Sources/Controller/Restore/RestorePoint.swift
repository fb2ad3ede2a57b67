import Archive
import Model
import Plans

extension ClusterRestore {
    /// The point in time to restore; nil if it is exactly that of the backup.
    var point: PointInTime? {
        if let revision { return .revision(revision) }
        if let time { return .time(time) }
        return latest ? .latest : nil
    }

    /// The newest backup from which the change log reaches the wanted point in time; nil if the record names no such
    /// point.
    func base(among backups: [BackupManifest], _ place: String) throws(RestoreFailure) -> BackupManifest? {
        guard revision != nil || time != nil else { return nil }
        guard let base = BackupChoice.base(revision: revision, time: time, among: backups) else {
            let oldest = backups.min { $0.content.revision < $1.content.revision }
            let wanted = point.map { "\($0)" } ?? ""
            let known =
                oldest.map {
                    ", the oldest one has revision \($0.content.revision) and was completed at \($0.finished)"
                } ?? ""
            throw RestoreFailure(
                "NotRecoverable", "\(place) has no backup from before \(wanted)\(known); choose a later point in time",
                .over)
        }
        return base
    }

    /// Why the wanted point in time cannot be reached from a backup; nil if it can.
    func complaint(of backup: String, revision own: Int64?, time done: Timestamp?) -> String? {
        if let revision, let own, own > revision {
            return "\(backup) has revision \(own), which is newer than revision \(revision); choose an older backup"
        }
        // The member took the snapshot at an unknown time between the start and the end of the backup.
        if let time, let done, done > time {
            return "\(backup) was completed at \(done), which is later than \(time); choose an older backup"
        }
        return nil
    }
}
