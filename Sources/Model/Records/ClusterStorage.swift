/// The storage limit of members.
public struct ClusterStorage: Structure {
    /// The database size at which etcd rejects writes; 2Gi, etcd's default, if not given.
    public var quota: ByteCount?

    /// Creates the default.
    public init() {}

    /// The fields.
    public static let fields: [Field<ClusterStorage>] = [
        Field(
            "quota", \.quota,
            "The database size at which etcd rejects writes; 2Gi if not given. It can be raised later: the "
                + "members then restart one after the other. It cannot be less than the size of the database.")
    ]
}
