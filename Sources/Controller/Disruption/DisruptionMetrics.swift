import Model
import Telemetry

/// The metrics of the budget of disruption, from the records.
enum DisruptionMetrics {
    /// All metrics; hosts and zones have samples only while they are in use.
    static func families(_ clusters: [EtcdCluster], _ limits: DisruptionLimits?, at now: Timestamp) -> [MetricFamily] {
        let turns = clusters.compactMap(\.status.disruption)
        func samples(_ state: ClusterDisruption.State) -> [MetricSample] {
            let use = DisruptionUse(turns.filter { $0.state == state })
            return Set(use.counts.keys).union([.fleet]).sorted().map { scope in
                MetricSample(Double(use.count(in: scope)), ["scope": scope.label.scope, "name": scope.label.name])
            }
        }
        let scopes: [DisruptionScope] = [.fleet, .zone(""), .host("")]
        let longest = turns.compactMap(\.startTime).min().map { max(0, (now - $0).seconds) }
        return [
            MetricFamily(
                "lodestone_disruption_limit",
                "How many members planned work may disrupt at once, by scope: host, zone or fleet.",
                samples: scopes.compactMap { scope in
                    limits?[scope].map { MetricSample(Double($0), ["scope": scope.label.scope]) }
                }),
            MetricFamily(
                "lodestone_disruption_active", "Members that planned work disrupts now, by host, zone and fleet.",
                samples: samples(.active)),
            MetricFamily(
                "lodestone_disruption_waiting", "Members that wait for the budget, by host, zone and fleet.",
                samples: samples(.waiting)),
            MetricFamily(
                "lodestone_disruption_longest_turn_seconds", "How long the oldest active turn has used the budget.",
                samples: longest.map { [MetricSample($0)] } ?? []),
        ]
    }
}
