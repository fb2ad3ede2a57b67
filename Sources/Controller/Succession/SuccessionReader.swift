import Archive
import Members
import Model
import Hosts
import Plans
import Store

/// Reads the facts for which `SuccessionStep` asks.
struct SuccessionReader: Sendable {
    let store: RecordStore
    let sources: RestoreSources
    let hosts: HostBoard

    /// The source of a cluster; nil if neither a restore nor a migration fills it.
    ///
    /// - Throws: `RestoreFailure`, `ArchiveError`, `StoreError`.
    func source(of cluster: EtcdCluster) async throws -> CopySource? {
        let namespace = cluster.metadata.namespace
        if let snapshot = cluster.spec.restore?.snapshot {
            var settings = SourceSettings()
            settings.makeRoom(for: snapshot.size)
            return CopySource(name: snapshot.title, settings: settings)
        }
        guard cluster.spec.restore != nil, cluster.spec.restore?.migrationRef == nil else {
            let migrations = try await store.list(EtcdMigration.self, in: namespace)
            guard let migration = CopySource.migration(to: cluster, among: migrations) else { return nil }
            let record = try await store.find(EtcdCluster.self, named: migration.spec.sourceRef.name, in: namespace)
            let gateways = record?.networkEndpoint == nil ? [] : try await store.list(EtcdGateway.self, in: namespace)
            return CopySource(of: migration, record: record, gateways: gateways)
        }
        let (backup, manifest) = try await RestoreFallback(sources: sources, cluster: cluster).read { backup in
            let archive = try await sources.archives.archive(backup.storage, with: sources.access.secrets(of: cluster))
            return (backup, try await archive.manifest(of: backup.id))
        }
        let owner = backup.id.cluster
        let isNear = owner.namespace == namespace
        let record = isNear ? try await store.find(EtcdCluster.self, named: owner.name, in: namespace) : nil
        var source = CopySource(manifest, record: record?.metadata.uid == cluster.metadata.uid ? nil : record)
        (source.sharesSecrets, source.storage) = (isNear, backup.storage)
        return source
    }

    func heritage(of source: CopySource, for cluster: EtcdCluster) async throws -> Heritage {
        let namespace = cluster.metadata.namespace
        var available: Set<String> = []
        for name in source.sharesSecrets ? source.settings.secrets : []
        where try await store.find(Secret.self, named: name, in: namespace) != nil {
            available.insert(name)
        }
        let settings = source.trustedSettings.limited(to: available)
        let certificates = try await SourceCertificates.read(of: source.record, settings, in: namespace, store)
        let stored = try await store.get(EtcdCluster.self, named: cluster.metadata.name, in: namespace)
        var heritage = Heritage(stored: stored, settings: settings)
        heritage.untrusted = source.untrustedFields(for: stored)
        // The names of Pods are not known yet.
        heritage.isCertificateUsable =
            certificates.authority == nil && stored.spec.pool.isEmpty
            && certificates.servesMembers(at: hosts.machines.map(\.address))
        heritage.knowsClients = !certificates.accepted.isEmpty
        return heritage
    }
}
