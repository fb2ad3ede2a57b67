import Inspectors
import Model

/// How a learner gets the settings of the voting members, after all of them serve with these.
///
/// It needs no way back, and nothing waits for one that is down: it starts with the stored settings when its host returns.
struct LearnerSettingsPlan {
    typealias Decision = ClusterPlan.Decision

    let situation: ClusterSituation

    private var voters: [MemberStatus] { situation.planned.filter { !$0.isJoining } }

    /// Stores other settings for a learner, or restarts it with them; nil if it runs as it should.
    func next(for learner: MemberStatus) -> Decision? {
        if let wanted = wanted(for: learner), wanted != learner.settings {
            return .learner(.configure(learner.name, wanted))
        }
        guard learner.mayRun, situation.learnerProcesses[learner.name]?.isOutdated ?? false else { return nil }
        return .act(
            ClusterAction(
                .restart, learner.name, id: learner.id, for: .settings, because: "\(learner.name) gets new settings"))
    }

    private func wanted(for learner: MemberStatus) -> MemberSettings? {
        guard var own = learner.settings, let model = voters.oldestSettings,
            voters.allSatisfy({ $0.formerSettings == nil })
        else { return nil }
        var next = model.forLearner(usingTLS: learner.usesTLS)
        // Authorities also change while an upgrade is stopped.
        if !next.trust.isEmpty, voters.allSatisfy({ $0.settings?.trust == model.trust }) { own.trust = next.trust }
        next.trust = own.trust
        guard learner.mayRun else { return next }
        guard model.forcesRaftSnapshot != true, voters.allSatisfy({ $0.settings == model }) else { return own }
        // Its file does not shrink with theirs.
        own.quota = [own.quota, next.quota].compactMap(\.self).max()
        next.quota = own.quota
        guard next.version != own.version else { return next }
        // Flags belong to a version.
        guard !lacks(next.version, on: learner) else { return own }
        guard let present = EtcdVersion(own.version), let later = EtcdVersion(next.version),
            present.needsRaftSnapshot(before: later)
        else { return next }
        let process = situation.learnerProcesses[learner.name]
        let hasWritten =
            own.forcesRaftSnapshot == true && process?.pid != nil && process?.isOutdated == false
            && situation.probes(of: learner)?.isServing ?? false
        own.forcesRaftSnapshot = true
        return hasWritten ? next : own
    }

    /// Whether the host of a learner may lack the version that it is to start with.
    func lacksVersion(_ learner: MemberStatus) -> Bool { lacks(learner.settings?.version ?? "", on: learner) }

    private func lacks(_ version: String, on learner: MemberStatus) -> Bool {
        // The only host has the version, because the voting members run there.
        guard let placement = situation.placement, placement.hosts.count > 1 else { return false }
        guard let host = placement.host(of: learner), host.silentSince == nil else { return true }
        return !host.versions.contains { EtcdVersion($0) == EtcdVersion(version) }
    }

    /// Whether a learner keeps etcd from using the voting members' minor version, and the spec asks for the next one.
    ///
    /// The version of a cluster is the lowest of all members, and changes only while all of them answer.
    func holdsClusterVersion(_ learner: MemberStatus) -> Bool {
        guard situation.probes(of: learner) != nil, let common = commonLine,
            let wanted = EtcdVersion(situation.spec.version ?? ""), wanted.line != common.line
        else { return false }
        return EtcdVersion(learner.version.isEmpty ? learner.settings?.version ?? "" : learner.version)?.line
            != common.line
    }

    /// Whether a learner has started with the voting members' minor version, and may still be reading its data.
    func isStartingWithVersion(_ learner: MemberStatus) -> Bool {
        guard let start = situation.learnerProcesses[learner.name]?.startTime else { return false }
        return EtcdVersion(learner.settings?.version ?? "")?.line == commonLine?.line
            && situation.now - start < MemberLimits.start
    }

    /// A version of the voting members, if all of them have the same minor one.
    private var commonLine: EtcdVersion? {
        let versions = voters.compactMap { $0.settings.flatMap { EtcdVersion($0.version) } }
        return versions.allSatisfy { $0.line == versions.first?.line } ? versions.first : nil
    }
}
