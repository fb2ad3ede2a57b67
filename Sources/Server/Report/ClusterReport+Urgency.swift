import Model

extension ReportState {
    /// The order in which reports show clusters and migrations, worst first.
    var rank: Int {
        switch self {
        case .critical: 0
        case .unknown: 1
        case .attention: 2
        case .ok: 3
        case .hibernated: 4
        case .retired: 5
        }
    }
}

extension StatusReport {
    /// The places of the clusters that need attention first, in the order of the dashboard.
    ///
    /// Within a state, clusters without a quorum come first, then those with the oldest problem.
    public func mostUrgent(_ count: Int) -> Set<Int> {
        guard clusters.count > count else { return Set(clusters.indices) }
        let ranks = clusters.indices.map { Urgency(clusters[$0], at: $0) }
        return Set(ranks.sorted().prefix(count).map(\.place))
    }
}

/// How urgent a cluster is; the most urgent one is the least.
private struct Urgency: Comparable {
    let state: Int
    let hasQuorum: Bool
    let since: Timestamp?
    /// The place in the report.
    let place: Int

    init(_ cluster: ClusterReport, at place: Int) {
        state = cluster.state.rank
        hasQuorum = cluster.phase != .quorumLost
        since = cluster.state == .ok ? nil : cluster.findings.first?.finding.since
        self.place = place
    }

    static func < (left: Urgency, right: Urgency) -> Bool {
        if left.state != right.state { return left.state < right.state }
        if left.hasQuorum != right.hasQuorum { return right.hasQuorum }
        switch (left.since, right.since) {
        case (let one?, let other?) where one != other: return one < other
        case (.some, nil): return true
        case (nil, .some): return false
        default: return left.place < right.place
        }
    }
}
