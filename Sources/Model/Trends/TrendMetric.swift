/// A figure of a cluster that the controller records over time.
///
/// Health probes give the figures about the database, writes, latency, elections and members. Checkups give the others,
/// so each of those has one value for all minutes between two checkups.
public enum TrendMetric: String, Choice {
    /// The largest database file of a member, in bytes.
    case size
    /// The largest used part of a member's database, in bytes.
    case used
    /// The quota of the database, in bytes.
    case quota
    /// The number of keys.
    case keys
    /// The new revisions in a second.
    case writes
    /// The calls with one answer in a second, at all members, with the controller's own probes.
    case requests
    /// The calls in a second that failed, but not because of the client.
    case failures
    /// The open watches at all members.
    case watches
    /// The time of the controller's linearizable read in seconds: the median of the voters, averaged over the probes.
    case latency
    /// The time of the slowest of these reads, in seconds.
    case peakLatency
    /// The 99th percentile of the writes to the write-ahead log at the slowest voter, in seconds.
    case fsync
    /// The 99th percentile of the writes to the database at the slowest voter, in seconds.
    case commit
    /// The largest resident memory of a member in bytes, with the pages of the database file that it has read.
    case memory
    /// The largest heap of a member, in bytes.
    case heap
    /// The processors that the busiest member used.
    case cpu
    /// The highest value of `cpu` between two checkups.
    case peakCPU
    /// The number of new raft terms.
    case elections
    /// The fewest voters that served a probe.
    case serving

    /// How the values of short times become the value of a longer time.
    public enum Combination: Sendable {
        /// The mean of the known values.
        case mean
        case largest
        case smallest
        /// The sum of the known values.
        case sum
    }

    /// How the values of this metric are combined.
    public var combination: Combination {
        switch self {
        case .writes, .requests, .failures, .latency, .fsync, .commit, .cpu: .mean
        case .size, .used, .quota, .keys, .watches, .peakLatency, .memory, .heap, .peakCPU: .largest
        case .serving: .smallest
        case .elections: .sum
        }
    }

    /// The one value that stands for several; nil without any.
    public func combined(_ values: [Double]) -> Double? {
        guard !values.isEmpty else { return nil }
        switch combination {
        case .mean: return values.reduce(0, +) / Double(values.count)
        case .largest: return values.max()
        case .smallest: return values.min()
        case .sum: return values.reduce(0, +)
        }
    }
}
