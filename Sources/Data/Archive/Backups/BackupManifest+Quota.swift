package import Etcd
import Model

extension BackupManifest {
    /// The quota of the cluster at the time of the backup; nil if it was etcd's default, or unknown.
    package var notedQuota: DatabaseQuota? {
        settings.flatMap { SourceSettings(document: $0).spec.storage.quota }.map(DatabaseQuota.init)
    }

    /// The quota that a restore expects if it knows nothing about the new members.
    package var expectedQuota: DatabaseQuota {
        notedQuota ?? SourceSettings.quota(withRoomFor: file.size).map(DatabaseQuota.init) ?? .standard
    }
}
