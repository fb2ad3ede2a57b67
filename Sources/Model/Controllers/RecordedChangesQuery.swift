/// The request of a leading controller for the changes that a former leader has recorded for a migration.
public struct RecordedChangesQuery: Structure {
    /// The path of the request.
    public static let path: String = "/recorded-changes"

    /// The uid of the migration.
    public var migration: String = ""
    /// The number of the filling.
    public var seeding: Int64 = 0
    /// The last revision that the leader has recorded.
    public var after: Int64 = 0

    /// Creates an empty request.
    public init() {}

    /// The fields.
    public static let fields: [Field<RecordedChangesQuery>] = [
        Field("migration", \.migration, "The uid of the migration.", required: true),
        Field("seeding", \.seeding, "The number of the filling."),
        Field("after", \.after, "The last revision that the leader has recorded."),
    ]
}
