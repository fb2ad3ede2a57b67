package import Model

extension EtcdCluster {
    /// The finalizer that keeps a Local cluster's record until its members are stopped and their data is quarantined.
    package static let finalizer: String = "lodestone.dev/members"
    /// The label that selects the records of a cluster.
    package static let label: String = "lodestone.dev/cluster"

    package static func inspectionName(_ type: InspectionType, of cluster: String) -> String {
        "\(cluster)-\(type.rawValue.lowercased())"
    }
}
