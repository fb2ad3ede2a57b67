package import Model

/// Keeps a record that is older than its members from changing them, until a person confirms it.
///
/// Members that end are started again, and backups continue. Only differences that the members show are found: their list,
/// their version, their flags and limits, and their password or certificates. An Imported cluster shows no flags or limits.
package enum ConfirmationStage: ClusterStage {
    package static func step(_ cluster: EtcdCluster, _: Void, in pass: inout ClusterPass) -> Step<EtcdCluster, Never> {
        var step: Step<EtcdCluster, Never> = Step(cluster)
        let wasHeld: Bool = cluster.status.conditions[.progressing]?.reason == EtcdCluster.olderRecordReason
        let isImported: Bool = cluster.spec.provider != .local
        guard var reason = cluster.metadata.annotations[EtcdCluster.unconfirmedKey] else {
            // The person may have corrected the spec since the last pass.
            if wasHeld { takeOverSettings(&step.record, pass.observed.processes) }
            // Without maintenance, no later stage sets this condition.
            if wasHeld, isImported { step.record.status.conditions.removeAll { $0.type == .progressing } }
            return step
        }
        if reason == EtcdCluster.uncheckedValue {
            let shown: String? =
                isImported ? difference(ofImported: cluster, in: pass) : difference(of: cluster, pass.observed)
            guard let found = shown else {
                // Only a quorum confirms the member list. Without one, nothing but a repair is decided.
                guard cluster.status.readyMembers > 0 else { return step }
                // An Imported cluster may never show its whole list.
                if !isImported, pass.observed.health?.membershipProblem != nil {
                    pass.lastSkipped = HibernationStage.self
                } else if !pass.observed.processes.values.contains(where: \.isUnknown) {
                    // A member on a silent host is checked when the host answers, unless it is replaced before.
                    step.record.metadata.annotations[EtcdCluster.unconfirmedKey] = nil
                }
                return step
            }
            reason = found
            step.record.metadata.annotations[EtcdCluster.unconfirmedKey] = found
        }
        takeOverSettings(&step.record, pass.observed.processes)
        (step.record.status.action, step.record.status.disruption) = (nil, nil)
        let message: String =
            "the record is older than the cluster, so the controller changes nothing until you confirm it: \(reason)"
        if !wasHeld { step.error(EtcdCluster.olderRecordReason, message, at: pass.now) }
        step.record.status.conditions.set(
            Condition(.progressing, .false, reason: EtcdCluster.olderRecordReason, message: message), at: pass.now,
            generation: cluster.metadata.generation)
        pass.lastSkipped = isImported ? ChangeStage.self : HibernationStage.self
        return step
    }

    /// How the members differ from what the record has stored about them; nil if nothing shows a difference.
    static func difference(of cluster: EtcdCluster, _ observed: ClusterStatusBuilder) -> String? {
        let planned: [MemberStatus] = cluster.plannedMembers
        let changed: [MemberStatus] = planned.filter { runsOtherwise($0, observed.processes) }
        if !changed.isEmpty { return "\(names(changed.map(\.name))) had other settings, or another etcd version" }
        guard let health = observed.health else { return nil }
        if let refusal = refusal(by: health.members) { return refusal }
        guard cluster.status.readyMembers > 0 else { return nil }
        let unknown: [MemberHealth] = health.members.filter { seen in !planned.contains { $0.name == seen.name } }
        if !unknown.isEmpty { return "the cluster also had \(names(unknown.map(\.name)))" }
        let gone: [MemberStatus] = planned.filter { member in
            health.removedMembers.contains(member.name) && !member.isJoining
                && cluster.status.action?.member != member.name
        }
        return gone.isEmpty ? nil : "the cluster no longer had \(names(gone.map(\.name)))"
    }

    /// The same for an Imported cluster, whose spec says nothing about its members.
    private static func difference(ofImported cluster: EtcdCluster, in pass: ClusterPass) -> String? {
        let former: [MemberStatus] = pass.formerMembers.filter { !$0.id.isEmpty }
        guard let health = pass.observed.health, !former.isEmpty else { return nil }
        if let id = health.clusterID?.text, id != cluster.status.clusterID { return "the cluster had the ID \(id)" }
        if let refusal = refusal(by: health.members) { return refusal }
        for seen in health.members {
            guard let id = seen.id?.text else { continue }
            guard let known = former.first(where: { $0.id == id }) else {
                return "the cluster also had \(seen.name.inert)"
            }
            if let version = seen.status.answer?.answer.version, !known.version.isEmpty, version != known.version {
                return "\(seen.name.inert) had another etcd version"
            }
        }
        guard cluster.status.readyMembers > 0, health.membershipProblem == nil else { return nil }
        let gone: [MemberStatus] = former.filter { known in !health.members.contains { $0.id?.text == known.id } }
        return gone.isEmpty ? nil : "the cluster no longer had \(names(gone.map(\.name)))"
    }

    private static func refusal(by members: [MemberHealth]) -> String? {
        let refusing: [MemberHealth] = members.filter {
            ($0.status.failure ?? $0.linearizableRead.failure)?.failureClass == .refused && !$0.isServing
        }
        return refusing.isEmpty ? nil : "\(names(refusing.map(\.name))) rejected the password or the certificates"
    }

    /// Whether a member has other settings than the stored ones, although no restart was planned for it.
    private static func runsOtherwise(_ member: MemberStatus, _ processes: [String: ProcessView]) -> Bool {
        guard member.formerSettings == nil, let process = processes[member.name] else { return false }
        // The member shows its version itself, also while its host is silent.
        let hasOtherVersion: Bool =
            process.isUnknown && member.phase == .running
            && EtcdVersion(member.version) != member.settings.flatMap { EtcdVersion($0.version) }
        return process.isOutdated || process.hasNewerData || hasOtherVersion
    }

    /// Stores the version that members run, so that no restart gives them an older one, and the options of the spec.
    ///
    /// If the person sets the spec to what runs, no member is restarted after the confirmation.
    private static func takeOverSettings(_ cluster: inout EtcdCluster, _ processes: [String: ProcessView]) {
        let wanted: MemberSettings = MemberSettings(of: cluster.spec)
        for (index, member) in cluster.status.members.enumerated()
        where runsOtherwise(member, processes) && member.phase == .running {
            if EtcdVersion(member.version) != nil { cluster.status.members[index].settings?.version = member.version }
            cluster.status.members[index].settings?.takeOptions(of: wanted)
        }
    }

    private static func names(_ names: [String]) -> String { names.joined(separator: ", ").inert }
}
