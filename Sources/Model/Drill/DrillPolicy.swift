/// When trial restores (`drill`) of a cluster's backups are made.
public struct DrillPolicy: Structure {
    public var interval: Duration?
    /// The times of trial restores, as a cron line of five fields in UTC.
    public var schedule: String?
    public var suspend = false

    public init() {}

    /// The interval between the trial restores of a new cluster.
    package static let safeInterval: Duration = .seconds(86_400)

    public static let fields: [Field<DrillPolicy>] = [
        Field(
            "interval", \.interval,
            "The interval between trial restores, counted from the end of the last one; at first 24h.",
            .between(.seconds(10), .seconds(366 * 86400)), .protects(safe: safeInterval.encoded, unless: "schedule")),
        Field(
            "schedule", \.schedule, "The times of trial restores, as a cron line of five fields in UTC.",
            .protects(unless: "interval")),
        Field("suspend", \.suspend, "Whether scheduled trial restores are suspended."),
    ]

    func validate(at path: FieldPath) -> [FieldProblem] {
        switch (interval, schedule) {
        case (.some, .some):
            [
                FieldProblem(
                    path.appending("schedule"), .forbidden,
                    "must not be given together with interval; remove one of them")
            ]
        case (nil, nil): [FieldProblem(path, .required, "must have an interval or a schedule")]
        default: []
        }
    }
}
