import Model
import Synchronization

/// Finds the quota of members that Lodestone does not run, and remembers it, because `/metrics` costs more than a probe.
final class MemberQuotas: Sendable {
    private struct Key: Hashable {
        let cluster: String
        let member: MemberID
    }

    /// What shows that a quota must be read again: a member gets another one only by a restart, which ends a connection.
    private struct Source: Equatable {
        let lostConnections: Int
        let metricsURLs: [String]
    }

    private struct Entry {
        let source: Source
        let bytes: Int64?
        let due: ContinuousClock.Instant
    }

    private struct State {
        var entries: [Key: Entry] = [:]
        var nextSweep: ContinuousClock.Instant = .now
    }

    private static let lifetime: Duration = .seconds(600)
    /// The wait after a member did not show its quota.
    private static let retry: Duration = .seconds(60)
    private static let series: MetricSeries = MetricSeries("etcd_server_quota_backend_bytes")
    private static let reader: MetricsReader = MetricsReader(MetricSelection([series]))

    private let finder: MemberFinder
    private let state: Mutex<State> = Mutex(State())

    init(finder: MemberFinder) {
        self.finder = finder
    }

    /// The smallest quota of the members that answer; nil if none shows one, or if it is switched off.
    func smallest(
        of members: [(DialledMember, MemberHealth)], _ target: ClusterTarget, named name: String, timeout: Duration
    ) async -> ByteCount? {
        await withTaskGroup(of: Int64?.self) { group in
            for (member, health) in members {
                guard let status = health.status.answer?.answer else { continue }
                let source = Source(lostConnections: health.lostConnections, metricsURLs: target.metricsURLs)
                group.addTask {
                    if let quota = status.quota { return quota }
                    return await self.quota(Key(cluster: name, member: status.memberID), source) {
                        await self.finder.metrics(of: member, target, timeout: timeout)
                    }
                }
            }
            var quotas: [Int64] = []
            for await case let quota? in group where quota > 0 { quotas.append(quota) }
            return quotas.min().map { ByteCount($0) }
        }
    }

    private func quota(_ key: Key, _ source: Source, read: () async -> Evidence<[UInt8]>) async -> Int64? {
        let now = ContinuousClock.now
        let known = state.withLock { $0.entries[key] }.flatMap { $0.source == source ? $0 : nil }
        if let known, now < known.due { return known.bytes }
        let bytes = await read().answer.flatMap { Self.reader.read($0)[Self.series] }.flatMap(Int64.init(exactly:))
        let entry = Entry(
            source: source, bytes: bytes ?? known?.bytes, due: now + (bytes == nil ? Self.retry : Self.lifetime))
        state.withLock { state in
            state.entries[key] = entry
            guard now >= state.nextSweep else { return }
            // Members and clusters that no longer exist.
            state.entries = state.entries.filter { now < $0.value.due + Self.lifetime }
            state.nextSweep = now + Self.lifetime
        }
        return entry.bytes
    }
}
