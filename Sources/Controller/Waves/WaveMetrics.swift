import Model
import Telemetry

/// The metrics of rollouts over many clusters.
enum WaveMetrics {
    static func families(_ rollouts: [EtcdRollout]) -> [MetricFamily] {
        [
            MetricFamily(
                "lodestone_fleet_rollout_phase", "The phase of an EtcdRollout: 1 for the current phase.",
                samples: rollouts.map { rollout in
                    let (metadata, phase) = (rollout.metadata, rollout.status.phase.rawValue)
                    return MetricSample(1, ["namespace": metadata.namespace, "rollout": metadata.name, "phase": phase])
                }),
            MetricFamily(
                "lodestone_fleet_rollout_clusters", "The clusters of an EtcdRollout, by their state.",
                samples: rollouts.flatMap { rollout in
                    rollout.status.counts.byState.map { state, count in
                        MetricSample(
                            Double(count),
                            ["namespace": rollout.metadata.namespace, "rollout": rollout.metadata.name, "state": state])
                    }
                }),
        ]
    }
}
