import Etcd
import Model

/// Detects granted and ended leases by repeated requests, because a watch reports only keys.
///
/// A lease without a key that was granted and ended between two lists is missing. One whose ID was granted again has
/// its old time to live until the next list. A lease with a key is always restored; if its time was never read, with
/// one hour. So are all new leases while the `HoldRule` allows no list of that many.
struct LeaseNotes {
    /// How many new leases are requested in one call.
    ///
    /// The others wait for the next call.
    private static let limit = 500
    /// How many known leases are requested again in each call, in turn: an ID can be granted again between two calls.
    private static let againLimit = 50

    private let care: MemberCare
    private var count: LeaseCount = LeaseCount()
    private var known: [Int64: Int64] = [:]
    private var askedLast = Int64.min
    private var isFirst = true

    init(care: MemberCare) { self.care = care }

    /// The changes since the last call, each with the revision of the answer that showed it.
    ///
    /// The list is empty if no member answers. The next call then finds the missed changes.
    mutating func changes(of members: EtcdEndpoints) async -> [LogSegment.LeaseNote] {
        guard await care.allows(count.nextList()) else { return [] }
        let asked = try? await members.perform { (client) throws(EtcdError) in
            try await client.leaseList(timeout: .seconds(5))
        }
        guard let asked else { return [] }
        let (now, revision) = (Set(asked.ids), asked.header.revision)
        count = LeaseCount(now.count)
        var notes = known.keys.filter { !now.contains($0) }.sorted().map { id in
            LogSegment.LeaseNote(id: id, revision: revision, timeToLive: nil)
        }
        if isFirst { notes.append(.census(at: revision)) }
        isFirst = false
        known = known.filter { now.contains($0.key) }
        for id in now.filter({ known[$0] == nil }).sorted().prefix(Self.limit) + turn() {
            let status = try? await members.perform { (client) throws(EtcdError) in
                try await client.leaseTimeToLive(id, timeout: .seconds(5))
            }
            guard let status, status.exists else { continue }
            let seconds = status.granted.components.seconds
            guard known.updateValue(seconds, forKey: id) != seconds else { continue }
            notes.append(
                LogSegment.LeaseNote(id: id, revision: max(revision, status.header.revision), timeToLive: seconds))
        }
        return notes
    }

    /// The known leases that are requested again in this call.
    private mutating func turn() -> [Int64] {
        let ids = known.keys.sorted()
        let behind = ids.drop { $0 <= askedLast }.prefix(Self.againLimit)
        let turn = Array(behind) + ids.prefix { $0 <= askedLast }.prefix(Self.againLimit - behind.count)
        askedLast = turn.last ?? askedLast
        return turn
    }
}
