/// Restarts of a member that Lodestone did not plan, each less than an hour after the one before.
public struct RestartSeries: Structure {
    public var count: Int64 = 0
    public var firstTime: Timestamp?
    public var lastTime: Timestamp?

    /// The time without a restart that ends a series.
    package static let gap: Duration = .seconds(3600)

    public init() {}

    /// Creates the series after further restarts; it begins again if the earlier one is over.
    package init(_ earlier: RestartSeries?, adding restarts: Int64, at time: Timestamp) {
        self = earlier.flatMap { $0.lasts(at: time) ? $0 : nil } ?? RestartSeries()
        count += restarts
        firstTime = firstTime ?? time.wholeSeconds
        lastTime = time.wholeSeconds
    }

    package func lasts(at now: Timestamp) -> Bool { lastTime.map { now - $0 < Self.gap } ?? false }

    public static let fields: [Field<RestartSeries>] = [
        Field("count", \.count, "The number of restarts."),
        Field("firstTime", \.firstTime, "The time of the first restart."),
        Field("lastTime", \.lastTime, "The time of the last restart."),
    ]
}
