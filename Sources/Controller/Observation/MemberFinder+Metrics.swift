import Model
import Observers
import Telemetry

extension MemberFinder {
    /// The time for which this controller has held each member.
    var metrics: [MetricFamily] {
        let all: [(labels: SharedLabels, time: HeldTime)] = heldTimes.compactMap { cluster, member, time in
            let parts: [String] = cluster.utf8.split(separator: UInt8(ascii: "/")).map { String(Substring($0)) }
            guard parts.count == 2 else { return nil }
            return (SharedLabels(["namespace": parts[0], "cluster": parts[1], "member": member]), time)
        }
        func samples(_ figure: (HeldTime) -> Duration) -> [MetricSample] {
            all.map { MetricSample(figure($0.time).seconds, of: $0.labels) }
        }
        return [
            MetricFamily(
                "lodestone_member_held_seconds_total",
                "The time for which hashes, counts, ranges and watches from the past may have held a member's writes.",
                kind: .counter, samples: samples(\.total)),
            MetricFamily(
                "lodestone_member_longest_hold_seconds", "The longest of these calls since the controller started.",
                samples: samples(\.longest)),
        ]
    }
}
