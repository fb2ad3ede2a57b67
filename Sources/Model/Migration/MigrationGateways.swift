/// The last switch of gateways by a migration; it is stored before it is made.
public struct MigrationGateways: Structure {
    public var names: [String] = []
    public var from: String = ""
    public var to: String = ""
    /// Whether that cluster has all revisions of the former one; otherwise clients must read again.
    public var continuesHistory: Bool = false
    public var isSwitched: Bool = false

    public init() {}

    /// What clients notice of the switch.
    public var summary: String {
        "\(names.joined(separator: ", ")) \(names.count == 1 ? "sends" : "send") clients to \(to)"
            + (continuesHistory ? "; watches continue" : "; watches end as compacted, so that clients read again")
    }

    public static let fields: [Field<MigrationGateways>] = [
        Field("names", \.names, "The names of the gateways."),
        Field("from", \.from, "The cluster that the gateways leave."),
        Field("to", \.to, "The cluster that gets their requests."),
        Field(
            "continuesHistory", \.continuesHistory,
            "Whether that cluster has all revisions of the former one; otherwise clients must read again."),
        Field("switched", \.isSwitched, "Whether the records of the gateways name that cluster."),
    ]
}

extension EtcdMigrationSpec {
    /// Whether the gateways of the source go to the destination; they stay if the source keeps other keys.
    public var movesGateways: Bool { selection.isEmpty && method != .v2ToV3 }
}
