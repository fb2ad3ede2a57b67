import Members
import Model
import Observers
import Plans

/// Asks all hosts for the members of a Local cluster, for `MemberSearch`, and performs its effect.
struct MemberSearcher: Sendable {
    let local: LocalProvider
    let finder: MemberFinder
    let observations: ObservationBoard

    /// What the hosts have; nil if the record lacks no member, or if that is unknown.
    func facts(of cluster: EtcdCluster, for question: MemberSearch.Question) async -> MemberSearch.Facts? {
        var plain = cluster
        plain.spec.restore = nil
        // After an error the next pass searches again, and a recovery reports it.
        guard let found = try? await local.hosts.foundMembers(of: cluster),
            !UnrecordedMembers(of: cluster, among: found).missing(listed: question.listed).isEmpty,
            let adoption = try? await local.planner.adoption(cluster.status.incarnation, for: plain)
        else { return nil }
        return MemberSearch.Facts(question, found: found, adopted: adoption.members)
    }

    func perform(_ effect: MemberSearch.Effect, for cluster: EtcdCluster) {
        finder.refresh(cluster.displayName)
        observations.invalidate(cluster.displayName)
    }
}

extension ConfirmationStage: WorkedStage {}

extension SearchStage: WorkedStage {
    static func facts(of _: EtcdCluster, in _: ClusterPass, from _: ClusterParts) -> Facts { .notSearched }

    static func perform(_ effect: Effect, for cluster: EtcdCluster, noting facts: inout Facts, with parts: ClusterParts)
        async
    {
        let searcher: MemberSearcher = parts.recovery.searcher
        switch effect {
        case .search(let question): facts = .searched(await searcher.facts(of: cluster, for: question))
        case .conclude(let effect): searcher.perform(effect, for: cluster)
        }
    }
}
