/// The request of a leading controller for the changes that a former leader has recorded for a migration.
public struct RecordedChangesQuery: Structure {
    public static let path: String = "/recorded-changes"

    public var migration: String = ""
    public var seeding: Int64 = 0
    public var after: Int64 = 0

    public init() {}

    public static let fields: [Field<RecordedChangesQuery>] = [
        Field("migration", \.migration, "The uid of the migration.", required: true),
        Field("seeding", \.seeding, "The number of the filling."),
        Field("after", \.after, "The last revision that the leader has recorded."),
    ]
}
