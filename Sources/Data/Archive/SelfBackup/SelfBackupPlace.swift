package import Model

/// Where an administrator has told the controller to back itself up: beside the backups of one cluster.
///
/// It is a file and no record, because a user who can edit that cluster must not redirect all Secrets of the fleet.
package struct SelfBackupPlace: Structure {
    /// The file in the data directory.
    package static let file: String = "api/self-backup.json"

    package var namespace: String = ""
    package var cluster: String = ""
    package var storage: BackupStorageSpec = BackupStorageSpec()
    package var keySecret: String = ""

    package init() {}

    package static let fields: [Field<SelfBackupPlace>] = [
        Field("namespace", \.namespace, "The namespace of the cluster and of the Secrets.", required: true),
        Field("cluster", \.cluster, "The cluster from which the settings were taken.", required: true),
        Field("storage", \.storage, "The storage.", required: true),
        Field("keySecret", \.keySecret, "The Secret with the backup keys.", required: true),
    ]

    /// The storage as `--from` names it.
    package var location: String {
        if let s3 = storage.s3 { return "s3://\(s3.bucket)" + (s3.prefix.isEmpty ? "" : "/\(s3.prefix)") }
        return storage.rclone.map { "rclone:\($0.remote):\($0.path)" } ?? storage.place
    }
}
