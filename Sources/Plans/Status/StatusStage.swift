package import Model

/// Writes phase, members and conditions.
package enum StatusStage: ClusterStage {
    package static func step(_ cluster: EtcdCluster, _: Void, in pass: inout ClusterPass) -> Step<EtcdCluster, Never> {
        var step: Step<EtcdCluster, Never> = Step(cluster)
        pass.observed.update(&step.record)
        let processes: [String: ProcessView] = pass.observed.processes
        step.record.replaceRejectedFlags(processes)
        step.record.noteLossOfCopy(where: { processes[$0]?.trouble?.isLossOfData ?? false }, at: pass.now)
        return step
    }
}

extension EtcdCluster {
    /// Replaces flags that etcd rejects with those of the spec, in members that have no former settings to return to.
    ///
    /// Members get such flags while their cluster forms. A rollout cannot correct them, because it needs all members.
    mutating func replaceRejectedFlags(_ processes: [String: ProcessView]) {
        // A member that has just got its former settings back must not get the rejected ones again.
        let isStopped = status.rollout.map { $0.generation == metadata.generation && !$0.stopReason.isEmpty } ?? false
        guard !processes.isEmpty, !spec.paused, !isStopped else { return }
        let members = status.members.filter { $0.formerSettings == nil }
        let rejected = members.filter { processes[$0.name]?.trouble == .settingsRefused }.map(\.settings?.args)
        let (wanted, tuning) = (spec.args, MemberSettings(of: spec).tuning)
        for member in members where rejected.contains(member.settings?.args) {
            // A member that runs with the flags keeps them until the rollout.
            guard let process = processes[member.name], process.trouble == .settingsRefused || process.isOutdated
            else { continue }
            update(member: member.name) { member in
                member.settings?.args = wanted
                member.settings?.tuning = tuning
            }
        }
    }
}
