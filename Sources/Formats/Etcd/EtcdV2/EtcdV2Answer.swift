public import Model
import Transport

/// An answer of a member's v2 store.
public struct EtcdV2Answer: Sendable {
    /// The index of the store: the number of changes so far (`X-Etcd-Index`).
    public let index: UInt64
    /// The ID of the cluster (`X-Etcd-Cluster-Id`).
    public let clusterID: ClusterID
    public let node: EtcdV2Node
}

/// The header fields of an answer.
///
/// Errors of the store have them as well.
struct EtcdV2Head: Sendable {
    let index: UInt64
    let clusterID: ClusterID

    /// Reads the header fields; nil if the answer does not come from a v2 store, or has an impossible index.
    init?(_ head: HTTPClientHead) {
        guard let index = head.header("X-Etcd-Index").flatMap({ UInt64($0) }), index <= MemberNumbers.largestRevision,
            let cluster = head.header("X-Etcd-Cluster-Id").flatMap({ ClusterID(text: $0) })
        else { return nil }
        self.index = index
        clusterID = cluster
    }
}
