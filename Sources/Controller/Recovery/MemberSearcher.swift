import ControllerRuntime
import Members
import Model
import Observers
import Plans

/// Asks all hosts for the members of a Local cluster, for `MemberSearch`, and performs its effect.
struct MemberSearcher: EffectExecutor {
    let local: LocalProvider
    let finder: MemberFinder
    let observations: ObservationBoard
    let events: EventRecorder

    /// Searches if the observation suggests that the record is older than the cluster; nil if its members stay.
    func advance(_ cluster: inout EtcdCluster, _ builder: ClusterStatusBuilder) async throws -> Outcome? {
        guard let question = MemberSearch.question(about: cluster, builder) else { return nil }
        let facts = await facts(of: cluster, for: question)
        return try await take(MemberSearch.step(cluster, facts), &cluster, events: events)
    }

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
