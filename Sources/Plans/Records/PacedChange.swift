package import Model

/// The version and the options that the spec of a cluster asks for and a member lacks; a standing rollout paces them.
///
/// Certificates and the values of the autopilot are no such change, because no manifest decides them.
package struct PacedChange {
    /// A digest of the settings in the spec.
    let wanted: String
    /// A digest of the settings of the member with the oldest version.
    let former: String

    /// Compares the members with the spec; nil if none lacks anything.
    package init?(of cluster: EtcdCluster) {
        let target: MemberSettings = MemberSettings(of: cluster.appliedSpec)
        let advised: AutopilotSettings? = cluster.spec.autopilot == nil ? nil : cluster.status.autopilot?.settings
        let lacks: Bool = cluster.plannedMembers.compactMap(\.settings).contains { settings in
            var own: MemberSettings = settings
            if let quota = advised?.quota, quota == target.quota { own.quota = quota }
            if let memory = advised?.memory, memory == target.resources?.memory { own.resources?.memory = memory }
            if let cpu = advised?.cpu, cpu == target.resources?.cpu { own.resources?.cpu = cpu }
            return own.version != target.version || !own.hasOptions(of: target)
        }
        guard lacks else { return nil }
        wanted = Self.digest(of: target)
        former = cluster.plannedMembers.oldestSettings.map(Self.digest) ?? ""
    }

    /// The digest of the settings in a cluster's spec, whether the members have them or not.
    static func wanted(by cluster: EtcdCluster) -> String { digest(of: MemberSettings(of: cluster.appliedSpec)) }

    static func digest(_ text: String) -> String { String(StableHash(text.utf8).value >> 16, radix: 16) }

    private static func digest(of settings: MemberSettings) -> String {
        var paced: MemberSettings = MemberSettings()
        paced.version = settings.version
        paced.takeOptions(of: settings)
        return digest(paced.encoded.json)
    }

    /// What the members of a cluster wait for; nil if they may get the settings of the spec.
    ///
    /// A selected cluster waits unless the stored status of its rollout gives a turn to exactly these settings. So it
    /// also waits while the rollout has not seen the change.
    static func hold(of cluster: EtcdCluster, among rollouts: [EtcdRollout]) -> String? {
        guard let rollout = rollouts.pacer(of: cluster), let change = PacedChange(of: cluster) else { return nil }
        let key: String = cluster.displayName
        func isOwn(_ entry: WaveCluster) -> Bool {
            entry.name == key && entry.wantedSettings == change.wanted && cluster.metadata.uid.hasPrefix(entry.uid)
        }
        let wave: WaveStatus? = rollout.status.waves.first { $0.clusters.contains(where: isOwn) }
        let entry: WaveCluster? = wave?.clusters.first(where: isOwn)
        guard entry?.hasTurn != true else { return nil }
        let version: String = cluster.spec.version ?? ""
        let hasVersion: Bool = cluster.plannedMembers.allSatisfy { $0.settings?.version == version }
        let subject: String = hasVersion ? "the change of settings" : "the change to etcd \(version)"
        // A user of one namespace must not learn the names of records in another one.
        guard rollout.metadata.namespace == cluster.metadata.namespace else {
            return "\(subject) waits for its turn in an EtcdRollout of another namespace"
        }
        let name: String = rollout.metadata.name
        let place: String = entry?.state == .pending ? "wave \(wave?.name ?? "") of " : ""
        let cause: String =
            if entry?.state == .skipped {
                "leaves the cluster out"
            } else if rollout.spec.paused {
                "is paused"
            } else if rollout.status.phase == .stopped {
                "has stopped"
            } else if rollout.status.reason == "ApprovalNeeded" {
                "needs an approval"
            } else {
                ""
            }
        return "\(subject) waits for \(place)EtcdRollout \(name)\(cause.isEmpty ? "" : ", which \(cause)"); see "
            + "\(rollout.metadata.command("rollout status \(name)"))"
    }
}

extension EtcdClusterStatus {
    /// Whether no member is being changed, and the rest of the spec waits for a wave, which can take days.
    ///
    /// Progressing is true meanwhile, and `rollout` stays open after work that could not wait, such as a higher quota.
    var isAwaitingWave: Bool { conditions[.progressing]?.reason == EtcdRollout.waitReason }

    /// The change of the members' settings that has not ended, unless it rests until a wave.
    var activeRollout: ClusterRolloutStatus? { rollout?.completionTime == nil && !isAwaitingWave ? rollout : nil }
}

extension WaveCluster {
    /// Whether a standing rollout lets the members get `wantedSettings`.
    package var hasTurn: Bool { generation != nil }
}
