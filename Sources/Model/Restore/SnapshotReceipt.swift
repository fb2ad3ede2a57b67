/// The answer to a part of a snapshot that a client sends for a new cluster.
public enum SnapshotReceipt: Sendable, Equatable {
    /// The number of bytes received so far.
    case received(Int64)
    /// The cluster does not exist.
    case unknownCluster
    /// The part does not belong here, with the reason.
    case refused(String)
    /// The part could not be stored, with the reason.
    case failed(String)
}
