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
    let cluster: EtcdCluster
    let restore: ClusterRestoreStatus
    let local: LocalProvider
    let sources: RestoreSources
    let origins: BackupOrigins
    /// Reports the completed part of the phase and the current activity.
    let report: @Sendable (Double, String) -> Void

    /// Stages the data that a recovery has chosen, the file that a client has sent, or the backup.
    ///
    /// - Throws: `RestoreFailure` if the members of a new cluster would reject all writes.
    func stage() async throws -> RestoreResult {
        var result: RestoreResult = try await stageData()
        let size: Int64 = (result.replayed ?? result.seed ?? result.backup?.figures)?.size ?? 0
        if let obstacle = cluster.restoredQuota.obstacle(at: size) {
            let quota: ByteCount = DatabaseQuota.suggested(for: size)
            let remedy: String =
                cluster.isDrill
                ? "raise the quota of the cluster to \(quota), or delete keys"
                : cluster.recoveredChoice == nil
                    ? "restore into a new EtcdCluster with spec.storage.quota: \(quota)"
                    : "set spec.storage.quota to \(quota) first"
            // The former members of a recovery have stopped, and these serve reads and deletions at least.
            guard cluster.isRecoveryBegun else {
                throw RestoreFailure("QuotaExceeded", "\(obstacle); \(remedy)", .over)
            }
            result.warnings.append("\(obstacle); set spec.storage.quota to \(quota)")
        }
        for warning in result.warnings { sources.events.warning(cluster, "RestoredDataLimited", warning) }
        return result
    }

    private func stageData() async throws -> RestoreResult {
        if cluster.recoveredChoice?.isEmpty == true { return try await stageEmpty() }
        if let choice = cluster.recoveredChoice, !choice.isBackup { return try await extract(choice) }
        if let snapshot = cluster.spec.restore?.snapshot { return try await takeSnapshot(snapshot) }
        let first: RestoreLook? = await sources.takeLook(for: cluster)
        return try await sources.read(for: cluster, following: restore, first) { try await fetch($0) }
    }

    /// Stages the state of a plan, and makes another plan if a backup or a segment turns out to be bad.
    private func fetch(_ first: RestoreLook) async throws -> RestoreResult {
        var look: RestoreLook = first
        let place: StoragePlace = try await sources.archives.place(
            look.source.storage, with: sources.access.secrets(of: cluster))
        while true {
            var isFetched: Bool = false
            do {
                let staged: StagedSnapshot = try await fetchBackup(of: look, in: place)
                isFetched = true
                let result: RestoreResult = try await replay(look, on: staged, in: place)
                for (index, warning) in (result.backup?.warnings ?? []).enumerated() {
                    let isDoubt: Bool = index == 0 && look.choice.backup.isInDoubt
                    sources.events.warning(cluster, isDoubt ? "BackupInDoubt" : "BackupChosen", warning)
                }
                return result
            } catch let error as ArchiveError {
                try await look.pass(error, isFetched: isFetched)
            }
        }
    }

    /// The raise that the record asks for.
    private var revisionBump: Int64 { cluster.spec.restore?.revisionBump ?? 0 }
    /// The part of the phase that fetches the backup.
    private var share: Double { cluster.spec.restore?.isRewritten ?? false ? 0.4 : 0.7 }

    private func fetchBackup(of look: RestoreLook, in place: StoragePlace) async throws -> StagedSnapshot {
        let id: BackupID = look.choice.backup.id
        let staged: StagedSnapshot = try await local.staging.stage(
            .backup(id, in: place, keys: look.keys), for: cluster
        ) { received, expected in
            report(
                share * Double(received) / Double(max(1, expected)),
                received >= expected ? "verifying \(id.name)" : "fetching \(id.name)")
        }
        // The host has read the manifest again, and only that of the plan was judged.
        guard staged.manifest?.file == look.choice.backup.file else {
            throw ArchiveError(.contradiction, id.description, "its manifest has changed during the restore")
        }
        return staged
    }

    /// The rights that the restored data gets; nil if nothing is known beyond its backup.
    ///
    /// - Throws: `RestoreFailure` if the latest state could have a right that was taken away.
    private func rights(of look: RestoreLook, _ staged: StagedSnapshot) async throws -> StateRights.Outcome? {
        let dropped: Set<String> = try await droppedUsers(of: look.choice.backup.id.cluster)
        guard let stored = staged.rights, look.rights != nil || !dropped.isEmpty else { return nil }
        let outcome: StateRights.Outcome = (look.rights ?? StateRights()).outcome(for: stored, dropped: dropped)
        // A recovery must not fail for this, and applies the users of its spec before it opens.
        guard let obstacle = outcome.obstacle, cluster.recoveredChoice == nil, cluster.spec.restore?.latest == true
        else { return outcome }
        throw RestoreFailure(
            "RightsUnknown",
            "\(obstacle); to restore the data with former rights, name its revision \(look.choice.revision) in place of "
                + "the latest state",
            .over)
    }

    /// The users that the spec of a Local source has dropped; only its own namespace sees its record.
    private func droppedUsers(of owner: ClusterIncarnation) async throws -> Set<String> {
        guard !cluster.isDrill, owner.namespace == cluster.metadata.namespace,
            let source = try await sources.store.find(EtcdCluster.self, named: owner.name, in: owner.namespace)
        else { return [] }
        return try await UserBook.read(of: source, sources.store)?.formerUsers ?? []
    }

    /// Replays the segments of a plan on its fetched backup, and raises the revision.
    private func replay(_ look: RestoreLook, on staged: StagedSnapshot, in place: StoragePlace) async throws
        -> RestoreResult
    {
        let wish: ClusterRestore = cluster.spec.restore ?? ClusterRestore()
        let manifest: BackupManifest = look.choice.backup
        let revision: Int64 = look.choice.revision
        var changes: SnapshotChanges = SnapshotChanges(
            of: manifest.id.cluster, in: place, keys: look.keys, through: revision,
            etcdVersion: manifest.etcdVersion, revisionBump: wish.revisionBump ?? 0)
        changes.segments = look.choice.route.sizes
        changes.backup = look.choice.backup
        changes.kept = look.found.reader.kept
        changes.quota = cluster.restoredQuota.size
        let rights: StateRights.Outcome? = try await rights(of: look, staged)
        if rights?.state != staged.rights { changes.rights = rights?.state }
        try requireLogin(
            changes.rights.map { $0.version.isEnabled ? $0.logins.sorted { $0.name < $1.name } : [] } ?? staged.users,
            of: manifest.id.name)
        var bump: Int64? = await defaultBump(of: manifest.id.cluster, at: revision, isKubernetes: staged.isKubernetes)
        changes.revisionBump = bump ?? changes.revisionBump
        var replayed: SnapshotFigures?
        let isUnchanged: Bool = wish.latest && revision == manifest.content.revision
        if wish.isRewritten && !isUnchanged || changes.revisionBump > 0 || changes.rights != nil
            || !cluster.restoredQuota.takesWrite(at: manifest.file.size)
        {
            replayed = try await local.staging.replay(changes, for: cluster) { part in
                report(share + (1 - share) * part, "replaying the change log")
            }
        }
        var chosen: ClusterRestoreStatus = look.chosen
        if let doubt = replayed?.doubt { chosen.warnings.append(doubt) }
        chosen.warnings += rights?.warnings ?? []
        let warnings: [String] = replayed?.warnings ?? []
        // The changes can bring the first keys of Kubernetes.
        if bump == nil, let first = replayed,
            let late = await defaultBump(of: manifest.id.cluster, at: revision, isKubernetes: first.isKubernetes)
        {
            report(0.9, "raising the revision by \(late)")
            bump = late
            changes.revisionBump = late
            changes.segments = [:]
            changes.rights = nil
            replayed = try await local.staging.replay(changes, for: cluster) { _ in }
        }
        var result: RestoreResult = RestoreResult(backup: chosen, replayed: DataFigures(replayed), revisionBump: bump)
        result.warnings = warnings
        return result
    }

    /// By how much to raise a restored revision if the record does not say it; nil to keep it.
    ///
    /// The source can have served later revisions at any time since. A trial restore has no clients, and a recovery makes
    /// the decision itself.
    private func defaultBump(of owner: ClusterIncarnation, at revision: Int64, isKubernetes: Bool?) async -> Int64? {
        guard cluster.spec.restore?.revisionBump == nil, !cluster.isDrill, cluster.recoveredChoice == nil else {
            return nil
        }
        let record = try? await sources.store.get(EtcdCluster.self, named: owner.name, in: owner.namespace)
        // A cluster that takes the name of its source also gets its Service, its gateway, and often its ports.
        let takesPlace: Bool = owner.name == cluster.metadata.name && owner.namespace == cluster.metadata.namespace
        return RevisionRaise(
            mayBeBehind: true, keepsEndpoints: takesPlace, isKubernetes: isKubernetes ?? true,
            knownGap: (record?.status.revision ?? 0) - revision
        ).amount
    }

    /// Verifies the file that the client sent, and reads its figures.
    private func takeSnapshot(_ snapshot: SentSnapshotSpec) async throws -> RestoreResult {
        report(0, "verifying \(snapshot.title)")
        let version = try await local.hosts.version(for: cluster)
        var file: SnapshotSource.SentFile = SnapshotSource.SentFile(
            name: snapshot.title, sha256: snapshot.sha256, etcdVersion: version, revisionBump: revisionBump)
        file.quota = cluster.restoredQuota.size
        let staged = try await local.staging.stage(.sent(file), for: cluster)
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
        return RestoreResult(staged.figures, changedTo: staged.bumped, etcdVersion: version)
    }

    /// Stages the start without data of a cluster that has lost its memory.
    private func stageEmpty() async throws -> RestoreResult {
        let version = try await local.hosts.version(for: cluster)
        let staged = try await local.staging.stageEmpty(
            for: cluster, etcdVersion: version, bumpedBy: revisionBump,
            scratch: sources.archives.scratchDirectory)
        return RestoreResult(staged.figures, changedTo: staged.bumped, etcdVersion: version)
    }

    /// Makes a snapshot of the approved member's data, from which the new members are created.
    ///
    /// - Throws: `RestoreFailure` if the data is not what the user approved.
    private func extract(_ choice: RecoveryChoice) async throws -> RestoreResult {
        guard let member = cluster.hostedMembers.first(where: { $0.name == choice.name }) else {
            throw RestoreFailure("MemberMissing", "the record has no member \(choice.name)", .over)
        }
        report(0, "applying the write-ahead log to a copy of the data of \(choice.name), and making a snapshot")
        try await local.executor.perform(.removeStaging, for: cluster)
        let (snapshot, bumped, version) = try await local.remains.extract(
            member, of: cluster, bumpedBy: revisionBump)
        let content = snapshot.content
        guard content.revision == choice.revision, content.hashKV == choice.hashKV else {
            throw RestoreFailure(
                "DataChanged",
                "the data of \(choice.name) has revision \(content.revision) and HashKV \(content.hashKV), but revision "
                    + "\(choice.revision ?? 0) and HashKV \(choice.hashKV ?? 0) were approved",
                .over)
        }
        return RestoreResult(snapshot, changedTo: bumped, etcdVersion: version)
    }

    /// Copies a snapshot of the source to the directory from which the members are created.
    func seed(for migration: EtcdMigration) async throws -> RestoreResult {
        let source = try await sources.store.get(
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
        try await local.staging.requireEtcd(for: cluster)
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

extension RestoreResult {
    /// The result for a snapshot that is no backup.
    fileprivate init(_ seed: SnapshotFigures?, changedTo changed: SnapshotFigures?, etcdVersion: String) {
        self.init(seed: DataFigures(seed, etcdVersion: etcdVersion), replayed: DataFigures(changed))
        warnings = (seed?.warnings ?? []) + (changed?.warnings ?? [])
    }
}
