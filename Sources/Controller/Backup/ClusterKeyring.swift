import Archive
import Model
import Plans
import Store

/// Reads the keys of all Secrets that the backups and the change log of a cluster may need.
struct ClusterKeyring {
    let store: RecordStore

    /// The keys of a cluster's backups, of its policy, and of `preferred`; of two keys with one name, the later wins.
    ///
    /// If a missing or invalid Secret has a needed key, reading the object reports that.
    func all(of cluster: String, in namespace: String, and preferred: BackupEncryption? = nil) async throws
        -> BackupKeyring?
    {
        try await trust(of: cluster, in: namespace, and: preferred).keys
    }

    /// The same keys, with what the records say about unencrypted objects.
    func trust(of cluster: String, in namespace: String, and preferred: BackupEncryption? = nil) async throws
        -> StorageTrust
    {
        let backups: [EtcdBackup] = try await store.list(
            EtcdBackup.self, in: namespace, labels: [EtcdCluster.label: cluster]
        ).filter { $0.spec.clusterRef.name == cluster }.sorted { $0.storedName < $1.storedName }
        let owner: EtcdCluster? = try await store.find(EtcdCluster.self, named: cluster, in: namespace)
        // A copy can keep backups whose records are gone.
        let copied: [String] = owner?.backupCopies.flatMap(\.keySecrets) ?? []
        let settings: [BackupEncryption?] =
            backups.map(\.status.encryption) + [owner?.spec.backup?.encryption, preferred]
        var names: [String] = []
        for name in copied + settings.compactMap({ $0?.secretRef.name }) {
            names = names.filter { $0 != name } + [name]
        }
        var entries: [String: [UInt8]] = [:]
        for name in names {
            guard let secret = try await store.find(Secret.self, named: name, in: namespace) else { continue }
            entries.merge((try? BackupKeyring(secret))?.entries ?? [:]) { $1 }
        }
        var trust: StorageTrust = StorageTrust(
            keys: try names.last.map { try BackupKeyring(entries: entries, source: "Secret \"\($0)\"") })
        trust.allowsUnencrypted = owner.map { $0.spec.backup?.encryption == nil } ?? false
        trust.unencryptedUntil = Self.unencryptedUntil(by: backups)
        return trust
    }

    /// The end of the last backup that was stored without a key; a failed one has no key either, and shows nothing.
    static func unencryptedUntil(by backups: [EtcdBackup]) -> Timestamp? {
        backups.filter { $0.status.keyID.isEmpty && !$0.status.sha256.isEmpty }.compactMap(\.status.completionTime)
            .max()
    }
}
