package import Model

/// A home or process of a member that was found on a host, and what its files show.
package struct FoundHome: Equatable, Sendable {
    /// The member that the marker of a home names.
    package struct Owner: Equatable, Sendable {
        package var cluster: String
        package var clusterUID: String
        package var incarnation: String
        package var member: String

        package init(cluster: String, clusterUID: String, incarnation: String, member: String) {
            (self.cluster, self.clusterUID, self.incarnation, self.member) = (cluster, clusterUID, incarnation, member)
        }

        var description: String { "\(member) of \(cluster)" }
    }

    /// The IDs in a write-ahead log.
    package struct Identity: Equatable, Sendable {
        package var member: MemberID
        package var cluster: ClusterID

        package init(member: MemberID, cluster: ClusterID) { (self.member, self.cluster) = (member, cluster) }
    }

    /// A member in the list of a database.
    package struct Entry: Equatable, Sendable {
        package var id: MemberID
        package var name: String
        /// Nil in etcd 3.5.1 and some other releases, which do not store it.
        package var clientURL: String?
        package var peerURL: String?
        package var isLearner: Bool

        package init(id: MemberID, name: String, clientURL: String?, peerURL: String?, isLearner: Bool) {
            (self.id, self.name, self.isLearner) = (id, name, isLearner)
            (self.clientURL, self.peerURL) = (clientURL, peerURL)
        }
    }

    /// The members in a database; of several lists of a cluster, the one with the highest raft index is the newest.
    package struct MemberList: Equatable, Sendable {
        package var members: [Entry]
        package var index: UInt64

        package init(members: [Entry], index: UInt64) { (self.members, self.index) = (members, index) }
    }

    package var host: String
    package var path: String
    /// The incarnation and the name in its path.
    package var incarnation: String
    package var name: String
    package var isRunning: Bool = false
    package var holdsData: Bool = false
    package var lastWrite: Timestamp?
    /// What its files show, each nil if it cannot be read; the URLs are those of its process or its marker.
    package var owner: Owner?
    package var identity: Identity?
    package var stored: MemberList?
    package var clientURL: String?
    package var peerURL: String?

    package init(host: String, path: String, incarnation: String, name: String) {
        (self.host, self.path, self.incarnation, self.name) = (host, path, incarnation, name)
    }

    /// Whether the home or the process is worth keeping.
    package var isUsed: Bool { isRunning || holdsData }

    /// Whether the marker of the home names the cluster, the incarnation and the member of its path.
    ///
    /// A home without a marker belongs to the cluster of its path.
    func isOwned(by cluster: EtcdCluster) -> Bool {
        guard let owner else { return true }
        return owner.cluster == cluster.displayName && owner.incarnation == incarnation && owner.member == name
    }
}
