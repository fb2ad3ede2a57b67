package import Model

/// Gives members without stored settings those with which they run, and notes a consent to a downgrade as used.
package enum SettingsStage: ClusterStage {
    package static func step(_ cluster: EtcdCluster, _: Void, in _: inout ClusterPass) -> Step<EtcdCluster, Never> {
        var step: Step<EtcdCluster, Never> = Step(cluster)
        step.record.adoptSettings()
        step.record.noteDowngradeConsent()
        return step
    }
}

extension EtcdCluster {
    /// Gives members of earlier versions of Lodestone the settings with which they run.
    mutating func adoptSettings() {
        for index in status.members.indices {
            let member = status.members[index]
            // Until the cluster has formed, its members follow the spec at once; also adopted ones whose version is
            // unknown because none of them ran. The destination of a migration is not inspected, but it has formed.
            let isUnproven =
                status.clusterID.isEmpty
                || status.revision == nil && member.version.isEmpty
                    && spec.restore?.migrationRef == nil
            if isUnproven, let version = spec.version {
                status.members[index].settings?.version = version
                let wanted = MemberSettings(of: spec)
                status.members[index].settings?.takeOptions(of: wanted)
            }
            // These members serve no client and restart together, so a corrected flag reaches all of them at once.
            if spec.restore?.migrationRef != nil, status.restore?.hasFailedStart == true {
                let args: [String: String] = MemberSettings(of: spec).args
                status.members[index].settings?.args = args
            }
            guard !member.peerURL.isEmpty, member.settings == nil else { continue }
            var settings = MemberSettings(of: spec)
            if EtcdVersion(member.version) != nil { settings.version = member.version }
            status.members[index].settings = settings
            if member.host.isEmpty { status.members[index].host = HostName.own }
        }
        // An adopted learner.
        for (index, learner) in status.learners.enumerated() where learner.settings == nil {
            var settings = MemberSettings(of: spec).forLearner(usingTLS: learner.isMoved(toTLS: true))
            if EtcdVersion(learner.version) != nil { settings.version = learner.version }
            status.learners[index].settings = settings
        }
    }
}
