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

    /// What a new cluster keeps: a day of hourly backups, and a week of daily ones.
    package static let safeCounts: (keepLast: Int, daily: Int) = (keepLast: 24, daily: 7)

    /// About how long it keeps the oldest backup that a policy makes.
    package func longestStay(under policy: BackupPolicy, at now: Timestamp) -> Duration {
        let line: CronLine? = policy.schedule.flatMap { try? CronLine($0) }
        let scheduled: Duration? = line?.next(after: now).flatMap { next in line?.next(after: next).map { $0 - next } }
        let (pace, day): (Duration, Duration) = (policy.interval ?? scheduled ?? .zero, .seconds(86_400))
        let rules: [(count: Int, period: Duration)] = [
            (keepLast, pace), (hourly, .seconds(3600)), (daily, day), (weekly, day * 7), (monthly, day * 30),
            (yearly, day * 365),
        ]
        return min(rules.map { max(pace, $0.period) * $0.count }.max() ?? .zero, day * 3660)
    }

    public static let fields: [Field<BackupRetention>] = [
        Field(
            "keepLast", \.keepLast, "How many of the newest good backups to keep; at first 24.", .range(1...100_000),
            .protects(safe: safeCounts.keepLast.encoded, lowering: 1)),
        Field(
            "hourly", \.hourly, "For how many hours to keep the last backup of each, in UTC.", .range(0...100_000),
            .protects(lowering: 0)),
        Field(
            "daily", \.daily, "For how many days to keep the last backup of each, in UTC; at first 7.",
            .range(0...100_000), .protects(safe: safeCounts.daily.encoded, lowering: 0)),
        Field(
            "weekly", \.weekly, "For how many weeks, from Monday, to keep the last backup of each.",
            .range(0...100_000), .protects(lowering: 0)
        ),
        Field(
            "monthly", \.monthly, "For how many months to keep the last backup of each.", .range(0...100_000),
            .protects(lowering: 0)),
        Field(
            "yearly", \.yearly, "For how many years to keep the last backup of each.", .range(0...100_000),
            .protects(lowering: 0)),
    ]
}
