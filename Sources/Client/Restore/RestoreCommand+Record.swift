import Etcd
import Model

/// Makes the record of the new cluster.
extension RestoreCommand {
    /// The record, with version and settings of the source cluster; the controller adds what only the backup knows.
    func record(_ connection: Connection, _ local: LocalSnapshot?, environment: [String: String]) async throws
        -> EtcdCluster
    {
        var record = EtcdCluster()
        record.metadata = ObjectMeta(name: cluster)
        record.metadata.namespace = connection.namespace
        record.spec.version = version
        record.spec.size = size
        record.spec.place(in: pool)
        var restore = ClusterRestore()
        (restore.inherit, restore.without) = (true, without.fieldNames)
        restore.revision = revision.map { Int64($0) }
        restore.time = time
        restore.revisionBump = revisionBump.map { Int64($0) }
        if let local {
            let raise = RevisionRaise(
                mayBeBehind: true, keepsEndpoints: false, isKubernetes: local.summary.isKubernetes)
            restore.revisionBump = restore.revisionBump ?? raise.amount
            restore.snapshot = local.spec
            record.spec.version = try await chosenVersion(for: local, connection)
        } else if let backup {
            restore.backupRef = LocalReference(name: backup)
            let query = RecordQuery(EtcdBackup.kind, namespace: connection.namespace, name: backup)
            guard let found = try await connection.client.find(query) else {
                throw CommandFailure(
                    "there is no backup \"\(backup)\" in namespace \(connection.namespace); see "
                        + connection.command("get eb"))
            }
            if version == nil { record.spec.version = found[path: "status", "etcdVersion"]?.string }
            let name = found[path: "spec", "clusterRef", "name"]?.string ?? ""
            let owner = RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: name)
            if let source = try await connection.client.find(owner) {
                succeed(try EtcdCluster(copying: source), &record)
            }
        } else if let sourceCluster {
            let source: String = try await RecordName.cluster(sourceCluster, asking: connection.client)
            let parts = source.split(separator: "/").map(String.init)
            var owner = BackedUpCluster()
            owner.name = parts.last ?? ""
            owner.namespace = parts.count == 2 ? parts[0] : nil
            owner.incarnation = incarnation
            restore.cluster = owner
            restore.storage = storage.spec(in: environment)
            restore.backup = storedBackup
            restore.latest = latest
            try await take(from: owner, connection, &restore, &record)
            guard record.spec.version != nil else {
                throw CommandFailure(
                    "there is no record of the cluster \"\(sourceCluster)\"; correct the name, or give the etcd version "
                        + "of its backups with --etcd-version")
            }
        }
        if tls, record.spec.tls == nil {
            record.spec.tls = ClusterTLS()
            record.spec.tls?.automatic = true
        }
        if let keySecret {
            var encryption = BackupEncryption()
            encryption.secretRef = LocalReference(name: keySecret)
            restore.encryption = encryption
        }
        record.spec.restore = restore
        if let authSecret, authSecret != record.spec.auth?.secretRef.name {
            var auth = ClusterAuth()
            auth.secretRef = LocalReference(name: authSecret)
            record.spec.auth = auth
        }
        record.applyDefaults()
        return record
    }

    /// Copies the settings of the source; without `--size`, the copy tolerates as many failures as the source, and one.
    private func succeed(_ source: EtcdCluster, _ record: inout EtcdCluster) {
        record.succeed(source, without: without.fieldNames)
        record.spec.size = size ?? source.spec.size.map { max(3, $0) }
    }

    /// Copies version and settings from the record of the source cluster, if it exists.
    private func take(
        from owner: BackedUpCluster, _ connection: Connection, _ restore: inout ClusterRestore,
        _ record: inout EtcdCluster
    ) async throws {
        let query = RecordQuery(
            EtcdCluster.kind, namespace: owner.namespace ?? connection.namespace, name: owner.name)
        guard let document = try await connection.client.find(query) else { return }
        let source = try EtcdCluster(copying: document)
        take(from: source, &restore, &record)
        guard !storage.isGiven, time != nil || revision != nil else { return }
        // A user without the right to list backups can name a former storage with the options.
        let records = RecordQuery(EtcdBackup.kind, namespace: owner.namespace ?? connection.namespace)
        let all: [EtcdBackup] = (try? await connection.client.records(records)) ?? []
        let wanted = restore.cluster?.incarnation
        let own = all.filter { $0.spec.clusterRef.name == owner.name && $0.status.incarnation == wanted }
        let point = PastPoint(time: time, revision: revision.map { Int64($0) }, backup: storedBackup)
        guard let base = PastStorage.formerBase(of: point, among: own, logIn: source.status.backup?.log?.storage),
            let place = base.status.storage
        else { return }
        (restore.storage, restore.encryption) = (place, base.status.encryption ?? restore.encryption)
    }

    /// Copies version and settings from the record of the source cluster.
    ///
    /// Without a storage from the command line, also copies storage and encryption, and the incarnation if none is
    /// given.
    func take(from source: EtcdCluster, _ restore: inout ClusterRestore, _ record: inout EtcdCluster) {
        succeed(source, &record)
        record.spec.version = version ?? source.spec.version
        if record.spec.version == nil, !source.status.version.isEmpty { record.spec.version = source.status.version }
        guard !storage.isGiven else { return }
        if let policy = source.spec.backup {
            restore.storage = policy.storage
            restore.encryption = policy.encryption
        }
        guard incarnation == nil else { return }
        restore.cluster?.incarnation = source.acceptedIncarnation
        // The record can be older than a choice in the storage, which only the controller reads.
        if source.spec.provider == .imported { record.metadata.annotations[EtcdCluster.impliedIncarnationKey] = "true" }
    }
}
