import Etcd
import Model
import Synchronization
import System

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
    private static let series: MetricSeries = .quota
    private static let reader: MetricsReader = MetricsReader(MetricSelection([series]))

    private let finder: MemberFinder
    private let state: Mutex<State> = Mutex(State())
    /// After a start, the pages of a whole fleet would delay its probes.
    ///
    /// A member without a turn gets one at a later probe.
    private let turns: Limiter = Limiter(limit: 8, waiting: 0)

    init(finder: MemberFinder) {
        self.finder = finder
    }

    /// The smallest quota of the members that answer; nil if none shows one, or if it is switched off.
    func smallest(
        of members: [(DialledMember, MemberHealth)], _ target: ClusterTarget, named name: String, timeout: Duration
    ) async -> ByteCount? {
        let now: ContinuousClock.Instant = .now
        var quotas: [Int64?] = []
        var readings: [@Sendable () async -> Int64?] = []
        for (member, health) in members {
            guard let status = health.status.answer?.answer else { continue }
            let key: Key = Key(cluster: name, member: status.memberID)
            let source: Source = Source(lostConnections: health.lostConnections, metricsURLs: target.metricsURLs)
            let known: Entry? = state.withLock { $0.entries[key] }.flatMap { $0.source == source ? $0 : nil }
            if status.quota != nil || known.map({ now < $0.due }) ?? false {
                quotas.append(status.quota ?? known?.bytes)
                continue
            }
            readings.append {
                await self.quota(key, source, after: known) {
                    await self.finder.metrics(of: member, target, timeout: timeout, isLast: true)
                }
            }
        }
        quotas += await readings.atOnce { await $0() }
        return quotas.compactMap(\.self).filter { $0 > 0 }.min().map { ByteCount($0) }
    }

    /// Takes the quotas from the pages that a checkup has read, so that the probes need not read them too.
    func take(from checkup: CheckupObservation, named name: String) {
        let due: ContinuousClock.Instant = .now + Self.lifetime
        for member in checkup.members {
            guard let id = member.id, let bytes = member.metrics.answer.flatMap(Self.quota) else { continue }
            let key: Key = Key(cluster: name, member: id)
            state.withLock { state in
                // The member may have restarted with another quota since the checkup read its page.
                guard let entry = state.entries[key], entry.bytes ?? bytes == bytes else { return }
                state.entries[key] = Entry(source: entry.source, bytes: bytes, due: due)
            }
        }
    }

    private static func quota(in reading: MetricReading) -> Int64? { reading[series].flatMap(Int64.init(exactly:)) }

    private func quota(_ key: Key, _ source: Source, after known: Entry?, read: () async -> Evidence<[UInt8]>) async
        -> Int64?
    {
        let now = ContinuousClock.now
        let page: Evidence<[UInt8]>? = try? await turns.run { await read() }
        let bytes: Int64? = page?.answer.flatMap { Self.quota(in: Self.reader.read($0)) }
        let wait: Duration = page == nil ? .zero : bytes == nil ? Self.retry : Self.lifetime
        let entry: Entry = Entry(source: source, bytes: bytes ?? known?.bytes, due: now + wait)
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
