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

    /// The newest revision that every serving voter has reached; nil if there is none, or if one has stopped serving.
    func commonRevision(_ observation: ConsistencyObservation) async -> Int64? {
        let asked: [Int] = observation.voters.filter { observation.failure(of: $0) == nil }
        if observation.isHalted { return asked.compactMap { observation.status(of: $0)?.revision }.min() }
        let reached: [Int64] = await everyone(where: asked.contains, Self.linearizableRevision).compactMap(\.answer)
        return reached.count == asked.count ? reached.min() : nil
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

    /// The name of a voter whose linearizable reads are slow twice in a row; nil if there is none.
    func slowMember(_ observation: ConsistencyObservation) async -> String? {
        var slow: [Int] = observation.voters
        for _ in 0..<2 where !slow.isEmpty {
            let times: [Evidence<Duration>] = await everyone(where: slow.contains) { client, timeout in
                let start: ContinuousClock.Instant = .now
                _ = await Self.linearizableRevision(client, timeout)
                return .answered(ContinuousClock.now - start)
            }
            slow.removeAll { times[$0].answer ?? .zero <= target.slowLimit }
        }
        return slow.first.map { members[$0].name }
    }
}

extension ConsistencyObservation {
    /// A round with the reasons of the members that do not serve.
    func emptyRound(at revision: Int64, _ source: ComparisonSource) -> ComparisonRound {
        var round: ComparisonRound = ComparisonRound(revision: revision, members: members.count, source: source)
        for index in members.indices {
            if let failure = failure(of: index) { round.exclude(index, failure.message) }
        }
        return round
    }
}
