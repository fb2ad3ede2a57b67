public import Transport

/// The place of a storage: all that a machine needs to open it.
public enum StoragePlace: Sendable {
    /// A directory, by its absolute path.
    case directory(String)
    /// A bucket with its credentials.
    case s3(S3Place)
    /// A remote in the rclone configuration of this machine.
    case rclone(RclonePlace)

    /// The storage for reading, if only this machine can open it; nil if the place can be sent to another machine.
    ///
    /// - Throws: `ArchiveError` if the path is not absolute.
    package func openIfPrivate() throws(ArchiveError) -> (any BackupStorage)? {
        switch self {
        case .directory(let path): try DirectoryStorage(path: path)
        case .s3(let place): place.renewal.map { S3Storage(place, stagingDirectory: "/nonexistent", engine: $0.engine) }
        case .rclone(let place): RcloneStorage(place, stagingDirectory: "/nonexistent")
        }
    }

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
        case .rclone(let place): RcloneStorage(place, stagingDirectory: staging)
        }
    }
}
