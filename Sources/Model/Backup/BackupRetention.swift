/// How many backups are kept: the newest ones, and the last one of each recent hour, day, week, month and year.
///
/// A backup is kept if any rule keeps it. Periods are in UTC; weeks start on Monday. Periods without a backup are not
/// counted, so a cluster without new backups loses none.
public struct BackupRetention: Structure {
    /// How many of the newest good backups to keep; the newest is always kept.
    public var keepLast = 7
    public var hourly = 0
    public var daily = 0
    public var weekly = 0
    public var monthly = 0
    public var yearly = 0

    public init() {}

    public static let fields: [Field<BackupRetention>] = [
        Field("keepLast", \.keepLast, "How many of the newest good backups to keep.", .range(1...100_000)),
        Field("hourly", \.hourly, "For how many hours to keep the last backup of each, in UTC.", .range(0...100_000)),
        Field("daily", \.daily, "For how many days to keep the last backup of each, in UTC.", .range(0...100_000)),
        Field(
            "weekly", \.weekly, "For how many weeks, from Monday, to keep the last backup of each.", .range(0...100_000)
        ),
        Field("monthly", \.monthly, "For how many months to keep the last backup of each.", .range(0...100_000)),
        Field("yearly", \.yearly, "For how many years to keep the last backup of each.", .range(0...100_000)),
    ]
}
