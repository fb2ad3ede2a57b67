/// The result of listing a backup location.
public struct BackupListing: Sendable, Equatable {
    /// The complete backups with a valid manifest, newest first.
    public var backups: [BackupManifest] = []
    /// The errors of backups that are not complete or not readable.
    public var unreadable: [ArchiveError] = []

    public init() {}
}
