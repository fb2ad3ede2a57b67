public import Model
import System

/// The IDs at the beginning of a member's write-ahead log.
///
/// etcd writes them when the member is created, and repeats them in each file of the log. They never change.
public struct RaftIdentity: Sendable, Hashable {
    public var member: MemberID
    public var cluster: ClusterID

    /// Creates the IDs of a member.
    public init(member: MemberID, cluster: ClusterID) {
        self.member = member
        self.cluster = cluster
    }

    /// Reads the IDs from a file of the log, also while the member runs.
    ///
    /// The first record is a checksum, the second one contains the IDs.
    ///
    /// - Returns: the IDs; nil if the file cannot be read or does not begin with them.
    public init?(logFile path: String) {
        guard let bytes = try? File.read(path, upTo: 4_096) else { return nil }
        self.init(log: bytes)
    }

    /// Reads the IDs from the first bytes of a log.
    init?(log bytes: [UInt8]) {
        var ids: [UInt64] = [0, 0]
        bytes.withUnsafeBytes { buffer in
            _ = LogRecord.forEach(in: buffer) { record in
                guard record.type == LogRecord.metadata else { return true }
                ids = record.numbers(2)  // `etcdserverpb.Metadata`
                return false
            }
        }
        guard ids[0] != 0, ids[1] != 0 else { return nil }
        self.init(member: MemberID(ids[0]), cluster: ClusterID(ids[1]))
    }
}
