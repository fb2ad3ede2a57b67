import Etcd
import Model

/// Detects granted and ended leases from their list, because a watch reports only keys.
///
/// Grants and ends are entries of raft, so the list is read only after entries that can be such. The time to live of a
/// lease is read when it is new. Its ID can be granted again between two lists, so the known times are read again if
/// there were more such entries than new leases.
///
/// A lease without a key that was granted and ended between two lists is missing. A lease with a key is always restored;
/// if its time was never read, with one hour. So are all new leases while the `HoldRule` allows no list of that many.
///
/// One round reads the times of up to 550 leases.
struct LeaseNotes {
    private struct Lease {
        let seconds: Int64
        /// The value of `grants` when the time was read.
        let readAt: Int
    }

    /// How many new leases are requested in one call; the others wait for the next call.
    private static let limit: Int = 500
    /// The same for known leases.
    private static let againLimit: Int = 50

    private let care: MemberCare
    private var count: LeaseCount = LeaseCount()
    private var known: [Int64: Lease] = [:]
    /// The known leases whose times must be read again.
    private var doubted: Set<Int64> = []
    private var position: RaftPosition?
    /// How many calls have found entries that can be grants.
    private var grants: Int = 0
    /// The leases of the last list.
    private var listed: Set<Int64> = []
    /// How many entries since that list can be grants; nil if that is unknown.
    private var possibleGrants: Int128?
    /// How many lists must still be read, with the times of all their leases.
    private var dueLists: Int = 0
    private var isFirst: Bool = true

    init(care: MemberCare) { self.care = care }

    /// The changes since the last call, each with the revision of the answer that showed it.
    ///
    /// `present` is what the member has just reported, and `wasUsed` says that a key has got a lease since the last call.
    /// The list has only what the member has answered until the deadline. The next call finds the missed changes.
    mutating func changes(
        at member: EtcdClient, _ present: RaftPosition, wasUsed: Bool, until deadline: ContinuousClock.Instant
    ) async -> [LogSegment.LeaseNote] {
        follow(to: present, wasUsed: wasUsed)
        guard dueLists > 0, await care.allows(count.nextList()),
            let list = try? await TimelyAnswer.of(until: deadline, { try await member.leaseList() })
        else { return [] }
        let (now, revision): (Set<Int64>, Int64) = (Set(list.ids), list.header.revision)
        count = LeaseCount(now.count)
        let ended: [Int64] = known.keys.filter { !now.contains($0) }.sorted()
        var notes: [LogSegment.LeaseNote] = ended.map { .init(id: $0, revision: revision, timeToLive: nil) }
        if exchange(&isFirst, with: false) { notes.append(.census(at: revision)) }
        for id in ended { known[id] = nil }
        doubted.subtract(ended)
        // A lease that is newer than `present` can hide a repeated grant, but then its own entry is left in the next call.
        if possibleGrants ?? .max > Int128(now.subtracting(listed).count) { doubted.formUnion(known.keys) }
        (listed, possibleGrants) = (now, 0)
        let again: [Int64] = doubted.sorted { known[$0]?.readAt ?? 0 < known[$1]?.readAt ?? 0 }
        for id in now.filter({ known[$0] == nil }).sorted().prefix(Self.limit) + again.prefix(Self.againLimit) {
            let status: LeaseStatus
            do {
                // The member asks its leader, so this call also waits for a silent leader.
                guard let answer = try await TimelyAnswer.of(until: deadline, { try await member.leaseTimeToLive(id) })
                else { break }
                status = answer
            } catch let error as EtcdError where !error.mayRetryElsewhere {
                continue
            } catch {
                break
            }
            guard status.exists else { continue }
            doubted.remove(id)
            let seconds: Int64 = status.granted.components.seconds
            guard known.updateValue(Lease(seconds: seconds, readAt: grants), forKey: id)?.seconds != seconds else {
                continue
            }
            notes.append(.init(id: id, revision: max(revision, status.header.revision), timeToLive: seconds))
        }
        if known.count == now.count, doubted.isEmpty { dueLists -= 1 }
        return notes
    }

    private mutating func follow(to present: RaftPosition, wasUsed: Bool) {
        let former: RaftPosition? = exchange(&position, with: present)
        let entries: Int128? = former.flatMap(present.entriesWithoutRevision)
        possibleGrants = possibleGrants.flatMap { sum in entries.map { sum + max($0, 0) } }
        if entries != 0 {
            // A member does not read its index and its revision at one instant, so this position can hide a later grant.
            (grants, dueLists) = (grants + 1, 2)
        } else if wasUsed || !known.isEmpty && present != former {
            // The end of a lease with keys makes a revision.
            dueLists = max(dueLists, 1)
        }
    }
}
