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

    /// Finds the source of a cluster; it has none if neither a restore nor a migration fills it.
    ///
    /// - Throws: `RestoreFailure`, `ArchiveError`, `StoreError`.
    func findSource(of cluster: EtcdCluster, noting facts: inout SuccessionFacts) async throws {
        guard let wish = cluster.spec.restore, wish.snapshot == nil, wish.migrationRef == nil else {
            facts.source = try await sourceWithoutBackup(of: cluster)
            return
        }
        guard let look = try await sources.firstLook(for: cluster) else {
            facts.isLooking = true
            return
        }
        let manifest: BackupManifest = look.choice.backup
        let owner: ClusterIncarnation = manifest.id.cluster
        let isNear: Bool = owner.namespace == cluster.metadata.namespace
        let record: EtcdCluster? =
            isNear ? try await store.find(EtcdCluster.self, named: owner.name, in: owner.namespace) : nil
        var source: CopySource = CopySource(
            manifest, record: record?.metadata.uid == cluster.metadata.uid ? nil : record)
        // The spec in the manifest would create the users again that were dropped after the backup.
        if source.record == nil, let auth = look.rights?.today?.auth { source.settings.spec.auth = auth }
        source.sharesSecrets = isNear
        source.storage = look.source.storage
        facts.source = source
    }

    private func sourceWithoutBackup(of cluster: EtcdCluster) async throws -> CopySource? {
        let namespace = cluster.metadata.namespace
        if let snapshot = cluster.spec.restore?.snapshot {
            var settings = SourceSettings()
            settings.makeRoom(for: snapshot.size)
            return CopySource(name: snapshot.title, settings: settings)
        }
        let migrations = try await store.list(EtcdMigration.self, in: namespace)
        guard let migration = CopySource.migration(to: cluster, among: migrations) else { return nil }
        let record = try await store.find(EtcdCluster.self, named: migration.spec.sourceRef.name, in: namespace)
        let gateways = record?.networkEndpoint == nil ? [] : try await store.list(EtcdGateway.self, in: namespace)
        return CopySource(of: migration, record: record, gateways: gateways)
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
