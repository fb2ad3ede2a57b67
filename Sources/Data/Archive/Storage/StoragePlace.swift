public import Transport

/// The place of a storage: all that a machine needs to open it.
public enum StoragePlace: Sendable {
    /// A directory, by its absolute path.
    case directory(String)
    /// A bucket with its credentials.
    case s3(S3Place)

    /// Opens the storage.
    ///
    /// - Parameters:
    ///   - staging: the directory for files on their way to a bucket.
    ///   - engine: the HTTP client for buckets.
    /// - Returns: the storage.
    /// - Throws: `ArchiveError` if the path is not absolute.
    public func open(staging: String, engine: HTTPEngine) throws(ArchiveError) -> any BackupStorage {
        switch self {
        case .directory(let path): try DirectoryStorage(path: path)
        case .s3(let place): S3Storage(place, stagingDirectory: staging, engine: engine)
        }
    }
}
