/// When the users, roles and passwords of both clusters were last equal, by etcd's count of their changes.
///
/// Both numbers are 0 while the first change is copied.
public struct MigrationUsers: Structure {
    public var sourceRevision: Int64 = 0
    public var destinationRevision: Int64 = 0

    /// Creates a value that matches no cluster.
    public init() {}

    public static let fields: [Field<MigrationUsers>] = [
        Field("sourceRevision", \.sourceRevision, "The auth revision of the source."),
        Field("destinationRevision", \.destinationRevision, "The auth revision of the destination."),
    ]
}
