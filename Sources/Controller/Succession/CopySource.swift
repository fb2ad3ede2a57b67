import Archive
import Model
import Plans
import Store

/// The cluster whose data a new cluster receives, as far as its record or its backup describes it.
struct CopySource {
    /// The name of the source.
    var name: String
    /// What the source passes on.
    var settings: SourceSettings
    /// Its record; nil if it is lost, or is in another namespace than the copy.
    var record: EtcdCluster?
    /// Whether the Secrets that the settings name are in the namespace of the copy.
    var sharesSecrets: Bool = true
    /// The fields that the migration does not pass on.
    var dropped: [String] = []
    /// The storage in which the backup was found; nil if the data comes from elsewhere.
    var storage: BackupStorageSpec?

    /// The settings that a copy does not get, as `backup` or `args.NAME`.
    ///
    /// A writer of a storage can change a manifest. So a directory, an address or a flag that may name one is
    /// taken only if a record has it too, for every user who restores.
    func untrustedFields(for copy: EtcdCluster) -> [String] {
        func claims(_ cluster: EtcdCluster) -> [Claim.Subject] {
            ReachFields.claims(in: cluster.document, of: EtcdCluster.kind).map(\.subject)
        }
        var (flags, policy, origin) = (EtcdCluster(), EtcdCluster(), EtcdCluster())
        (flags.spec.args, policy.spec.backup) = (settings.spec.args, settings.spec.backup)
        origin.spec.restore = ClusterRestore()
        origin.spec.restore?.storage = storage
        let named = [copy, record, origin].compactMap(\.self).flatMap(claims)
        let unnamed = Set(claims(flags)).subtracting(named)
        let args = flags.spec.args.filter { copy.spec.args[$0] == nil && unnamed.contains(.flag("\($0)=\($1)")) }
        let isElsewhere = copy.spec.backup == nil && !claims(policy).allSatisfy(named.contains)
        return args.keys.sorted().map { "args.\($0)" } + (isElsewhere ? ["backup"] : [])
    }

    /// The source of a cluster; nil if neither a restore nor a migration fills it.
    ///
    /// - Throws: `RestoreFailure`, `ArchiveError`, `StoreError`.
    static func find(for cluster: EtcdCluster, _ services: ControllerServices) async throws -> CopySource? {
        if let snapshot = cluster.spec.restore?.snapshot {
            var settings = SourceSettings()
            settings.makeRoom(for: snapshot.size)
            return CopySource(name: snapshot.title, settings: settings)
        }
        guard cluster.spec.restore != nil, cluster.spec.restore?.migrationRef == nil else {
            return try await migrated(to: cluster, services.store)
        }
        let backup = try await RestoreSource.find(for: cluster, services: services)
        let archive = try await services.archives.archive(backup.storage, with: services.access.secrets(of: cluster))
        let owner = backup.id.cluster
        let isNear = owner.namespace == cluster.metadata.namespace
        let record =
            isNear ? try await services.store.find(EtcdCluster.self, named: owner.name, in: owner.namespace) : nil
        var source = CopySource(
            try await archive.manifest(of: backup.id),
            record: record?.metadata.uid == cluster.metadata.uid ? nil : record)
        (source.sharesSecrets, source.storage) = (isNear, backup.storage)
        return source
    }

    /// The source of the migration that fills a cluster; nil if there is none, or if its record is lost.
    static func migrated(to cluster: EtcdCluster, _ store: RecordStore) async throws -> CopySource? {
        let (namespace, named) = (cluster.metadata.namespace, cluster.spec.restore?.migrationRef?.name)
        let migration = try await store.list(EtcdMigration.self, in: namespace).first {
            $0.spec.destinationRef.name == cluster.metadata.name
                && (named == nil ? !$0.status.phase.isOver : $0.metadata.name == named)
        }
        guard let migration, migration.spec.sourceRef.name != cluster.metadata.name,
            let record = try await store.find(EtcdCluster.self, named: migration.spec.sourceRef.name, in: namespace),
            ["", record.status.clusterID].contains(migration.status.sourceClusterID)
        else { return nil }
        return CopySource(
            name: record.metadata.name, settings: SourceSettings(of: record), record: record,
            dropped: migration.spec.destination?.without ?? [])
    }
}

extension CopySource {
    /// Joins what a backup says about its cluster with the record of that name, if there is one.
    ///
    /// The record has the settings that the clients use now. If it belongs to another incarnation, it may be a new cluster
    /// with less protection, so the settings in the backup fill what it leaves open.
    init(_ manifest: BackupManifest, record: EtcdCluster?) {
        var stored = manifest.settings.map(SourceSettings.init(document:)) ?? SourceSettings()
        // Backups of earlier releases have no settings.
        if manifest.member.endpoint.hasPrefix("https://") { stored.requireTLS() }
        var settings = record.map(SourceSettings.init(of:)) ?? stored
        if let record, record.acceptedIncarnation != manifest.cluster.incarnation {
            // The TLS of the backup is of no use to its clients without their authorities.
            if settings.spec.tls == nil {
                (settings.authorities, settings.importedSecret) = (stored.authorities, stored.importedSecret)
            }
            Inheritance.fill(&settings.spec, from: stored.spec, without: [])
        } else if record?.spec.provider == .imported {
            // Only the members of an Imported cluster know them.
            (settings.spec.storage, settings.spec.args) = (stored.spec.storage, stored.spec.args)
        }
        settings.makeRoom(for: manifest.file.size)
        self.init(name: manifest.cluster.name, settings: settings, record: record)
    }
}
