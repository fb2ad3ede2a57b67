import Inspectors
import Model
import Telemetry

/// The metrics of the members of `spec.learners`; a lag that is unknown has no sample.
enum LearnerMetrics {
    static func families(_ clusters: [EtcdCluster], at now: Timestamp) -> [MetricFamily] {
        let all = clusters.filter { $0.spec.learners != nil }
        let seen = all.filter { !$0.isStale(at: now) }
        return [
            MetricFamily(
                "lodestone_cluster_learners_ready", "Whether all learners of a cluster follow within maxLag.",
                samples: seen.compactMap { cluster in
                    guard let status = cluster.status.conditions[.learnersReady]?.status, status != .unknown else {
                        return nil
                    }
                    return MetricSample(
                        status == .true ? 1 : 0,
                        ["namespace": cluster.metadata.namespace, "cluster": cluster.metadata.name])
                }),
            family("lodestone_learner_up", "Whether a learner answers.", seen) { $0.phase == .running ? 1 : 0 },
            family("lodestone_learner_lag_entries", "Committed raft entries that a learner has not applied.", seen) {
                $0.lag?.entries
            },
            family("lodestone_learner_lag_revisions", "Revisions that a learner lacks.", seen) { $0.lag?.revisions },
            family(
                "lodestone_learner_synced_timestamp_seconds",
                "The time up to which a learner is known to have every write.", all
            ) { $0.lag?.syncedTime?.secondsSinceEpoch },
        ]
    }

    private static func family(
        _ name: String, _ help: String, _ clusters: [EtcdCluster], _ figure: (MemberStatus) -> Int64?
    ) -> MetricFamily {
        let samples = clusters.flatMap { cluster in
            cluster.status.learners.compactMap { learner in
                figure(learner).map {
                    MetricSample(
                        Double($0),
                        [
                            "namespace": cluster.metadata.namespace, "cluster": cluster.metadata.name,
                            "member": learner.name,
                        ])
                }
            }
        }
        return MetricFamily(name, help, samples: samples)
    }
}
