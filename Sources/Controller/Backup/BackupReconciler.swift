import Archive
public import ControllerRuntime
import Etcd
public import Model
import Observers
import Store

/// Makes one backup: stores that it starts, runs the pipeline as a job, and copies the manifest's figures to the
/// record.
///
/// A backup exists when its manifest exists, so after a restart the controller checks the archive before it starts
/// again.
public struct BackupReconciler: Reconciler {
    /// The finalizer under which a running backup is cancelled and stored files are removed if the record asks for
    /// that.
    static let finalizer = "lodestone.dev/backup"
    /// The name of the job.
    static let job = "backup"
    /// The number of attempts after which a backup has failed.
    static let attempts: Int64 = 5
    /// The interval at which a job's progress is read.
    static let pollInterval = Duration.milliseconds(500)

    let services: ControllerServices

    /// Creates the reconciler.
    public init(services: ControllerServices) {
        self.services = services
    }

    /// Takes the backup one step further.
    public func reconcile(_ backup: inout EtcdBackup) async throws -> Outcome {
        if backup.metadata.deletionTimestamp != nil { return try await finalize(&backup) }
        backup.status.observedGeneration = backup.metadata.generation
        switch backup.status.phase {
        case .failed: return .settled
        case .succeeded, .lost: return await BackupPresence(services: services).check(&backup)
        case .pending: return try await begin(&backup)
        case .running: return try await follow(&backup)
        }
    }

    // MARK: Steps

    /// Finds the cluster and stores which of its incarnations is backed up, before any data is transferred.
    private func begin(_ backup: inout EtcdBackup) async throws -> Outcome {
        let cluster: EtcdCluster
        do {
            cluster = try await self.cluster(of: backup)
        } catch StoreError.notFound {
            fail(
                &backup,
                "EtcdCluster \"\(backup.spec.clusterRef.name)\" does not exist in namespace "
                    + "\"\(backup.metadata.namespace)\"")
            return .settled
        }
        guard !cluster.status.incarnation.isEmpty, !cluster.status.clusterID.isEmpty else {
            backup.status.message = Self.reasonToWait(for: cluster)
            return .again(after: .seconds(2), because: "the cluster has not formed yet")
        }
        let storage = services.archives.resolved(
            backup.spec.storage ?? cluster.spec.backup?.storage ?? BackupStorageSpec())
        do {
            try await services.reach.require(backup)
            _ = try await services.archives.storage(storage, with: services.access.secrets(of: backup))
        } catch let problem as AccessProblem {
            return wait(&backup, problem)
        } catch let error as ArchiveError {
            // No retry corrects the settings, and the record must show what is wrong with them.
            return await conclude(&backup, .failure(error))
        }
        if !backup.metadata.finalizers.contains(Self.finalizer) { backup.metadata.finalizers.append(Self.finalizer) }
        // The label makes the backup selectable by its cluster.
        backup.metadata.labels[ControllerServices.clusterLabel] = cluster.metadata.name
        backup.status.phase = .running
        backup.status.message = "starting"
        backup.status.attempts += 1
        backup.status.startTime = Timestamp.now.wholeSeconds
        backup.status.incarnation = cluster.backupIncarnation
        backup.status.storage = storage
        let policy = cluster.spec.backup ?? BackupPolicy()
        backup.status.compression = backup.spec.compression ?? policy.compression
        backup.status.encryption = backup.spec.encryption ?? policy.encryption
        return .again(after: .zero, because: "the start of the backup is stored first")
    }

    /// Why a backup of a cluster that has not formed yet waits: what its condition Ready says.
    static func reasonToWait(for cluster: EtcdCluster) -> String {
        let cause = cluster.status.conditions[.ready].flatMap { $0.status == .true ? nil : $0.message } ?? ""
        return cause.isEmpty
            ? "waiting until the cluster has formed" : "waiting for EtcdCluster \"\(cluster.metadata.name)\": \(cause)"
    }

    private func follow(_ backup: inout EtcdBackup) async throws -> Outcome {
        switch await services.jobs.state(of: Self.job, for: backup) {
        case nil: return try await start(&backup)
        case .waiting:
            backup.status.message = "waiting for other backups"
            // The end of a job wakes its record; thousands of waiting backups must not keep the loop busy.
            return .again(after: .seconds(30), because: "other backups run first")
        case .running(let progress):
            if let progress { show(progress, in: &backup) }
            return .again(after: Self.pollInterval, because: "the backup is running")
        case .finished:
            guard let result = await services.jobs.takeResult(of: Self.job, for: backup) else {
                return .again(after: .zero, because: "the result was just read")
            }
            return await conclude(&backup, result)
        }
    }

