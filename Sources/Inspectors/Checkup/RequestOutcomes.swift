package import Model

/// How many reads and writes the voting members had answered at one checkup, and how many of them with an error.
///
/// Unlike ``RequestCheck``, it counts the errors that etcd blames on the client: after a change of a limit or of the
/// users, the same request is "too large" or "not permitted".
package struct RequestOutcomes: Sendable {
    /// The requests that are counted together.
    package enum Kind: String, CaseIterable, Sendable {
        case reads, writes
    }

    package struct Count: Sendable {
        package var all: Double
        package var failed: Double

        package init(all: Double, failed: Double) { (self.all, self.failed) = (all, failed) }

        /// The share of the errors; 0 without answers.
        package var percent: Double { all > 0 ? failed / all * 100 : 0 }
    }

    /// The counters of one process.
    package struct Member: Sendable {
        let start: Double?
        let counts: [Kind: Count]

        package init(start: Double?, counts: [Kind: Count]) { (self.start, self.counts) = (start, counts) }
    }

    private static let counters: [(kind: Kind, all: MetricSeries, good: MetricSeries)] = Kind.allCases.map { kind in
        let labels: [String: Set<String>] = RequestKind.labels(
            of: kind == .reads ? [.range] : [.put, .deleteRange, .txn, .leaseGrant])
        let name = "grpc_server_handled_total"
        return (
            kind, MetricSeries(name, labels),
            MetricSeries(name, labels.merging(["grpc_code": ["OK", "Canceled"]]) { $1 })
        )
    }

    static let series: [MetricSeries] = counters.flatMap { [$0.all, $0.good] }

    package let time: Timestamp
    private let members: [String: Member]

    /// Creates the counters of members by their names.
    package init(_ members: [String: Member], at time: Timestamp) { (self.members, self.time) = (members, time) }

    /// Reads the counters; a learner rejects most requests by design, and does not count.
    package init(_ observation: CheckupObservation) {
        var members: [String: Member] = [:]
        for member in observation.members where !member.isLearner {
            guard let metrics = member.metrics.answer else { continue }
            var counts: [Kind: Count] = [:]
            for counter in Self.counters {
                let all = metrics[counter.all] ?? 0
                counts[counter.kind] = Count(all: all, failed: all - (metrics[counter.good] ?? 0))
            }
            members[member.name] = Member(start: metrics[.processStart], counts: counts)
        }
        self.init(members, at: observation.takenAt)
    }

    /// The answers since an earlier checkup, or since the members started; nil if no member has sent its counters.
    package func count(of kind: Kind, since earlier: RequestOutcomes? = nil) -> Count? {
        var sum: Count?
        for (name, member) in members {
            let former = earlier?.members[name]
            // The counters of a member that the earlier checkup lacks cover a longer time.
            guard let own = member.counts[kind], earlier == nil || former != nil else { continue }
            let base = former?.start == member.start ? former?.counts[kind] : nil
            let (all, failed) = (max(0, own.all - (base?.all ?? 0)), max(0, own.failed - (base?.failed ?? 0)))
            sum = Count(all: all + (sum?.all ?? 0), failed: min(all, failed) + (sum?.failed ?? 0))
        }
        return sum
    }
}
