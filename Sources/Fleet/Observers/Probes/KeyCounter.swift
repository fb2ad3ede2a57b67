import Etcd
import Inspectors
import Model
import Synchronization
import System

/// Counts the keys of members that have answered a probe, as their ``KeyCountPace`` asks for it.
final class KeyCounter: Sendable {
    private struct Entry {
        /// A restart ends a connection, and the new process can have other keys at the same revision.
        let lostConnections: Int
        var pace: KeyCountPace = KeyCountPace()
    }

    private struct State {
        var clusters: [String: [MemberID: Entry]] = [:]
        var nextSweep: Timestamp = .now
    }

    private struct Order: Sendable {
        let index: Int
        let status: StatusSample
        let way: KeyCountPace.Way
    }

    /// How long a member is remembered after its last probe.
    private static let memory: Duration = .seconds(600)
    /// The longest time by which a count delays the result of a probe.
    private static let patience: Duration = .seconds(1)

    private let finder: MemberFinder
    private let state: Mutex<State> = Mutex(State())
    /// After a start, the pages of a whole fleet would delay its probes; a member without a turn gets one later.
    private let turns: Limiter = Limiter(limit: 16, waiting: 0)

    init(finder: MemberFinder) { self.finder = finder }

    /// Adds the newest count to each member that has answered; `dialled` has the same order.
    func count(
        _ members: inout [MemberHealth], _ dialled: [DialledMember], common: Int64?, of target: ClusterTarget,
        named name: String, until deadline: ContinuousClock.Instant
    ) async {
        let now: Timestamp = .now
        var orders: [Order] = []
        for index in members.indices {
            guard let status = members[index].status.answer?.answer else { continue }
            let (way, count): (KeyCountPace.Way?, KeyCount?) = withPace(of: members[index], status, in: name, at: now) {
                ($0.way(after: status, common: common, holdLimit: target.holdLimit, at: now), $0.count)
            }
            members[index].keyCount = count
            if let way { orders.append(Order(index: index, status: status, way: way)) }
        }
        // A first count takes no other member along, because an unstable connection would repeat it in each probe.
        if let common, orders.contains(where: { $0.way == .range(common) && members[$0.index].keyCount != nil }) {
            let ordered: Set<Int> = Set(orders.map(\.index))
            for index in members.indices where !ordered.contains(index) {
                guard let status = members[index].status.answer?.answer else { continue }
                let way: KeyCountPace.Way? = withPace(of: members[index], status, in: name, at: now) {
                    $0.way(joining: common, after: status, holdLimit: target.holdLimit)
                }
                if let way { orders.append(Order(index: index, status: status, way: way)) }
            }
        }
        let end: ContinuousClock.Instant = min(deadline, .now + Self.patience)
        guard !orders.isEmpty, end - .now >= .milliseconds(50) else { return }
        let results: [Evidence<KeyCount>] = await orders.atOnce {
            await self.perform($0, at: dialled[$0.index], target, time: now, until: end)
        }
        for (order, result) in zip(orders, results) where result != .notAsked {
            members[order.index].keyCount = withPace(of: members[order.index], order.status, in: name, at: now) {
                $0.take(result.answer, after: order.status)
                return $0.count
            }
        }
    }

    private func withPace<Output: Sendable>(
        of member: MemberHealth, _ status: StatusSample, in cluster: String, at now: Timestamp,
        _ body: (inout KeyCountPace) -> Output
    ) -> Output {
        state.withLock { state in
            if now >= state.nextSweep {
                state.clusters = state.clusters.mapValues {
                    $0.filter { now - ($1.pace.lastProbe ?? now) < Self.memory }
                }
                .filter { !$1.isEmpty }
                state.nextSweep = now + Self.memory
            }
            let known: Entry? = state.clusters[cluster]?[status.memberID]
            var entry: Entry =
                known.flatMap { $0.lostConnections == member.lostConnections ? $0 : nil }
                ?? Entry(lostConnections: member.lostConnections)
            defer { state.clusters[cluster, default: [:]][status.memberID] = entry }
            return body(&entry.pace)
        }
    }

    /// The gauge also answers if the user may not read all keys, or an alarm stops reads.
    private func perform(
        _ order: Order, at member: DialledMember, _ target: ClusterTarget, time: Timestamp,
        until end: ContinuousClock.Instant
    ) async -> Evidence<KeyCount> {
        if case .range(let common) = order.way, let client = member.client {
            // A member that is behind lacks the common revision.
            for revision in order.status.revision == common ? [common] : [common, order.status.revision]
            where .now < end {
                guard
                    let keys = try? await client.count(
                        .all, revision: revision, isSerializable: true, timeout: end - .now)
                else { continue }
                return .answered(KeyCount(keys, at: revision, time: time))
            }
        }
        let unknown: Evidence<KeyCount> = .failed(EvidenceFailure(.other, "the member shows no number of keys"))
        guard .now < end else { return unknown }
        let page: Evidence<[UInt8]>? = try? await turns.run {
            await finder.metrics(of: member, target, timeout: end - .now, isLast: true)
        }
        guard let page else { return .notAsked }
        return page.answer.flatMap { MemberGauges(metrics: $0).keys }.map {
            .answered(KeyCount($0, at: nil, time: time))
        } ?? unknown
    }
}
