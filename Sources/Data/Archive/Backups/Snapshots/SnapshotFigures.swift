package import Etcd

/// The figures of a plain database file that has no manifest.
public struct SnapshotFigures: Sendable {
    /// The figures, read from the file.
    public var content: BackupManifest.Content
    /// The size of the file in bytes, including its trailer.
    public var size: Int64
    /// The size of the largest record in bytes.
    public var largestRecord: Int
    /// Whether the file has keys of Kubernetes; nil if that was not checked.
    public var isKubernetes: Bool?
    /// Why replayed changes may be those of another cluster; nil if they are not.
    public var doubt: String?
    /// What the file lacks or guesses, compared with its source.
    public var warnings: [String] = []
    /// All that was read from the file; nil if another host has read it.
    package private(set) var summary: DatabaseSummary?

    package init(content: BackupManifest.Content, size: Int64, largestRecord: Int) {
        self.content = content
        self.size = size
        self.largestRecord = largestRecord
    }

    /// Reads the figures.
    ///
    /// The version of the member determines how HashKV is computed.
    init(of path: String, etcdVersion: String) throws(DatabaseError) {
        self.init(try DatabaseFile(path: path).summary(tombstones: TombstoneRule(etcdVersion: etcdVersion)))
    }

    /// Takes the figures from the summary of a file.
    package init(_ summary: DatabaseSummary) {
        content = BackupManifest.Content(summary)
        size = Int64(summary.byteCount)
        largestRecord = summary.largestRecord
        isKubernetes = summary.isKubernetes
        self.summary = summary
    }
}
