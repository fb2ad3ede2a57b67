import Etcd
import Model
import Synchronization

/// Detects granted and ended leases from their list, because a watch reports only keys.
///
/// Grants and ends are entries of raft, so the list is read only after entries that can be such. The time to live of a
/// lease is read when it is new. Its ID can be granted again between two lists, so the known times are read again if
/// there were more such entries than new leases.
///
/// The time of a lease that a key has just got is read before the segment with that key is stored, also while the
/// `HoldRule` allows no list. That is one light call for a grant and a write of a client. All other leases are read at a
/// fixed pace, the new ones first; the backup or an earlier recorder usually has the times of the older ones.
///
/// A lease without a key that was granted and ended between two lists is missing. A lease with a key is always restored;
/// if its time was never read, with one hour and a warning.
struct LeaseNotes {
    private struct Lease {
        let seconds: Int64
        /// The value of `grants` when the time was read.
        let readAt: Int
    }

    /// From this number of used leases, a segment is stored early, so that their times are read within its deadline.
    static let usedLimit: Int = 8192
    /// How many unknown leases without a new key are read after one list; the others wait for the next list.
    private static let limit: Int = 2000
    /// The same for known leases, for those with a new key and for those without one.
    private static let againLimit: Int = 50
    /// How many calls wait for the member at once.
    private static let width: Int = 16

    private let care: MemberCare
    private var count: LeaseCount = LeaseCount()
    private var known: [Int64: Lease] = [:]
    /// The known leases whose times must be read again.
    private var doubted: Set<Int64> = []
    /// The leases that keys have got since the last call of `changes`.
    private var used: Set<Int64> = []
    /// The leases that keys have got, and whose times are unknown.
    private var urgent: Set<Int64> = []
    /// The leases that were granted after the first list, and whose times are unknown.
    private var fresh: Set<Int64> = []
    private var position: RaftPosition?
    /// How many calls have found entries that can be grants.
    private var grants: Int = 0
    /// The leases of the last list; nil before the first one.
    private var listed: Set<Int64>?
    /// How many entries since that list can be grants; nil if that is unknown.
    private var possibleGrants: Int128?
    /// How many lists must still be read, with the times of all their leases.
    private var dueLists: Int = 0
    /// Whether the notes have a complete list of leases.
    private var hasCensus: Bool = false

    init(care: MemberCare) { self.care = care }

    /// Notes the leases that keys have got.
    mutating func noteUse(of leases: Set<Int64>) {
        used.formUnion(leases)
        for id in leases where known[id] == nil { urgent.insert(id) }
    }

    /// Reads the unknown times of used leases, and of those that `takeUsed` reports meanwhile.
    mutating func times(
        at member: EtcdClient, until deadline: ContinuousClock.Instant, takeUsed: () -> Set<Int64>
    ) async -> [LogSegment.LeaseNote] {
        var notes: [LogSegment.LeaseNote] = []
        repeat {
            noteUse(of: takeUsed())
            guard !urgent.isEmpty else { break }
            notes += await read(Array(urgent), at: member, after: 0, until: deadline).notes
        } while urgent.isEmpty
        return notes
    }

    /// The changes since the last call, each with the revision of the answer that showed it.
    ///
    /// `present` is what the member has just reported. The list has only what the member has answered until the deadline.
    /// The next call finds the missed changes.
    mutating func changes(
        at member: EtcdClient, _ present: RaftPosition, until deadline: ContinuousClock.Instant
    ) async -> [LogSegment.LeaseNote] {
        defer { used = [] }
        follow(to: present)
        guard dueLists > 0, await care.allows(count.nextList()),
            let list = try? await TimelyAnswer.of(until: deadline, { try await member.leaseList() })
        else { return [] }
        let now: Set<Int64> = Set(list.ids)
        let revision: Int64 = list.header.revision
        let ends: [LogSegment.LeaseNote] = take(now).map { .init(id: $0, revision: revision, timeToLive: nil) }
        let (notes, gone): ([LogSegment.LeaseNote], Int) = await read(
            due(among: now), at: member, after: revision, until: deadline)
        if known.count == now.count, doubted.isEmpty { dueLists -= 1 }
        // A restore drops the leases that do not follow a census, so the census waits until all times are known.
        guard !hasCensus, known.count + gone >= now.count else { return ends + notes }
        hasCensus = true
        return ends + [.census(at: revision)]
            + known.sorted { $0.key < $1.key }.map { .init(id: $0, revision: revision, timeToLive: $1.seconds) }
    }

