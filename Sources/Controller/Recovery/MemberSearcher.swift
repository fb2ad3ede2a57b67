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

extension SearchStage: WorkedStage {
    static func facts(of cluster: EtcdCluster, in pass: ClusterPass, from parts: ClusterParts) async -> Facts {
        guard let question = MemberSearch.question(about: cluster, pass.observed) else { return nil }
        return await parts.recovery.searcher.facts(of: cluster, for: question)
    }

    static func perform(
        _ effect: MemberSearch.Effect, for cluster: EtcdCluster, noting _: inout Facts, with parts: ClusterParts
    ) {
        parts.recovery.searcher.perform(effect, for: cluster)
    }
}
