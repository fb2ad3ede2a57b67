/// How often the report of a fleet is made.
package enum ReportPace {
    /// Returns the time until the next report after one that took `work`.
    ///
    /// That is a second, in which the ages in a report change, or so long that reports take a twentieth of the time. It
    /// is never longer than three seconds: the dashboard calls a controller silent after ten.
    package static func pause(after work: Duration) -> Duration {
        min(max(.seconds(1), work * 20), .seconds(3))
    }
}