    /// Takes a list of leases, and returns those that have ended.
    private mutating func take(_ now: Set<Int64>) -> [Int64] {
        count = LeaseCount(now.count)
        let former: Set<Int64>? = exchange(&listed, with: now)
        let ended: Set<Int64> = (former ?? []).subtracting(now).union(known.keys.filter { !now.contains($0) })
        let new: Set<Int64> = now.subtracting(former ?? [])
        for id in ended { known[id] = nil }
        doubted.subtract(ended)
        urgent.formIntersection(now)
        fresh.subtract(ended)
        if former != nil { fresh.formUnion(new.filter { known[$0] == nil }) }
        // A lease that is newer than `present` can hide a repeated grant, but then its own entry is left in the next call.
        if possibleGrants ?? .max > Int128(new.count) { doubted.formUnion(known.keys) }
        possibleGrants = 0
        return ended.sorted()
    }

    /// The listed leases whose times are read now, the most important ones first.
    private func due(among now: Set<Int64>) -> [Int64] {
        func oldest(_ ids: Set<Int64>) -> [Int64] {
            let ages: [(id: Int64, readAt: Int)] = ids.map { ($0, known[$0]?.readAt ?? 0) }
            return ages.sorted { $0.readAt < $1.readAt }.prefix(Self.againLimit).map(\.id)
        }
        let older: [Int64] = now.filter { known[$0] == nil && !fresh.contains($0) && !urgent.contains($0) }.map(\.self)
        let unknown: [Int64] = Array(fresh.subtracting(urgent)) + older
        return [
            Array(urgent), oldest(doubted.intersection(used)), Array(unknown.prefix(Self.limit)),
            oldest(doubted.subtracting(used)),
        ].flatMap(\.self)
    }

    /// Reads times; returns the notes of the changed ones, and the number of unknown leases that no longer exist.
    private mutating func read(
        _ ids: [Int64], at member: EtcdClient, after revision: Int64, until deadline: ContinuousClock.Instant
    ) async -> (notes: [LogSegment.LeaseNote], gone: Int) {
        var notes: [LogSegment.LeaseNote] = []
        var gone: Int = 0
        for (id, status) in await Self.ask(member, for: ids, until: deadline).sorted(by: { $0.id < $1.id }) {
            urgent.remove(id)
            guard let status else { continue }
            guard status.exists else {
                if known[id] == nil { gone += 1 }
                continue
            }
            doubted.remove(id)
            fresh.remove(id)
            let seconds: Int64 = status.granted.components.seconds
            guard known.updateValue(Lease(seconds: seconds, readAt: grants), forKey: id)?.seconds != seconds else {
                continue
            }
            notes.append(.init(id: id, revision: max(revision, status.header.revision), timeToLive: seconds))
        }
        return (notes, gone)
    }

    /// The answers that arrive before the deadline or the first failure; a refused lease has no status.
    private static func ask(
        _ member: EtcdClient, for ids: [Int64], until deadline: ContinuousClock.Instant
    ) async -> [(id: Int64, status: LeaseStatus?)] {
        guard !ids.isEmpty else { return [] }
        let answers: Mutex<[(id: Int64, status: LeaseStatus?)]> = Mutex([])
        let ask: @Sendable (Int) async throws -> Void = { first in
            for index in stride(from: first, to: ids.count, by: width) {
                var status: LeaseStatus?
                do throws(EtcdError) {
                    // The member asks its leader, so this call also waits for a silent leader.
                    status = try await member.leaseTimeToLive(ids[index])
                } catch {
                    try Task.checkCancellation()
                    if error.mayRetryElsewhere { throw error }
                }
                answers.withLock { $0.append((ids[index], status)) }
            }
        }
        // The leases without an answer stay due.
        try? await TimelyAnswer.of(until: deadline) {
            try await withThrowingTaskGroup(of: Void.self) { group in
                for first in 0..<min(width, ids.count) { group.addTask { try await ask(first) } }
                for try await _ in group {}
            }
        }
        return answers.withLock { $0 }
    }

    private mutating func follow(to present: RaftPosition) {
        let former: RaftPosition? = exchange(&position, with: present)
        let entries: Int128? = former.flatMap(present.entriesWithoutRevision)
        possibleGrants = possibleGrants.flatMap { sum in entries.map { sum + max($0, 0) } }
        if entries != 0 {
            // A member does not read its index and its revision at one instant, so this position can hide a later grant.
            (grants, dueLists) = (grants + 1, 2)
        } else if !used.isEmpty || !known.isEmpty && present != former {
            // The end of a lease with keys makes a revision.
            dueLists = max(dueLists, 1)
        }
    }
}
