/// What was read from a database file, and what a restore of it must preserve.
public struct DataFigures: Sendable, Equatable {
    public var revision: Int64 = 0
    /// The revision up to which history is compacted; nil if history was never compacted.
    public var compactRevision: Int64?
    public var keys: Int64 = 0
    public var leases: Int64 = 0
    public var authEnabled: Bool = false
    public var hashKV: Int64 = 0
    /// The size of the file in bytes.
    public var size: Int64 = 0
    /// The version whose rules give the hash; nil if it is that of the file from which this one was made.
    public var etcdVersion: String?

    public init() {}

    /// The revision, if all history before it is compacted, as it is after a raise.
    package var raisedRevision: Int64? { compactRevision == revision ? revision : nil }
}

extension ClusterRestoreStatus {
    /// The figures that every restored member must have.
    package var figures: DataFigures {
        get {
            var figures: DataFigures = DataFigures()
            figures.revision = revision ?? 0
            figures.compactRevision = compactRevision
            figures.keys = keys ?? 0
            figures.leases = leases ?? 0
            figures.authEnabled = authEnabled
            figures.hashKV = hashKV ?? 0
            figures.size = size?.bytes ?? 0
            figures.etcdVersion = etcdVersion
            return figures
        }
        set {
            (revision, compactRevision, hashKV) = (newValue.revision, newValue.compactRevision, newValue.hashKV)
            (keys, leases, authEnabled) = (newValue.keys, newValue.leases, newValue.authEnabled)
            (size, etcdVersion) = (ByteCount(newValue.size), newValue.etcdVersion ?? etcdVersion)
        }
    }
}
