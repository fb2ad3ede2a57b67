/// A time in which a receiver gets no messages about some problems.
///
/// A problem that is still open afterwards is sent then.
public struct NotifierSilence: Structure {
    public var reason = ""
    /// The clusters; all if there are none.
    public var clusters: [String] = []
    /// The codes of the findings; all if there are none.
    public var codes: [FindingCode] = []
    public var until: Timestamp?
    public var window: MaintenanceWindow?

    public init() {}

    public static let fields: [Field<NotifierSilence>] = [
        Field("reason", \.reason, "The reason, for other users."),
        Field(
            "clusters", \.clusters,
            "The clusters, such as \"orders\" or, in another namespace than default, \"team-a/orders\"; all if there "
                + "are none.", .atMost(1000)),
        Field(
            "codes", \.codes, "The codes of the findings, such as BackupOverdue; all if there are none.", .atMost(200)),
        Field("until", \.until, "When the silence ends."),
        Field("window", \.window, "The times of a silence that recurs."),
    ]

    func validate(at path: FieldPath) -> [FieldProblem] {
        guard (until == nil) == (window == nil) else { return [] }
        return [
            FieldProblem(path, .required, "must have either until, the end of the silence, or window, which recurs")
        ]
    }
}