    private func start(_ backup: inout EtcdBackup) async throws -> Outcome {
        let cluster: EtcdCluster
        do {
            cluster = try await self.cluster(of: backup)
        } catch StoreError.notFound {
            fail(&backup, "EtcdCluster \"\(backup.spec.clusterRef.name)\" was deleted while it was backed up")
            return .settled
        }
        let storageSpec = storage(of: backup, cluster)
        let id = backup.storedID
        // The job checks the ending, which names the history.
        guard "\(id.cluster.incarnation)-".hasPrefix("\(cluster.status.incarnation)-") else {
            fail(
                &backup,
                "EtcdCluster \"\(backup.spec.clusterRef.name)\" was created again since the backup started; make a "
                    + "new backup")
            return .settled
        }
        let archive: BackupArchive
        let pipeline: BackupPipeline
        do {
            let storage = try await services.archives.storage(
                storageSpec, with: services.access.secrets(of: backup))
            let keys = try await BackupKeys(store: services.store).keyring(
                backup.status.encryption, in: backup.metadata.namespace)
            // A backup that started before its format was recorded is stored as the member sends it.
            let form = StoredForm(compression: backup.status.compression ?? .none, key: try keys?.current())
            archive = BackupArchive(storage: storage, keys: keys)
            pipeline = services.archives.pipeline(into: storage, form: form)
        } catch let problem as AccessProblem {
            return wait(&backup, problem)
        } catch {
            return await conclude(&backup, .failure(error))
        }
        backup.status.location = (try? archive.location(of: id)) ?? ""
        let services = services
        await services.jobs.start(Self.job, for: backup, needing: storageSpec.place) { handle in
            // An earlier run of the controller may have finished the backup.
            do {
                let manifest = try await archive.confirm(id)
                // Staged files of that run are not needed any more; if this removal fails, the next backup removes
                // them.
                _ = try? await archive.removeLeftovers(of: id.cluster)
                return manifest
            } catch let error as ArchiveError where error.code == .notFound {
                // The backup does not exist yet and is made now.
            }
            // Later revisions that are stored before the snapshot is taken belong to data that was replaced.
            let stored = try await archive.newestRevisions(of: id.cluster)
            let origin = try await services.origins.find(for: cluster, incarnation: cluster.status.incarnation)
            try services.origins.requireHistory(of: id.cluster.incarnation, at: origin, cluster)
            var description = origin.description
            description.stored = stored
            description.settings = try await BackedUpSettings(store: services.store).document(
                of: cluster, member: origin.client, at: description.endpoint)
            let snapshot = try await origin.client.snapshot()
            defer { snapshot.cancel() }
            let manifest = try await pipeline.run(id, from: description, snapshot, progress: { handle.report($0) })
            // An earlier attempt may have left data without a manifest, which no listing shows.
            _ = try? await archive.removeLeftovers(of: id.cluster)
            return manifest
        }
        return .again(after: Self.pollInterval, because: "the backup is running")
    }

    /// Waits for a Secret, whose creation wakes the backup.
    private func wait(_ backup: inout EtcdBackup, _ problem: AccessProblem) -> Outcome {
        backup.status.message = "waiting: \(problem)"
        backup.status.conditions.set(
            Condition(.ready, .unknown, reason: problem.reason, message: backup.status.message), at: .now,
            generation: backup.metadata.generation)
        return .again(after: .seconds(60), because: "\(problem)")
    }

    private func conclude(_ backup: inout EtcdBackup, _ result: Result<BackupManifest, any Error>) async -> Outcome {
        switch result {
        case .success(let manifest):
            show(manifest, in: &backup)
            if manifest.doubt.isEmpty {
                services.events.normal(backup, "BackupSucceeded", backup.status.message)
            } else {
                services.events.warning(backup, "BackupInDoubt", backup.status.message)
            }
            wakeCluster(of: backup)
            return .again(after: BackupPresence.interval, because: "the next check of the storage is due")
        case .failure(is CancellationError):
            // The controller is stopping; the next start repeats the backup.
            backup.status.message = "interrupted"
            return .again(after: .seconds(1), because: "the backup was interrupted")
        case .failure(let error) where backup.status.attempts < Self.attempts && Self.isWorthRetrying(error):
            backup.status.phase = .pending
            backup.status.message = "attempt \(backup.status.attempts) failed: \(error)"
            services.events.warning(backup, "BackupRetried", backup.status.message)
            return .again(after: .seconds(1 << min(backup.status.attempts, 6)), because: "the attempt failed")
        case .failure(let error):
            fail(&backup, "\(error)")
            wakeCluster(of: backup)
            return .settled
        }
    }

