import Crypto
package import Model

/// Where an administrator lets the controller back itself up: beside the backups of one cluster.
///
/// It is a file and no record, because a user who can edit that cluster must not redirect all Secrets of the fleet.
package struct SelfBackupPlace: Structure {
    /// The file in the data directory.
    package static let file: String = "api/self-backup.json"

    package var namespace: String = ""
    package var cluster: String = ""
    package var storage: BackupStorageSpec = BackupStorageSpec()
    package var keySecret: String = ""
    package private(set) var keyID: String = ""
    private var keyProof: String = ""

    package init() {}

    package static let fields: [Field<SelfBackupPlace>] = [
        Field("namespace", \.namespace, "The namespace of the cluster and of the Secrets.", required: true),
        Field("cluster", \.cluster, "The cluster from which the settings were taken.", required: true),
        Field("storage", \.storage, "The storage.", required: true),
        Field("keySecret", \.keySecret, "The Secret with the backup keys.", required: true),
        Field("keyID", \.keyID, "The key that an administrator has approved.", required: true),
        Field("keyProof", \.keyProof, "A code that only this key gives.", required: true),
    ]

    /// Chooses the current key for all later backups.
    package mutating func approve(_ keys: BackupKeyring) throws(ArchiveError) {
        let key: SealingKey = try keys.current()
        (keyID, keyProof) = (key.id, Self.proof(of: key))
    }

    /// Only the approved key: a user who can write the Secret must not get the backups encrypted for a key of their own.
    package func approved(among keys: BackupKeyring) throws(ArchiveError) -> BackupKeyring {
        guard let key = try? BackupKeyring.key(keyID, in: keys, of: location), Self.proof(of: key) == keyProof else {
            throw ArchiveError(
                .keyMissing, keys.source, "the key \"\(keyID)\" was removed or replaced",
                remedy: "apply your key file, or import \(cluster) with --to again to use the current key")
        }
        return BackupKeyring(key, source: keys.source)
    }

    private static func proof(of key: SealingKey) -> String {
        Hex.encode(HMACSHA256.code(of: "approved", key: key.bytes))
    }

    /// The storage as `--from` names it.
    package var location: String {
        if let s3 = storage.s3 { return "s3://\(s3.bucket)" + (s3.prefix.isEmpty ? "" : "/\(s3.prefix)") }
        return storage.rclone.map { "rclone:\($0.remote):\($0.path)" } ?? storage.place
    }
}
