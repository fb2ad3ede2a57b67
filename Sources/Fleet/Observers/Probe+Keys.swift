import Etcd
import Model

/// The reads by which members are compared.
extension Probe {
    /// The same members with a new deadline.
    func extended(by time: Duration) -> Probe {
        Probe(target: target, members: members, clusterID: clusterID, deadline: .now + time)
    }

    static func linearizableRevision(_ client: EtcdClient, _ timeout: Duration) async -> Evidence<Int64> {
        await .asking { () async throws(EtcdError) in try await client.latestRevision(timeout: timeout) }
    }

    /// The linearizable revisions of those of some voters that answer.
    func revisions(of voters: [Int]) async -> [Int64] {
        await everyone(where: voters.contains, Self.linearizableRevision).compactMap(\.answer)
    }

    /// Counts all keys of a member, which stops its writes meanwhile.
    func keys(of index: Int, at revision: Int64, limit: Duration = patience) async -> Evidence<Int64> {
        await one(index, limit: limit) { client, timeout in
            await .asking { () async throws(EtcdError) in
                try await client.count(.all, revision: revision, isSerializable: true, timeout: timeout)
            }
        }
    }

    /// Counts the keys of learners, which take no writes of clients; those that lack the revision are missing.
    func keysByName(at revision: Int64) async -> [String: Int64] {
        var counts: [String: Int64] = [:]
        for (index, member) in members.enumerated() { counts[member.name] = await keys(of: index, at: revision).answer }
        return counts
    }
}