    // MARK: Status and events

    private func show(_ progress: BackupProgress, in backup: inout EtcdBackup) {
        backup.status.transferred = ByteCount(Int64(progress.received))
        backup.status.expected = ByteCount(Int64(progress.expected))
        backup.status.message = progress.phase.rawValue
    }

    private func show(_ manifest: BackupManifest, in backup: inout EtcdBackup) {
        backup.status.phase = .succeeded
        backup.status.completionTime = manifest.finished.wholeSeconds
        backup.status.checkedTime = Timestamp.now.wholeSeconds
        backup.status.startTime = manifest.started.wholeSeconds
        backup.status.member = manifest.member.name
        backup.status.revision = manifest.content.revision
        backup.status.compactRevision = manifest.content.compactRevision
        backup.status.keys = manifest.content.liveKeys
        backup.status.leases = manifest.content.leases
        backup.status.size = ByteCount(manifest.file.size)
        backup.status.storedSize = ByteCount(manifest.stored.size)
        backup.status.keyID = manifest.stored.encryption?.keyID ?? ""
        backup.status.transferred = backup.status.size
        backup.status.expected = backup.status.size
        backup.status.sha256 = manifest.file.sha256
        backup.status.hashKV = manifest.content.hashKV
        backup.status.etcdVersion = manifest.etcdVersion
        backup.status.clusterID = manifest.cluster.id
        let keys = manifest.content.liveKeys
        let packed =
            manifest.stored.compression == .none ? "" : ", stored in \(ByteCount(manifest.stored.size).rounded)"
        let encrypted = manifest.stored.encryption.map { ", encrypted with key \"\($0.keyID)\"" } ?? ""
        backup.status.message =
            "revision \(manifest.content.revision) with \(keys) keys in \(ByteCount(manifest.file.size).rounded), "
            + "verified\(packed)\(encrypted)"
            + (manifest.doubt.isEmpty ? "" : "; may hold wrong data: \(manifest.doubt)")
        backup.status.conditions.set(
            Condition(
                .ready, .true, reason: manifest.doubt.isEmpty ? "BackupSucceeded" : "BackupInDoubt",
                message: backup.status.message), at: .now, generation: backup.metadata.generation)
        guard !manifest.doubt.isEmpty else { return }
        backup.status.conditions.set(
            Condition(.consistent, .false, reason: "MembersDiffered", message: manifest.doubt), at: .now,
            generation: backup.metadata.generation)
    }

    private func fail(_ backup: inout EtcdBackup, _ message: String) {
        backup.status.phase = .failed
        backup.status.message = message
        backup.status.completionTime = Timestamp.now.wholeSeconds
        // A failed backup has no stored files.
        backup.status.location = ""
        backup.status.conditions.set(
            Condition(.ready, .false, reason: "BackupFailed", message: message), at: .now,
            generation: backup.metadata.generation)
        services.events.warning(backup, "BackupFailed", message)
    }

    private func wakeCluster(of backup: EtcdBackup) {
        services.wakeups.wake(
            RecordID(EtcdCluster.kind, namespace: backup.metadata.namespace, name: backup.spec.clusterRef.name))
    }

    // MARK: Names and storages

    func cluster(of backup: EtcdBackup) async throws -> EtcdCluster {
        try await services.store.get(
            EtcdCluster.self, named: backup.spec.clusterRef.name, in: backup.metadata.namespace)
    }

    func storage(of backup: EtcdBackup, _ cluster: EtcdCluster?) -> BackupStorageSpec {
        backup.status.storage ?? backup.spec.storage ?? cluster?.spec.backup?.storage ?? BackupStorageSpec()
    }

    private static func isWorthRetrying(_ error: any Error) -> Bool {
        switch error {
        case let error as ArchiveError: error.isRetryable
        case let error as EtcdError: ![.permissionDenied, .wrongPassword, .unimplemented].contains(error.code)
        case is AccessProblem: false
        default: true
        }
    }
}
