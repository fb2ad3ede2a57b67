import Archive
import Model
import Plans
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
    /// The S3 buckets for which records may use the controller's own credentials.
    let lentBuckets: [String]
    /// Which directories the other controllers have too.
    let directories: SharedDirectories

    /// Creates the archives.
    ///
    /// - Parameters:
    ///   - defaultDirectory: The directory for backups whose settings name no storage.
    ///   - scratchDirectory: The directory for databases during verification, and for files on their way to a remote
    ///     storage.
    ///   - writer: The program that writes manifests, with its version.
    ///   - engine: The HTTP client for remote storages.
    ///   - lentBuckets: The S3 buckets for which records may use the controller's own credentials.
    ///   - directories: Which directories the other controllers have too.
    public init(
        defaultDirectory: String, scratchDirectory: String, writer: String, engine: HTTPEngine,
        lentBuckets: [String] = [], directories: SharedDirectories = SharedDirectories()
    ) {
        self.directories = directories
        self.lentBuckets = lentBuckets
        self.defaultDirectory = defaultDirectory
        self.scratchDirectory = scratchDirectory
        self.writer = writer
        self.engine = engine
    }

    /// The settings with every default filled in, so that a later change of the defaults does not affect them.
    func resolved(_ spec: BackupStorageSpec) -> BackupStorageSpec {
        var spec = spec
        if spec.type == .directory { spec.path = spec.path ?? defaultDirectory }
        return spec
    }

    /// The place of the storage that the settings name; `secrets` are those of the record with the settings.
    ///
    /// - Throws: `AccessProblem` if a Secret is missing or incomplete; `ArchiveError`.
    func place(_ spec: BackupStorageSpec, with secrets: RecordSecrets) async throws -> StoragePlace {
        switch spec.type {
        case .directory: return .directory(spec.path ?? defaultDirectory)
        case .s3:
            // Admission rejects settings of type S3 without a bucket.
            let access = S3Access(spec: spec.s3 ?? S3StorageSpec(), secrets: secrets, lentBuckets: lentBuckets)
            return .s3(try await access.place())
        }
    }

    /// The storage that the settings name.
    ///
    /// - Throws: The same errors as `place`.
    func storage(_ spec: BackupStorageSpec, with secrets: RecordSecrets) async throws -> any BackupStorage {
        try await place(spec, with: secrets).open(staging: scratchDirectory + "/s3", engine: engine)
    }

    /// The backups in the storage that the settings name; `secrets` are those of the record with the settings.
    ///
    /// Encrypted backups can only be read with their keys.
    ///
    /// - Throws: The same errors as `storage`.
    func archive(
        _ spec: BackupStorageSpec, with secrets: RecordSecrets, keys: BackupKeyring? = nil
    ) async throws -> BackupArchive {
        BackupArchive(storage: try await storage(spec, with: secrets), scratch: scratchDirectory, keys: keys)
    }

    /// Creates the pipeline that writes backups into a storage, with this compression and encryption.
    func pipeline(into storage: any BackupStorage, form: StoredForm) -> BackupPipeline {
        BackupPipeline(storage: storage, writer: writer, form: form, scratch: scratchDirectory)
    }
}

extension EtcdBackup {
    /// The identity of the stored backup.
    var storedID: BackupID {
        BackupID(
            cluster: ClusterIncarnation(
                namespace: metadata.namespace, name: spec.clusterRef.name, incarnation: status.incarnation),
            name: storedName)
    }
}
