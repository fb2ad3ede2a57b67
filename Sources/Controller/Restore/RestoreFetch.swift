import Archive
import ControllerRuntime
import Etcd
import Members
import Model
import Hosts
import Observers
import Plans
import Store

/// The work of the phase Fetching: stages the verified snapshot from which the members are created.
///
/// A state between backups is rebuilt offline from the change log (`DatabaseReplay`), with the source's revisions and
/// HashKV, because a running etcd cannot be given old revisions or lease IDs at a useful speed.
struct RestoreFetch {
    typealias Report = RestoreWork.Report

    let cluster: EtcdCluster
    let restore: ClusterRestoreStatus
    let local: LocalProvider
    let sources: RestoreSources
    let origins: BackupOrigins

    private var store: RecordStore { sources.store }

    /// Stages the data that a recovery has chosen, the file that a client has sent, or the backup.
    func stage(_ report: @escaping Report) async throws -> RestoreResult {
        if cluster.recoveredChoice?.isEmpty == true { return try await stageEmpty() }
        if let choice = cluster.recoveredChoice, !choice.isBackup { return try await extract(choice, report) }
        if let snapshot = cluster.spec.restore?.snapshot { return try await takeSnapshot(snapshot, report) }
        return try await RestoreFallback(sources: sources, cluster: cluster).fetch(restore) { attempt in
            try await RestoreFetch(cluster: cluster, restore: attempt, local: local, sources: sources, origins: origins)
                .fetch(report)
        }
    }

    private func fetch(_ report: @escaping Report) async throws -> RestoreResult {
        guard let storage = restore.storage, let owner = restore.cluster, let namespace = owner.namespace,
            let incarnation = owner.incarnation
        else { throw RestoreFailure("BackupUnusable", "the status does not name the chosen backup", .over) }
        let id = BackupID(
            cluster: ClusterIncarnation(namespace: namespace, name: owner.name, incarnation: incarnation),
            name: restore.backup)
        var source = RestoreSource(storage: storage, id: id, encryption: restore.encryption, copy: restore.copy)
        let keys = try await sources.keys(of: source, for: cluster)
        let place = try await sources.archives.place(storage, with: sources.access.secrets(of: cluster))
        guard var search = try await RestoreSearch(for: cluster, in: source, sources) else {
            return try await fetch(source, upTo: nil, in: place, keys, report)
        }
        while true {
            let choice: StateSearch.Choice = try await search.find()
            source.id = choice.backup.id
            do {
                var result: RestoreResult = try await fetch(source, upTo: choice.revision, in: place, keys, report)
                if source.id != id { result.choice = source.chosen(with: DataFigures()) }
                // The records follow the log with a delay, so they do not show every change that a copy lacks.
                let mayLag: Bool = !source.copy.isEmpty && cluster.spec.restore?.latest == true
                let lag: String? = mayLag ? "the copy \(source.copy) is read, which may lack the last changes" : nil
                let notes: [String] = [lag, choice.note].compactMap(\.self)
                if !notes.isEmpty { sources.events.warning(cluster, "BackupChosen", notes.joined(separator: "; ")) }
                return result
            } catch let bad as BadBackup {
                try search.passBy(choice.backup, because: bad.error)
            }
        }
    }

    /// The bytes of a backup cannot be fetched.
    private struct BadBackup: Error {
        let error: ArchiveError
    }

    /// Stages a backup, with the changes up to a revision; nil for exactly the backup.
    private func fetch(
        _ source: RestoreSource, upTo target: Int64?, in place: StoragePlace, _ keys: BackupKeyring?,
        _ report: @escaping Report
    ) async throws -> RestoreResult {
        let id: BackupID = source.id
        let share = cluster.spec.restore?.isRewritten ?? false ? 0.4 : 0.7
        let staged: StagedSnapshot
        do {
            staged = try await local.staging.stage(.backup(id, in: place, keys: keys), for: cluster) {
                received, expected in
                report(
                    share * Double(received) / Double(max(1, expected)),
                    received >= expected ? "verifying \(id.name)" : "fetching \(id.name)")
            }
        } catch let error as ArchiveError where target != nil {
            throw BadBackup(error: error)
        }
        try requireLogin(staged.users, of: id.name)
        guard let manifest = staged.manifest else { return RestoreResult() }
        if !manifest.doubt.isEmpty {
            sources.events.warning(cluster, "BackupInDoubt", "the backup \(manifest.name) was \(manifest.doubt)")
        }
        var replayed = try await replay(manifest, upTo: target, in: place, keys) { part in
            report(share + (1 - share) * part, "replaying the change log")
        }
        // The changes are replayed first: they can bring the first keys of Kubernetes, and a raise would compact the
        // versions by which changes of another history are recognized.
        let revision = replayed?.content.revision ?? manifest.content.revision
        let isKubernetes = replayed.map(\.isKubernetes) ?? staged.isKubernetes
        guard let bump = await defaultBump(of: source, at: revision, isKubernetes: isKubernetes) else {
            return RestoreResult(backup: DataFigures(manifest), replayed: DataFigures(replayed))
        }
        report(0.9, "raising the revision by \(bump)")
        replayed = try await local.staging.replay(
            SnapshotChanges(
                of: id.cluster, in: place, keys: keys, to: .revision(revision), etcdVersion: manifest.etcdVersion,
                revisionBump: bump, base: revision), for: cluster
        ) { _ in }
        return RestoreResult(backup: DataFigures(manifest), replayed: DataFigures(replayed), revisionBump: bump)
    }

