package import Model

/// The times of a cluster's last linearizable reads, one for each probe.
package struct RecentReads: Sendable {
    /// How many probes are kept; their median ignores two slow ones.
    private static let kept: Int = 5
    /// How many probes a median needs.
    private static let needed: Int = 3

    private var probes: [(time: Timestamp, microseconds: Int64)] = []

    package init() {}

    /// Adds the slowest voter of an observation, if all voters serve.
    package mutating func note(_ health: HealthObservation) {
        let reads = health.members.filter { !$0.isLearner }.map(\.linearizableRead.answer)
        guard reads.allSatisfy({ $0 != nil }), let slowest = reads.compactMap(\.self).max() else { return }
        note(slowest, at: health.takenAt)
    }

    /// Adds a probe, unless it is the last one again.
    package mutating func note(_ read: Duration, at time: Timestamp) {
        guard probes.last?.time != time else { return }
        probes = probes.suffix(Self.kept - 1) + [(time, max(1, read.nanoseconds / 1000))]
    }

    /// The median of the probes after a time, in microseconds; nil if there are too few, or none is recent.
    func median(after start: Timestamp? = nil, at now: Timestamp) -> Int64? {
        guard let last = probes.last, now - last.time <= EtcdCluster.evidenceLimit else { return nil }
        let times = probes.filter { probe in start.map { probe.time > $0 } ?? true }.map(\.microseconds).sorted()
        return times.count < Self.needed ? nil : times[times.count / 2]
    }
}
