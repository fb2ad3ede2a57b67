/// How often the report of the whole fleet is read for incidents.
package enum IncidentPace {
    /// The time between two reports; each reads all records, so a large fleet without news has few.
    package static func pause(clusters: Int, hasNews: Bool) -> Duration {
        let shortest: Duration = min(Duration.milliseconds(3) * clusters, .seconds(30))
        return hasNews ? max(shortest, .seconds(2)) : min(max(shortest * 20, .seconds(10)), .seconds(300))
    }
}
