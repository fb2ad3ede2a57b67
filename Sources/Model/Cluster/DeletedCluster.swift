/// A deleted Local cluster whose data is still in quarantine.
public struct DeletedCluster: Structure {
    public var namespace = ""
    public var name = ""
    public var uid = ""
    public var deletionTime: Timestamp?
    public var expirationTime: Timestamp?
    public var members: [String] = []
    public var size = ByteCount(0)
    public var record: Value = [:]

    public init() {}

    public static let fields: [Field<DeletedCluster>] = [
        Field("namespace", \.namespace, "The namespace of its record."),
        Field("name", \.name, "The name of its record."),
        Field("uid", \.uid, "The uid of its record, which distinguishes clusters of the same name."),
        Field("deletionTime", \.deletionTime, "When it was deleted."),
        Field("expirationTime", \.expirationTime, "Until when its data is kept."),
        Field("members", \.members, "The names of the members whose data is there."),
        Field("size", \.size, "The size of all their files."),
        Field("record", \.record, "The record at its deletion."),
    ]

    /// The stored state for a record that takes the data over, so that it keeps the protections that it omits.
    ///
    /// The members have their data, and the cluster could be deleted only without its protection from deletion.
    package var predecessor: Value { record.merging(patch: ["spec": ["restore": nil, "deletionProtection": nil]]) }
}

extension EtcdCluster {
    /// The annotation that makes a new cluster take over the data of a deleted one; its value is the uid of the deleted
    /// record.
    ///
    /// The controller removes it when the members have their data again.
    public static let undeletionKey = "lodestone.dev/undelete"

    /// Whether the restore that creates the cluster has not given all members their data yet.
    ///
    /// The others would start empty after an undeletion. No client has written to such a cluster.
    package var awaitsRestoredData: Bool {
        guard let restore = appliedRestore, restore.migrationRef == nil, status.recovery == nil,
            status.clusterID.isEmpty
        else { return false }
        return [.pending, .fetching, .restoring].contains(status.restore?.phase ?? .pending)
    }
}
