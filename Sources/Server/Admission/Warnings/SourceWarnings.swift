import Model
import Plans
import Store

/// Warns the writer of a record that gives the data of a cluster less protection than it has.
///
/// A source whose record is lost is known only after its backup was read; then an event and the finding report it.
struct SourceWarnings {
    let store: RecordStore

    /// The warnings for a record; a store that does not answer gives none, and the write that follows reports it.
    func warnings(_ document: Value, of kind: Kind) async -> [String] {
        if kind == EtcdMigration.kind, let migration = try? EtcdMigration(document: document) {
            return (try? await warnings(of: migration)) ?? []
        }
        guard kind == EtcdCluster.kind, let cluster = try? EtcdCluster(document: document), cluster.spec.restore != nil
        else { return [] }
        return (try? await warnings(of: cluster)) ?? []
    }

    private func warnings(of cluster: EtcdCluster) async throws -> [String] {
        var copy = cluster
        let stored = try await ProposedSet.stored(
            EtcdCluster.self, named: cluster.metadata.name, in: cluster.metadata.namespace, of: store)
        copy.status = stored?.status ?? EtcdClusterStatus()
        // The members have TLS until the controller follows the new spec.
        copy.status.members = []
        var protection = copy.status.source
        if stored == nil, let source = try await source(of: cluster), source.metadata.name != cluster.metadata.name {
            if copy.spec.restore?.inherit ?? false { copy.succeed(source, without: copy.spec.restore?.without ?? []) }
            protection = SourceProtection(SourceSettings(of: source), named: source.metadata.name)
        }
        return (protection?.shortfalls(of: copy) ?? []).map {
            "\($0); set the field, or name \($0.field) in spec.restore.without"
        }
    }

    /// A migration that copies keys changes no setting of an existing destination.
    private func warnings(of migration: EtcdMigration) async throws -> [String] {
        guard !migration.spec.method.restoresDestination, !migration.status.phase.isOver,
            let source = try await find(migration.spec.sourceRef.name, beside: migration.metadata)
        else { return [] }
        var created = EtcdCluster()
        created.metadata = ObjectMeta(name: migration.spec.destinationRef.name, namespace: migration.metadata.namespace)
        created.spec.place(in: migration.spec.destination?.pool)
        created.succeed(source, without: migration.spec.destination?.without ?? [])
        created.protectLikeNew(without: migration.spec.destination?.without ?? [])
        // These methods copy no users, so a new destination has only those that the controller manages.
        if created.spec.auth?.enabled == false { created.spec.auth = nil }
        let destination = try await find(created.metadata.name, beside: migration.metadata) ?? created
        let (old, new) = (SourceSettings(of: source).spec, SourceSettings(of: destination).spec)
        let needs = [("TLS", old.tls != nil && new.tls == nil), ("a user", old.auth != nil && new.auth == nil)]
        return needs.filter(\.1).map {
            "spec.destinationRef: \(source.metadata.name) requires \($0.0), but \(destination.metadata.name) serves the "
                + "copied keys without"
        }
    }

    /// The record of the cluster whose data a new one receives, if the writer may know it.
    func source(of cluster: EtcdCluster) async throws(StoreError) -> EtcdCluster? {
        guard let restore = cluster.spec.restore else { return nil }
        let namespace = cluster.metadata.namespace
        if restore.migrationRef != nil {
            let migrations = try await store.list(EtcdMigration.self, in: namespace)
            guard let migration = CopySource.migration(to: cluster, among: migrations) else { return nil }
            let record = try await find(migration.spec.sourceRef.name, beside: cluster.metadata)
            return CopySource(of: migration, record: record)?.record
        }
        if let reference = restore.backupRef {
            let backup = try await store.find(EtcdBackup.self, named: reference.name, in: namespace)
            return try await find(backup?.spec.clusterRef.name, beside: cluster.metadata)
        }
        // The record in another namespace is not shown to this user.
        guard restore.cluster?.namespace ?? namespace == namespace else { return nil }
        return try await find(restore.cluster?.name, beside: cluster.metadata)
    }

    private func find(_ name: String?, beside metadata: ObjectMeta) async throws(StoreError) -> EtcdCluster? {
        guard let name else { return nil }
        return try await store.find(EtcdCluster.self, named: name, in: metadata.namespace)
    }
}