    /// Replays the change log on the fetched backup, up to a revision.
    private func replay(
        _ manifest: BackupManifest, upTo target: Int64?, in place: StoragePlace, _ keys: BackupKeyring?,
        _ report: @escaping @Sendable (Double) -> Void
    ) async throws -> SnapshotFigures? {
        guard let wish = cluster.spec.restore, wish.isRewritten else { return nil }
        let own = manifest.content.revision
        if wish.latest, target == own, wish.revisionBump ?? 0 == 0 { return nil }
        do {
            return try await local.staging.replay(
                SnapshotChanges(
                    of: manifest.id.cluster, in: place, keys: keys, to: .revision(target ?? own),
                    etcdVersion: manifest.etcdVersion, revisionBump: wish.revisionBump ?? 0, base: own),
                for: cluster, progress: report)
        } catch let error as ArchiveError where error.code == .incomplete {
            throw RestoreFailure("NotRecoverable", "\(error)", .over)
        } catch let error as ArchiveError where error.code == .contradiction {
            throw RestoreFailure.damagedLog(error)
        }
    }

    /// By how much to raise a restored revision if the record does not say it; nil to keep it.
    ///
    /// The source can have served later revisions at any time since. A trial restore has no clients, and a recovery makes
    /// the decision itself. An agent of an earlier release does not say whether the data is that of Kubernetes.
    private func defaultBump(of source: RestoreSource, at revision: Int64, isKubernetes: Bool?) async -> Int64? {
        guard cluster.spec.restore?.revisionBump == nil, !cluster.isDrill, cluster.recoveredChoice == nil else {
            return nil
        }
        let owner = source.id.cluster
        let record = try? await store.get(EtcdCluster.self, named: owner.name, in: owner.namespace)
        return RevisionRaise(
            mayBeBehind: true, keepsEndpoints: false, isKubernetes: isKubernetes ?? true,
            knownGap: (record?.status.revision ?? 0) - revision
        ).amount
    }

    /// Verifies the file that the client sent, and reads its figures.
    private func takeSnapshot(_ snapshot: SentSnapshotSpec, _ report: @escaping Report) async throws -> RestoreResult {
        report(0, "verifying \(snapshot.title)")
        let version = try await local.hosts.version(for: cluster)
        let staged = try await local.staging.stage(
            .sent(
                SnapshotSource.SentFile(
                    name: snapshot.title, sha256: snapshot.sha256, etcdVersion: version,
                    revisionBump: cluster.spec.restore?.revisionBump ?? 0)), for: cluster)
        if let old = staged.clusterVersion.flatMap({ EtcdVersion($0) }), let new = EtcdVersion(version),
            (new.major, new.minor) < (old.major, old.minor)
        {
            throw RestoreFailure(
                "VersionTooOld",
                "\(snapshot.title) is from a cluster of etcd \(old.major).\(old.minor), whose data etcd \(new) cannot "
                    + "read; create a new EtcdCluster with spec.version \(old.major).\(old.minor) or newer",
                .over)
        }
        try requireLogin(staged.users, of: snapshot.title)
        return RestoreResult(
            seed: DataFigures(staged.figures, etcdVersion: version), replayed: DataFigures(staged.bumped))
    }

    /// Stages the start without data of a cluster that has lost its memory.
    private func stageEmpty() async throws -> RestoreResult {
        let version = try await local.hosts.version(for: cluster)
        let staged = try await local.staging.stageEmpty(
            for: cluster, etcdVersion: version, bumpedBy: cluster.spec.restore?.revisionBump ?? 0)
        return RestoreResult(
            seed: DataFigures(staged.figures, etcdVersion: version), replayed: DataFigures(staged.bumped))
    }

