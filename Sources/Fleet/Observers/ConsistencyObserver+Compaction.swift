import Etcd
import Model

/// Compares the hashes that members have computed while they compacted their history.
///
/// From etcd 3.5.5 on, each compaction hashes the data on its way, and the member keeps the hash. Asking for it costs
/// nothing, whereas any other hash stops the member's writes. As kube-apiserver compacts every 5 minutes, the members
/// of its clusters rarely have to compute another one.
extension ConsistencyObserver {
    /// The first release that keeps the hashes.
    private static let firstRelease = EtcdVersion(3, 5, 5)

    /// Compares the members at the revision of their last compaction.
    ///
    /// This can only show that members agree. If the hashes differ, the present data must be compared.
    ///
    /// - Parameters:
    ///   - observation: The observation so far, with the last comparison.
    ///   - interval: How old the hashes may be.
    ///   - probe: How to reach the members.
    /// - Returns: The effort that is needed besides; nil if none is.
    func compareCompacted(
        _ observation: inout ConsistencyObservation, within interval: Duration, _ probe: Probe
    ) async -> ComparisonEffort? {
        guard observation.members.allSatisfy(Self.keepsHashes), let newest = observation.brackets.last?.after.answer,
            let compactions = await compactions(probe)
        else { return .limited }
        observation.takenAt = .now
        switch CompactionChoice(compactions, observation, interval: interval) {
        case .hash: return .limited
        case .wait: return nil
        case .compare(let revision, let time):
            guard let round = await keptHashes(at: revision, observation, probe) else { return .full }
            observation.rounds = [round]
            observation.comparedAt = time
            observation.pendingRevision = newest
            return nil
        }
    }

    /// The last compaction of each member; nil if one of them shows none.
    private func compactions(_ probe: Probe) async -> [MemberCompaction]? {
        var compactions: [MemberCompaction] = []
        for index in probe.members.indices {
            let page = await probe.one(index) { [finder] _, timeout in
                await finder.metrics(of: probe.members[index], probe.target, timeout: timeout)
            }
            guard let compaction = page.answer.flatMap({ MemberCompaction(metrics: $0) }) else { return nil }
            compactions.append(compaction)
        }
        return compactions
    }

    /// The hashes that the members kept of a compaction; nil unless all have the same one.
    private func keptHashes(
        at revision: Int64, _ observation: ConsistencyObservation, _ probe: Probe
    ) async -> ComparisonRound? {
        var common: HashAnswer?
        for index in Self.leaderLast(observation) {
            let hash: Evidence<HashKV> = await probe.one(index) { client, timeout in
                await .asking { () async throws(EtcdError) in
                    try await client.hashKV(revision: revision, timeout: timeout)
                }
            }
            // A kept hash has the compact revision of the compaction before; a new one has that of this compaction.
            guard let answer = hash.answer, answer.compactRevision < revision else { return nil }
            let kept = HashAnswer(hash: answer.hash, compactRevision: answer.compactRevision)
            guard kept == common ?? kept else { return nil }
            common = kept
        }
        return common.map { common in
            ComparisonRound(
                revision: revision, keys: observation.members.map { _ in .notAsked },
                hashes: observation.members.map { _ in .answered(common) })
        }
    }

    private static func keepsHashes(_ member: ConsistencyMember) -> Bool {
        guard !member.isLearner, let version = member.samples.last?.answer.flatMap({ EtcdVersion($0.version) }) else {
            return false
        }
        return version >= firstRelease
    }
}
