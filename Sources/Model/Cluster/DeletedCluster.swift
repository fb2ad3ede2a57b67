/// A deleted Local cluster whose data is still in quarantine.
public struct DeletedCluster: Structure {
    /// The namespace of its record.
    public var namespace = ""
    /// The name of its record.
    public var name = ""
    /// The uid of its record, which distinguishes clusters of the same name.
    public var uid = ""
    /// When it was deleted.
    public var deletionTime: Timestamp?
    /// Until when its data is kept.
    public var expirationTime: Timestamp?
    /// The names of the members whose data is there.
    public var members: [String] = []
    /// The size of all their files.
    public var size = ByteCount(0)
    /// The record at its deletion.
    public var record: Value = [:]

    /// Creates an empty description.
    public init() {}

    /// The fields.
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
}

extension EtcdCluster {
    /// The annotation that makes a new cluster take over the data of a deleted one; its value is the uid of the deleted
    /// record.
    ///
    /// The controller removes it when the members have their data again.
    public static let undeletionKey = "lodestone.dev/undelete"
}
