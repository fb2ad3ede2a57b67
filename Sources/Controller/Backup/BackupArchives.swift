public import Archive
import Etcd
import Model
import Plans
import Store
import System
public import Transport

/// Opens the archives that storage settings name; only this type distinguishes the types of storage.
public struct BackupArchives: Sendable {
    /// The directory for backups whose settings name no storage.
    let defaultDirectory: String
    /// The directory for databases during verification, and for files on their way to a remote storage.
    let scratchDirectory: String
    /// The program that writes manifests, with its version.
    let writer: String
    /// The HTTP client for remote storages.
    let engine: HTTPEngine
    /// The controller's own credentials and remotes that records may use.
    let grants: StorageGrants
    /// Which directories the other controllers have too.
    let directories: SharedDirectories
    /// The directories that must not vanish; nil if none is remembered.
    public var known: KnownDirectories?
    /// The turns of change logs that are merged.
    let mergeTurns: Limiter = Limiter(limit: 4)
    /// Whose the folders of Imported clusters are, and the turns in which `FolderGuard` finds that out.
    let standings: FolderStandings = FolderStandings()
    let judgements: Limiter = Limiter()
    private let rewrites: Limiter = Limiter()
    private let memory: StorageMemory = StorageMemory()

    /// Creates the archives.
    ///
    /// - Parameters:
    ///   - defaultDirectory: The directory for backups whose settings name no storage.
    ///   - scratchDirectory: The directory for databases during verification, and for files on their way to a remote
    ///     storage.
    ///   - writer: The program that writes manifests, with its version.
    ///   - engine: The HTTP client for remote storages.
    ///   - grants: The controller's own credentials and remotes that records may use.
    ///   - directories: Which directories the other controllers have too.
    public init(
        defaultDirectory: String, scratchDirectory: String, writer: String, engine: HTTPEngine,
        grants: StorageGrants = StorageGrants(), directories: SharedDirectories = SharedDirectories()
    ) {
        self.directories = directories
        self.grants = grants
        self.defaultDirectory = defaultDirectory
        self.scratchDirectory = scratchDirectory
        self.writer = writer
        self.engine = engine
    }

    /// The settings with every default filled in, so that a later change of the defaults does not affect them.
    func resolved(_ spec: BackupStorageSpec) -> BackupStorageSpec { spec.resolved(in: defaultDirectory) }

    /// The place of the storage that the settings name; `secrets` are those of the record with the settings.
    ///
    /// - Throws: `AccessProblem` if a Secret is missing or incomplete; `ArchiveError`.
    func place(_ spec: BackupStorageSpec, with secrets: RecordSecrets) async throws -> StoragePlace {
        switch spec.type {
        case .directory: return .directory(spec.path ?? defaultDirectory)
        case .s3:
            // Admission rejects settings of type S3 without a bucket.
            let access = S3Access(spec: spec.s3 ?? S3StorageSpec(), secrets: secrets, grants: grants)
            return .s3(try await access.place())
        case .rclone: return .rclone(try grants.place(spec.rclone ?? RcloneStorageSpec(), in: secrets.record.namespace))
        }
    }

    /// The storage that the settings name; only periodic work may pass a `recall`, and no restore.
    ///
    /// - Throws: The same errors as `place`.
    func storage(_ spec: BackupStorageSpec, with secrets: RecordSecrets, recall: LogRecall? = nil) async throws
        -> any BackupStorage
    {
        var place: StoragePlace = try await place(spec, with: secrets)
        if case .s3(var bucket) = place {
            bucket.recall = recall
            place = .s3(bucket)
        }
        return try place.open(staging: scratchDirectory + "/s3", engine: engine).guarded(by: known)
    }

    /// The backups in the storage that the settings name; `secrets` are those of the record with the settings.
    ///
    /// Encrypted backups can only be read with their keys.
    ///
    /// - Throws: The same errors as `storage`.
    func archive(
        _ spec: BackupStorageSpec, with secrets: RecordSecrets, keys: BackupKeyring? = nil
    ) async throws -> BackupArchive {
        archive(in: try await storage(spec, with: secrets), keys: keys)
    }

    func archive(in storage: any BackupStorage, keys: BackupKeyring? = nil) -> BackupArchive {
        var archive: BackupArchive = BackupArchive(storage: storage, scratch: scratchDirectory, keys: keys)
        archive.memory = memory(of: storage)
        return archive
    }

    /// Nil for a directory, whose reads cost no money.
    func memory(of storage: any BackupStorage) -> StorageMemory? { storage is DirectoryStorage ? nil : memory }

    /// Lets merging and sealing take turns, so that no merged segment has a form that a sealing has removed.
    func rewriting<Result>(_ cluster: EtcdCluster, in spec: BackupStorageSpec, _ work: () async throws -> Result)
        async throws -> Result
    {
        try await rewrites.run("\(cluster.metadata.uid) \(spec.location)", work)
    }

    /// Creates the pipeline that writes backups into a storage, with this compression and encryption.
    func pipeline(into storage: any BackupStorage, form: StoredForm) -> BackupPipeline {
        BackupPipeline(storage: storage, writer: writer, form: form, scratch: scratchDirectory)
    }

    /// An error of a storage or of etcd as steps know it; any other error as it is.
    static func classify(_ error: any Error) -> any Error {
        if let error = error as? EtcdError {
            return BackupFailure(
                error.code == .compacted ? .compacted : .other, "\(error)",
                isRetryable: ![.permissionDenied, .wrongPassword, .unimplemented].contains(error.code))
        }
        guard let error = error as? ArchiveError else { return error }
        let kind: BackupFailure.Kind =
            switch error.code {
            case .notFound: .notFound
            case .contradiction, .invalidManifest: .damaged
            case .keyMissing, .invalidKey: .keyMissing
            case .wrongKey: .wrongKey
            case .locked: .locked
            case .incomplete: .incomplete
            default: .other
            }
        var failure: BackupFailure = BackupFailure(kind, "\(error)", isRetryable: error.isRetryable)
        failure.lostRevision = error.lostRevision
        return failure
    }

    /// The state of a job, with its error as steps know it.
    static func classify<Progress, Output>(_ job: JobState<Progress, Output>) -> JobState<Progress, Output> {
        if case .failed(let error) = job { .failed(classify(error)) } else { job }
    }
}

extension EtcdBackup {
    var storedID: BackupID {
        BackupID(
            cluster: ClusterIncarnation(
                namespace: metadata.namespace, name: spec.clusterRef.name, incarnation: status.incarnation),
            name: storedName)
    }
}
