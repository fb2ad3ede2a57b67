/// Finds the revision that deleted a key, from the index of a member.
///
/// A watch from an old revision would make the member read all later changes of all keys, and delay its writers.
public struct DeletedKeySearch: Sendable {
    public enum Result: Sendable, Equatable {
        /// The key existed until this revision deleted it.
        case deleted(at: Int64)
        /// The key existed at no revision from this one on; if `isComplete`, no earlier revision is stored.
        case absent(since: Int64, isComplete: Bool)
    }

    /// The revisions that one request reads, half of what etcd allows by default.
    private static let batch: Int = 64

    private let key: [UInt8]
    private let endpoints: EtcdEndpoints
    private let patience: Duration

    /// Creates a search.
    ///
    /// - Parameters:
    ///   - key: The key.
    ///   - endpoints: The members.
    ///   - patience: How long every revision is read, newest first; of older revisions only samples are read.
    public init(for key: [UInt8], in endpoints: EtcdEndpoints, patience: Duration = .seconds(2)) {
        (self.key, self.endpoints, self.patience) = (key, endpoints, patience)
    }

    /// Searches before a revision at which the key does not exist.
    public func run(before absent: Int64) async throws(EtcdError) -> Result {
        let oldest = try await oldestRevision(upTo: absent)
        let end = ContinuousClock.now + patience
        var since = absent
        while since > oldest, ContinuousClock.now < end {
            let lowest = max(oldest, since - Int64(Self.batch))
            if let last = try await newest(among: Array(lowest..<since)) { return .deleted(at: last + 1) }
            since = lowest
        }
        // Each round narrows the span between a revision with the key and a later one without it.
        var (low, high, isFound) = (oldest, since, false)
        while high > low + (isFound ? 1 : 0) {
            let step = (high - low - 1) / Int64(Self.batch) + 1
            guard let last = try await newest(among: Array(stride(from: low, to: high, by: Int64.Stride(step)))) else {
                break
            }
            (low, high, isFound) = (last, min(last + step, high), true)
        }
        return isFound ? .deleted(at: high) : .absent(since: since, isComplete: since <= oldest)
    }

    /// The newest of ascending revisions at which the key exists.
    private func newest(among revisions: [Int64]) async throws(EtcdError) -> Int64? {
        let reads = Transaction(
            then: revisions.map {
                .range(RangeRequest(.key(key), content: .countOnly, revision: $0, isSerializable: true))
            })
        let answer = try await endpoints.perform(rounds: 2) { (client) throws(EtcdError) in
            try await client.commit(reads)
        }
        return zip(revisions, answer.results).reversed().first { _, result in
            if case .range(let range) = result { range.count > 0 } else { false }
        }?.0
    }

    /// The oldest revision that is not compacted; etcd names it only to watches.
    private func oldestRevision(upTo readable: Int64) async throws(EtcdError) -> Int64 {
        var (low, high): (Int64, Int64) = (1, readable)
        while low < high {
            let middle = low + (high - low) / 2
            do throws(EtcdError) {
                _ = try await newest(among: [middle])
                high = middle
            } catch {
                guard error.code == .compacted else { throw error }
                low = middle + 1
            }
        }
        return low
    }
}
