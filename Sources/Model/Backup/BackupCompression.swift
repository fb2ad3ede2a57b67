public enum BackupCompression: String, Choice {
    /// Zstandard, at a level that compresses faster than most disks write.
    case zstd
    /// No compression: the stored file equals that of `etcdctl snapshot save`.
    case none
}
