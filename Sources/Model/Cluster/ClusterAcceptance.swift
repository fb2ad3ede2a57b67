/// A person's acceptance of another cluster for an Imported record, from which the controller stores a choice.
package struct ClusterAcceptance: Structure {
    package var clusterID: String = ""
    package var before: [String] = []
    package var time: Timestamp = Timestamp(secondsSinceEpoch: 0)

    package init() {}

    package static let fields: [Field<ClusterAcceptance>] = [
        Field("clusterID", \.clusterID, "The ID of the accepted cluster.", required: true),
        Field("before", \.before, "The IDs of the clusters that the record has followed before, oldest first."),
        Field("time", \.time, "When the record began to follow the accepted cluster.", required: true),
    ]

    /// The name under which a storage remembers it.
    package var name: String { "\(clusterID)-\(time.secondsSinceEpoch)" }
}

extension EtcdCluster {
    /// The annotation of a restore whose incarnation no person has named; it comes from the record of the source.
    package static let impliedIncarnationKey: String = "lodestone.dev/incarnation-from-record"

    /// Whether an Imported record has met more than one cluster.
    package var hasChangedCluster: Bool {
        spec.provider == .imported && !(formerClusterIDs.isEmpty && status.incarnation == wantedClusterID)
    }
}
