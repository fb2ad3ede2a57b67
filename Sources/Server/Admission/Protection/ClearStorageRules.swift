import Model
import Store

/// A storage outside the controller's own directory needs a key, or an explicit refusal of one.
///
/// The controller never invents a key, because the backups would be lost with the controller. A storage that a cluster
/// already uses stays allowed, also for a copy of that cluster; the report asks its owner to decide.
struct ClearStorageRules {
    let store: RecordStore

    func problems(_ new: Value, replacing old: Value?, of kind: Kind) async throws(StoreError) -> [FieldProblem] {
        if kind == EtcdBackup.kind, old == nil, let backup = try? EtcdBackup(document: new) {
            guard let storage = backup.spec.storage, storage.isOutside, backup.spec.$encryption.isAbsent else {
                return []
            }
            let policy: BackupPolicy? = try await store.find(
                EtcdCluster.self, named: backup.spec.clusterRef.name, in: backup.metadata.namespace)?.spec.backup
            guard policy?.encryption == nil, !Self.uses(storage, policy) else { return [] }
            return [Self.problem("spec.encryption", storage, backup.metadata)]
        }
        guard kind == EtcdCluster.kind, let cluster = try? EtcdCluster(document: new), let policy = cluster.spec.backup,
            policy.$encryption.isAbsent, !policy.outsideStorages.isEmpty
        else { return [] }
        var former: EtcdCluster? = old.flatMap { try? EtcdCluster(document: $0) }
        if old == nil {
            guard cluster.metadata.annotations[EtcdCluster.undeletionKey] == nil else { return [] }
            // Only a stored source uses a storage already.
            if let source = try await SourceWarnings(store: store).source(of: cluster)?.metadata {
                former = try await ProposedSet.stored(
                    EtcdCluster.self, named: source.name, in: source.namespace, of: store)
            }
        }
        let known: BackupPolicy? = former?.spec.backup?.encryption == nil ? former?.spec.backup : nil
        return policy.outsideStorages.filter { !Self.uses($0.storage, known) }.prefix(1).map {
            Self.problem("spec.backup.encryption", $0.storage, cluster.metadata)
        }
    }

    private static func uses(_ storage: BackupStorageSpec, _ policy: BackupPolicy?) -> Bool {
        policy?.storages.contains { $0.storage.isSamePlace(as: storage) } ?? false
    }

    private static func problem(_ field: FieldPath, _ storage: BackupStorageSpec, _ metadata: ObjectMeta)
        -> FieldProblem
    {
        let create: ShellCommand = metadata.command("backup key new --key-file keys.yaml")
        return FieldProblem(
            field, .required,
            "must be given, because everyone who can read \(storage.location.inert) could read all data; run \(create), "
                + "apply that file, and set {secretRef: {name: backup-keys}}. To store the data in clear, set "
                + "{enabled: false}")
    }
}
