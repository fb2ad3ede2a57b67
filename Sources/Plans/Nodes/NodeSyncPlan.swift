package import Model

/// Decides what the sync of one node changes in the record of its cluster.
package struct NodeSyncPlan: Sendable {
    /// How the data of a node relates to the record.
    package enum Standing: Sendable, Equatable {
        /// It is of the record's cluster, or the node runs no member.
        case own
        /// It is of a cluster that was restored from the record's and has taken its place.
        case successor
        /// It is of such a cluster, which the controller does not see serving.
        case unconfirmed
        /// It is of such a cluster, but the record's own still serves, as beside a practice on a spare machine.
        case rival
        case former
        case foreign
        /// The member has no data, so the files may be those of a node that is being reset.
        case empty
    }

    package struct Facts: Sendable {
        /// The name of the node's member; empty if it runs none.
        package var member: String = ""
        /// The cluster of the member's data; empty if there is none.
        package var clusterID: String = ""
        /// Whether that cluster was restored from the record's, directly or in several steps.
        package var descendsFromRecord: Bool = false
        /// Whether a choice in the storage has abandoned that cluster.
        package var isAbandoned: Bool = false
        /// The client URL of the node at which the controller has seen that cluster serve.
        package var servingURL: String?
        package var recordServes: Bool = false
        package var token: String = ""
        /// The digest of the node's files; empty if the backups keep none.
        package var files: String = ""
        package var etcdVersion: String = ""
        /// The nodes that have an entry in the Secret with the files.
        package var stored: [String] = []

        package init() {}
    }

    package let standing: Standing
    package private(set) var record: EtcdCluster

    /// Whether the files and the certificate of the node count.
    package var isTaken: Bool { standing == .own || standing == .successor }

    package init(for name: String, of cluster: EtcdCluster, _ facts: Facts, now: Timestamp) {
        (standing, record) = (Self.standing(facts, in: cluster), cluster)
        guard standing != .empty else { return }
        var node: ClusterNode = cluster[node: name]
        (node.token, node.otherClusterID) = (facts.token, isTaken ? "" : facts.clusterID)
        if isTaken {
            if node.files != facts.files, !facts.files.isEmpty { node.changeTime = now.wholeSeconds }
            (node.member, node.files, node.etcdVersion) = (facts.member, facts.files, facts.etcdVersion)
            follow(facts, from: cluster.wantedClusterID)
        }
        let isRecent: Bool = node.syncTime.map { (.zero..<ClusterNode.syncPrecision).contains(now - $0) } ?? false
        if !isRecent || node != cluster[node: name] { node.syncTime = now.wholeSeconds }
        // A person removes a former node from the Secret.
        record.nodes =
            cluster.nodes.filter { $0.name != name && ($0.files.isEmpty || facts.stored.contains($0.name)) } + [node]
    }

    private static func standing(_ facts: Facts, in cluster: EtcdCluster) -> Standing {
        guard !facts.member.isEmpty else { return .own }
        guard !facts.clusterID.isEmpty else { return .empty }
        if facts.clusterID == cluster.wantedClusterID || cluster.wantedClusterID.isEmpty { return .own }
        // The status keeps its cluster until the accepted one answers.
        let left: [String] = cluster.formerClusterIDs + [cluster.status.clusterID]
        if left.contains(facts.clusterID) || facts.isAbandoned { return .former }
        guard facts.descendsFromRecord else { return .foreign }
        if facts.recordServes { return .rival }
        return facts.servingURL == nil ? .unconfirmed : .successor
    }

    private mutating func follow(_ facts: Facts, from former: String) {
        if standing == .successor {
            record.metadata.annotations[EtcdCluster.acceptedClusterID] = facts.clusterID
            ClusterIdentity.leave(former, &record)
        }
        // The former endpoints stay, so that a node which returns there is reported.
        guard let url = facts.servingURL, !record.formerClusterIDs.isEmpty, !record.spec.endpoints.contains(url) else {
            return
        }
        record.spec.endpoints.append(url)
    }
}