    /// Makes a snapshot of the approved member's data, from which the new members are created.
    ///
    /// - Throws: `RestoreFailure` if the data is not what the user approved.
    private func extract(_ choice: RecoveryChoice, _ report: Report) async throws -> RestoreResult {
        guard let member = cluster.hostedMembers.first(where: { $0.name == choice.name }) else {
            throw RestoreFailure("MemberMissing", "the record has no member \(choice.name)", .over)
        }
        report(0, "applying the write-ahead log to a copy of the data of \(choice.name), and making a snapshot")
        try await local.executor.perform(.removeStaging, for: cluster)
        let (snapshot, bumped, version) = try await local.remains.extract(
            member, of: cluster, bumpedBy: cluster.spec.restore?.revisionBump ?? 0)
        let content = snapshot.content
        guard content.revision == choice.revision, content.hashKV == choice.hashKV else {
            throw RestoreFailure(
                "DataChanged",
                "the data of \(choice.name) has revision \(content.revision) and HashKV \(content.hashKV), but revision "
                    + "\(choice.revision ?? 0) and HashKV \(choice.hashKV ?? 0) were approved",
                .over)
        }
        return RestoreResult(seed: DataFigures(snapshot, etcdVersion: version), replayed: DataFigures(bumped))
    }

    /// Copies a snapshot of the source to the directory from which the members are created.
    func seed(for migration: EtcdMigration, _ report: @escaping Report) async throws -> RestoreResult {
        let source = try await store.get(
            EtcdCluster.self, named: migration.spec.sourceRef.name, in: cluster.metadata.namespace)
        let origin = try await origins.find(for: source, incarnation: source.status.incarnation)
        let id = origin.description.clusterID.text
        guard id == migration.status.sourceClusterID else {
            throw RestoreFailure(
                "SourceReplaced",
                "EtcdCluster \"\(source.metadata.name)\" now belongs to cluster \(id), not "
                    + "\(migration.status.sourceClusterID)",
                .again)
        }
        // A refill gives up the former copy for this snapshot.
        if let obstacle = StandbyVersion.obstacle(of: cluster, toReading: origin.description.etcdVersion) {
            throw RestoreFailure("VersionTooOld", obstacle, .again)
        }
        try await local.staging.requireRestoreTool(for: cluster)
        let subject = "the snapshot of \(origin.description.memberName) of \(source.displayName)"
        let staged = try await SnapshotAccess.withTurn(.awaited, at: origin.client) {
            try await local.staging.stage(
                .member(
                    origin.client.endpoint, origin.credentials, etcdVersion: origin.description.etcdVersion,
                    subject: subject), for: cluster
            ) { received, expected in
                report(
                    Double(received) / Double(max(1, expected)),
                    received >= expected ? "verifying the snapshot" : "taking a snapshot of the source")
            }
        }
        guard let result = staged.figures else { return RestoreResult() }
        try await local.staging.requireRoom(for: cluster, backupSize: Int(result.size), isReplayed: false)
        // Changes before the start of the recording must be in the snapshot; otherwise they would be missing in both.
        guard let after = migration.status.recordedAfter, result.content.revision >= after else {
            throw RestoreFailure(
                "SnapshotTooOld",
                "\(origin.description.memberName) is at revision \(result.content.revision), but changes are recorded "
                    + "only after revision \(migration.status.recordedAfter ?? 0)",
                .again)
        }
        warnOfLargeValues(result, migration)
        return RestoreResult(seed: DataFigures(result, etcdVersion: origin.description.etcdVersion))
    }

    /// Warns if the source holds a value that the destination would refuse in a request of a client.
    private func warnOfLargeValues(_ snapshot: SnapshotFigures, _ migration: EtcdMigration) {
        // etcd's default (`DefaultMaxRequestBytes`).
        let limit = cluster.spec.args["max-request-bytes"].flatMap { Int($0) } ?? 3 << 19
        guard snapshot.largestRecord > limit else { return }
        sources.events.warning(
            migration, "ValuesTooLarge",
            "the source holds a value of \(ByteCount(Int64(snapshot.largestRecord)).rounded), but the destination accepts "
                + "requests up to \(ByteCount(Int64(limit)).rounded); create the migration again with max-request-bytes "
                + "in spec.destination.args")
    }

    /// Rejects a backup whose users could not log in to the new cluster.
    ///
    /// Without TLS, a client certificate cannot identify a user.
    ///
    /// - Throws: `RestoreFailure` if the data requires authentication and no user has a password.
    private func requireLogin(_ users: [StoredUser], of backup: String) throws(RestoreFailure) {
        guard cluster.spec.tls == nil, let problem = Self.loginProblem(users, of: backup) else { return }
        throw problem
    }

    static func loginProblem(_ users: [StoredUser], of backup: String) -> RestoreFailure? {
        guard !users.isEmpty, users.allSatisfy({ !$0.hasPassword }) else { return nil }
        let names = users.prefix(5).map(\.name).joined(separator: ", ") + (users.count > 5 ? ", ..." : "")
        return RestoreFailure(
            "UsersNeedCertificates",
            "\(backup) requires authentication, but none of its users (\(names)) has a password: they log in with client "
                + "certificates. Without TLS, no user could log in. Create the cluster again with spec.tls.automatic: true",
            .over)
    }
}
