import Archive
import ControllerRuntime
import Members
import Model
import Plans
import Store

/// Reads the facts for which `RestoreStep` asks.
struct RestoreReader: Sendable {
    let local: LocalProvider
    let sources: RestoreSources
    let jobs: JobBoard<RestoreProgress, RestoreResult>

    func answer(_ question: RestoreQuestion, of cluster: EtcdCluster, in facts: inout RestoreFacts) async throws {
        switch question {
        case .migration(let name):
            facts.migration = try await sources.store.find(
                EtcdMigration.self, named: name, in: cluster.metadata.namespace)
        case .receivedBytes: facts.receivedBytes = try await local.staging.receivedBytes(of: cluster)
        case .processes: facts.processes = Array(try await local.processes.views(of: cluster).values)
        case .job(let name):
            facts.job = await jobs.collect(name, for: cluster)
            if case .failed(let error) = facts.job { facts.job = .failed(RestoreFailure(error)) }
        }
    }

    /// Checks that the cluster can be restored, and returns its backup; nil if a client sends the snapshot.
    func checkedBackup(of cluster: EtcdCluster) async throws -> ChosenBackup? {
        guard cluster.spec.restore?.snapshot == nil else {
            try await local.staging.requireRestoreTool(for: cluster)
            return nil
        }
        return try await RestoreFallback(sources: sources, cluster: cluster).read { try await check($0, for: cluster) }
    }

    private func check(_ first: RestoreSource, for cluster: EtcdCluster) async throws -> ChosenBackup {
        var source: RestoreSource = first
        let search: RestoreSearch? = try await RestoreSearch(for: cluster, in: source, sources, isFirstLook: true)
        if let search, !search.readsLog { source.id = try await search.find().backup.id }
        if let likely = search?.likelyBackup { source.id = likely.id }
        let keys = try await sources.keys(of: source, for: cluster)
        let archive = try await sources.archives.archive(
            source.storage, with: sources.access.secrets(of: cluster), keys: keys)
        let manifest: BackupManifest
        do {
            // The backup before a time may still be passed by.
            manifest =
                try await search?.readsLog ?? false ? archive.manifest(of: source.id) : archive.confirm(source.id)
            if let key = manifest.stored.encryption?.keyID, keys?.contains(key) != true {
                _ = try await archive.confirm(source.id)
            }
        } catch let error as ArchiveError
            where error.code == .keyMissing && source.encryption == nil && cluster.recoveredChoice == nil
        {
            throw RestoreFailure(
                "KeyMissing",
                "\(error.subject): \(error.detail). spec.restore cannot be changed, so restore into a new EtcdCluster, "
                    + "and name the Secret with the key in --key-secret or spec.restore.encryption.secretRef",
                .over)
        }
        if search == nil { try Self.requireVersion(of: manifest, cluster) }
        try await local.staging.requireRoom(
            for: cluster, backupSize: Int(manifest.file.size), isReplayed: cluster.spec.restore?.isRewritten ?? false)
        return source.chosen(with: DataFigures(manifest))
    }

    /// An older etcd cannot read the data of a newer one.
    private static func requireVersion(of manifest: BackupManifest, _ cluster: EtcdCluster) throws(RestoreFailure) {
        guard let old = EtcdVersion(manifest.etcdVersion), let new = cluster.spec.version.flatMap({ EtcdVersion($0) }),
            (new.major, new.minor) < (old.major, old.minor)
        else { return }
        throw RestoreFailure(
            "VersionTooOld",
            "the backup was taken from etcd \(manifest.etcdVersion), whose data etcd \(new) cannot read; create a new "
                + "EtcdCluster with spec.version \(old.major).\(old.minor) or newer",
            .over)
    }
}
