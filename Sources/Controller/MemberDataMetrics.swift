import Inspectors
import Model
import Report
import Telemetry

/// The revisions and key counts of the members; a figure that is old or unknown has no sample.
enum MemberDataMetrics {
    static func families(_ clusters: [MeasuredCluster], at now: Timestamp) -> [MetricFamily] {
        var (revisions, otherRevisions, comparisons): ([MetricSample], [MetricSample], [MetricSample]) = ([], [], [])
        var (keys, countedAt, otherKeys): ([MetricSample], [MetricSample], [MetricSample]) = ([], [], [])
        for cluster in clusters {
            if let time = cluster.inspections.compactMap({ $0.lastComparison?.time }).max() {
                comparisons.append(MetricSample(Double(time.secondsSinceEpoch), of: cluster.labels))
            }
            let differences: MemberDifferences = MemberDifferences(of: cluster.record, cluster.inspections, at: now)
            let isCurrent: Bool = !cluster.record.isStale(at: now)
            for (member, labels) in zip(cluster.record.status.members, cluster.members) {
                func add(_ figure: Int64?, to samples: inout [MetricSample]) {
                    if let figure { samples.append(MetricSample(Double(figure), of: labels)) }
                }
                let count: KeyCount? = differences.count(of: member)
                add(isCurrent && member.figuresTime == nil ? member.revision : nil, to: &revisions)
                add(differences.revisionDiffers(at: member).map { $0 ? 1 : 0 }, to: &otherRevisions)
                add(count?.keys, to: &keys)
                add(count?.revision, to: &countedAt)
                add(differences.keysDiffer(at: member).map { $0 ? 1 : 0 }, to: &otherKeys)
            }
        }
        return [
            MetricFamily("lodestone_member_revision", "The revision of a member that answers.", samples: revisions),
            MetricFamily(
                "lodestone_member_revision_differs",
                "Whether the last comparison found that a member has another revision.",
                samples: otherRevisions),
            MetricFamily(
                "lodestone_member_keys", "The keys of a member; missing if the count is older than a minute.",
                samples: keys),
            MetricFamily(
                "lodestone_member_keys_revision", "The revision at which that count is exact.", samples: countedAt),
            MetricFamily(
                "lodestone_member_keys_differ",
                "Whether that count differs from those of other members at the same revision.",
                samples: otherKeys),
            MetricFamily(
                "lodestone_cluster_last_comparison_timestamp_seconds",
                "When the values of the members were last compared.",
                samples: comparisons),
        ]
    }
}
