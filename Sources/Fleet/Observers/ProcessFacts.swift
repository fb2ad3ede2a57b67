import Etcd
import Model
import Synchronization
import System

/// Reads what only the metrics of a member's process show, and remembers it, because `/metrics` costs more than a probe.
final class ProcessFacts: Sendable {
    struct Facts: Sendable {
        /// In bytes.
        var quota: Int64?
        var start: Timestamp?
        var isLearner: Bool = false
    }

    private struct Key: Hashable {
        let cluster: String
        let member: MemberID
    }

    /// What shows that the page must be read again: a restart ends a connection.
    private struct Source: Equatable {
        let lostConnections: Int
        let isLearner: Bool
        let metricsURLs: [String]
    }

    private struct Entry {
        let source: Source
        var facts: Facts
        /// When the page is read again although the source is the same; nil for never.
        var due: ContinuousClock.Instant?
        var lastProbe: ContinuousClock.Instant
        /// Whether the last attempt has shown all facts.
        var isComplete: Bool = false
    }

    private struct State {
        var entries: [Key: Entry] = [:]
        var nextSweep: ContinuousClock.Instant = .now
    }

    /// How long a quota counts; a proxy can hide a restart.
    private static let lifetime: Duration = .seconds(600)
    /// The wait after a member did not show its page.
    private static let retry: Duration = .seconds(60)
    private static let learner: MetricSeries = MetricSeries("etcd_server_is_learner")
    private static let snapshots: MetricSeries = MetricSeries("etcd_network_snapshot_receive_success")
    private static let applied: MetricSeries = MetricSeries("etcd_server_proposals_applied_total")
    private static let reader: MetricsReader = MetricsReader(
        MetricSelection([.quota, MemberGauges.startTime, learner, snapshots, applied]))

    private let finder: MemberFinder
    private let state: Mutex<State> = Mutex(State())
    /// After a start, the pages of a whole fleet would delay its probes.
    ///
    /// A member without a turn gets one at a later probe.
    private let turns: Limiter = Limiter(limit: 8, waiting: 0)

    init(finder: MemberFinder) {
        self.finder = finder
    }

    /// The facts of each member, in the same order; they are empty for a member without a Status.
    func read(
        _ members: [(DialledMember, MemberHealth)], _ target: ClusterTarget, named name: String, timeout: Duration
    ) async -> [Facts] {
        let now: ContinuousClock.Instant = .now
        var all: [Facts] = Array(repeating: Facts(), count: members.count)
        var readings: [@Sendable () async -> (Int, Facts)] = []
        for (index, (member, health)) in members.enumerated() {
            guard let status = health.status.answer?.answer else { continue }
            let key: Key = Key(cluster: name, member: status.memberID)
            let source: Source = Source(
                lostConnections: health.lostConnections, isLearner: health.isLearner, metricsURLs: target.metricsURLs)
            let known: Entry? = state.withLock { state in
                state.entries[key]?.lastProbe = now
                return state.entries[key].flatMap { $0.source == source ? $0 : nil }
            }
            if let known, known.due.map({ now < $0 }) ?? true {
                all[index] = known.facts
                continue
            }
            let needsQuota: Bool = target.quota == nil && status.quota == nil
            readings.append {
                let page: Evidence<[UInt8]>? = try? await self.turns.run {
                    await self.finder.metrics(of: member, target, timeout: timeout, isLast: true)
                }
                var entry: Entry = Entry(source: source, facts: known?.facts ?? Facts(), due: now, lastProbe: now)
                if let page { Self.take(page, of: health, needsQuota: needsQuota, into: &entry) }
                self.keep(entry, at: key)
                return (index, entry.facts)
            }
        }
        for (index, facts) in await readings.atOnce({ await $0() }) { all[index] = facts }
        return all
    }

    /// Takes the quotas from the pages that a checkup has read, so that the probes need not read them too.
    func take(from checkup: CheckupObservation, named name: String) {
        let now: ContinuousClock.Instant = .now
        for member in checkup.members {
            guard let id = member.id, let reading = member.metrics.answer else { continue }
            let seen: Facts = Self.facts(in: reading)
            let key: Key = Key(cluster: name, member: id)
            state.withLock { state in
                guard var entry = state.entries[key] else { return }
                if entry.facts.start != nil, entry.facts.start != seen.start {
                    // The member has restarted before or after the checkup.
                    entry.due = now
                } else if let quota = seen.quota, entry.facts.quota ?? quota == quota {
                    entry.facts.quota = quota
                    if entry.isComplete, entry.due != nil { entry.due = now + Self.lifetime }
                }
                state.entries[key] = entry
            }
        }
    }

    private static func take(
        _ page: Evidence<[UInt8]>, of member: MemberHealth, needsQuota: Bool, into entry: inout Entry
    ) {
        guard let bytes = page.answer else {
            entry.due = entry.lastProbe + retry
            return
        }
        let served: UInt64? = member.isServing ? member.status.answer?.answer.raftAppliedIndex : nil
        let (seen, isComplete): (Facts, Bool) = facts(on: bytes, isListedAsVoter: !member.isLearner, servedAt: served)
        entry.facts = seen
        entry.isComplete = isComplete
        entry.due = !isComplete ? entry.lastProbe + retry : needsQuota ? entry.lastProbe + lifetime : nil
    }

    /// The facts of a page, and whether it shows all of them.
    ///
    /// The gauge of a voter is 1 until it has applied its promotion, and again while a start replays its log. So the gauge
    /// counts only if the page has reached `index`: the applied raft index of the member, if it has just served.
    static func facts(
        on page: [UInt8], isListedAsVoter: Bool, servedAt index: UInt64?
    ) -> (facts: Facts, isComplete: Bool) {
        let reading: MetricReading = reader.read(page)
        var seen: Facts = facts(in: reading)
        guard seen.isLearner, isListedAsVoter else { return (seen, true) }
        if let index, let reached = reading[applied], reached >= Double(index) { return (seen, true) }
        seen.isLearner = false
        return (seen, false)
    }

    private static func facts(in reading: MetricReading) -> Facts {
        // Up to etcd 3.5, a promotion that arrives within a snapshot leaves the gauge at 1.
        Facts(
            quota: reading[.quota].flatMap(Int64.init(exactly:)), start: MemberGauges.start(in: reading),
            isLearner: reading[learner] == 1 && reading[snapshots] ?? 0 == 0)
    }

    private func keep(_ entry: Entry, at key: Key) {
        let now: ContinuousClock.Instant = .now
        state.withLock { state in
            state.entries[key] = entry
            guard now >= state.nextSweep else { return }
            // Members and clusters that no longer exist.
            state.entries = state.entries.filter { now - $0.value.lastProbe < Self.lifetime * 2 }
            state.nextSweep = now + Self.lifetime
        }
    }
}
