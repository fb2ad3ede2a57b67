import Model

/// The conditions about limits and storage: true only for what the hosts have confirmed.
///
/// A member that does not run says nothing, so that a restart does not change the conditions.
struct ResourceVerdicts {
    /// The reason while the members get their settings one after the other.
    static let pending: String = "RestartPending"

    let spec: EtcdClusterSpec
    /// The members, with what their hosts have confirmed about their limits.
    let members: [MemberStatus]
    let processes: [String: ProcessView]
    /// Why the hosts have no room for the limits of the spec; nil if they have.
    let shortage: String?
    /// The names of the hosts that are Pods.
    let pods: [String]

    /// The condition ResourcesEnforced; nil without limits.
    var limits: Condition? {
        guard let wanted = spec.resources, !wanted.isEmpty else { return nil }
        let type = ConditionType.resourcesEnforced
        if let shortage { return Condition(type, .false, reason: "NoRoom", message: shortage) }
        for member in members {
            guard let status = member.resources, !status.enforced, status.reason != Self.pending else { continue }
            return Condition(
                type, .false, reason: status.reason,
                message: "machine \(member.hostName) does not enforce the limits of \(member.name): \(status.message)")
        }
        let waiting = running.filter { member in
            guard let found = member.resources else { return true }
            let limits = ClusterResources(cpu: found.cpu, memory: found.memory)
            return pods.contains(member.hostName) ? !wanted.isMet(byPodWith: limits) : limits != wanted
        }
        let amounts = [wanted.cpu.map { "\($0) CPU" }, wanted.memory.map { "\($0) of memory" }].compactMap(\.self)
        return open(type, waiting)
            ?? Condition(
                type, .true, reason: "Enforced",
                message: "the kernel limits each member to \(amounts.joined(separator: " and "))")
    }

    /// The condition StorageApplied; nil if all data is in the members' homes.
    var storage: Condition? {
        guard spec.storage.walPath != nil || spec.storage.isInMemory else { return nil }
        let (type, wanted) = (ConditionType.storageApplied, MemberSettings(of: spec))
        let waiting = running.filter {
            processes[$0.name]?.hasStorage != true || $0.settings?.hasStorage(of: wanted) != true
        }
        let place = spec.storage.walPath.map { "write-ahead logs in \($0)" } ?? "data in memory"
        return open(type, waiting)
            ?? Condition(type, .true, reason: "Applied", message: "the members keep their \(place)")
    }

    private var running: [MemberStatus] { members.filter { processes[$0.name]?.pid != nil } }

    /// The condition while members wait for their restart, or while nothing is known about some; nil otherwise.
    private func open(_ type: ConditionType, _ waiting: [MemberStatus]) -> Condition? {
        guard waiting.isEmpty else {
            let names = waiting.map(\.name).joined(separator: ", ")
            return Condition(type, .false, reason: Self.pending, message: "still with their former settings: \(names)")
        }
        if let silent = members.first(where: { processes[$0.name]?.isUnknown ?? true }) {
            return Condition(
                type, .unknown, reason: "HostSilent", message: "machine \(silent.hostName) does not answer")
        }
        return running.isEmpty ? Condition(type, .unknown, reason: "NotRunning", message: "no member runs") : nil
    }
}
