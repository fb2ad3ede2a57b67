import Model

/// Decides whether a cluster whose members all serve is Ready: its spec is carried out, and its data is not in doubt.
///
/// It judges the record at the end of a pass, when all stages have written their conditions. Work that only needs
/// serving members reads the phase or Available instead.
struct ClusterReadiness {
    let cluster: EtcdCluster

    /// Takes back a Ready that the members alone have earned in this pass, and keeps the time of the stored condition.
    static func conclude(_ cluster: inout EtcdCluster, stored: Condition?, at now: Timestamp) {
        let generation: Int64? = cluster.metadata.generation
        guard let ready = cluster.status.conditions[.ready], ready.status == .true,
            ready.observedGeneration == generation, let unmet = ClusterReadiness(cluster: cluster).unmet
        else { return }
        cluster.status.conditions = cluster.status.conditions.map { $0.type == .ready ? stored ?? $0 : $0 }
        cluster.status.conditions.set(unmet, at: now, generation: generation)
    }

    /// The condition Ready with what the cluster waits for, the worst first; nil if it waits for nothing.
    var unmet: Condition? { doubt ?? cluster.lackOfUsers ?? pendingUsers ?? pendingMembers ?? pendingHibernation }

    private var doubt: Condition? {
        guard let consistent = cluster.status.conditions[.consistent], consistent.status == .false else { return nil }
        return waiting("MembersDiffer", consistent.message)
    }

    private var pendingUsers: Condition? {
        guard let users = cluster.status.conditions[.usersReady] else { return nil }
        if users.status == .false { return waiting("UsersPending", users.message) }
        let isJudged: Bool = cluster.spec.paused || users.observedGeneration == cluster.metadata.generation
        return isJudged ? nil : waiting("UsersPending", "spec.auth is not applied yet")
    }

    /// `observedGeneration` alone is not enough: it also rises during a pause, and before the cluster has formed.
    private var pendingMembers: Condition? {
        guard cluster.spec.provider == .local else { return nil }
        if cluster.spec.paused {
            guard shortfall != nil || hasOtherMembers else { return nil }
            return waiting("Paused", "the members do not get the spec while spec.paused is true")
        }
        let progress: Condition? = cluster.status.conditions[.progressing].flatMap {
            $0.observedGeneration == cluster.metadata.generation ? $0 : nil
        }
        let change: Condition? = progress?.reason == "UpToDate" ? nil : progress
        let isCarriedOut: Bool = cluster.status.observedGeneration == cluster.metadata.generation
        let lack: String? = progress != nil && change == nil ? nil : shortfall
        guard !isCarriedOut || lack != nil else { return nil }
        return waiting(change?.reason ?? "Progressing", change?.message ?? lack ?? "the spec is not applied yet")
    }

    private var pendingHibernation: Condition? {
        guard cluster.spec.hibernated else { return nil }
        return waiting(
            cluster.spec.paused ? "Paused" : "Hibernating", "the members still run although spec.hibernated is true")
    }

    /// What the spec asks for and the members lack; planned work on the same spec lacks nothing.
    private var shortfall: String? {
        let (size, voters): (Int, Int) = (cluster.spec.size ?? 3, cluster.status.readyMembers)
        if voters < size { return "the cluster has \(voters) of \(size) voting members" }
        let version: String = MemberSettings(of: cluster.spec).version
        if let other = cluster.plannedMembers.first(where: { $0.settings?.version ?? version != version }) {
            return "\(other.name) does not run etcd \(version) yet"
        }
        let (wanted, learners): (Int, Int) = (
            cluster.spec.learners?.count ?? 0, cluster.status.learners.count { !$0.isJoining }
        )
        return learners < wanted ? "the cluster has \(learners) of \(wanted) learners" : nil
    }

    /// Whether there are more members than the spec asks for, or members with other settings.
    private var hasOtherMembers: Bool {
        let wanted: MemberSettings = MemberSettings(of: cluster.spec)
        let members: [MemberStatus] = cluster.plannedMembers
        return members.count > cluster.spec.size ?? 3
            || members.contains { member in
                var settings: MemberSettings? = member.settings
                settings?.takeOptions(of: wanted)
                return settings != member.settings || member.usesTLS != (cluster.spec.tls != nil)
            }
    }

    private func waiting(_ reason: String, _ message: String) -> Condition {
        Condition(.ready, .false, reason: reason, message: message)
    }
}
