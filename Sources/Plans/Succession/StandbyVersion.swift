package import Model

/// Keeps the etcd of a standby able to read the data of its source.
///
/// A refill needs that, and an older minor version cannot read a snapshot of a newer one. So a standby gets the version of
/// its source when all members there have a newer minor version. Later releases of one minor version are left to users.
package enum StandbyVersion {
    /// Why the members of a cluster cannot be created from data of a version, with the remedy; nil if they can.
    package static func obstacle(of cluster: EtcdCluster, toReading version: String) -> String? {
        guard let own = EtcdVersion(cluster.spec.version ?? ""), let data = EtcdVersion(version),
            (own.major, own.minor) < (data.major, data.minor)
        else { return nil }
        let upgrade = cluster.metadata.command("upgrade \(cluster.metadata.name) --to \(version)")
        return "the source runs etcd \(version), whose data etcd \(own) cannot read; run \(upgrade)"
    }

    /// Gives a standby the version of its source, or shows why it cannot be refilled.
    static func follow(
        _ source: CopySource, _ step: inout SuccessionStep.Round, _ facts: SuccessionFacts, at now: Timestamp
    ) throws(Awaited<SuccessionEffect>) {
        let (cluster, version) = (step.record, source.record?.status.version ?? "")
        guard cluster.status.isFollowing, let obstacle = obstacle(of: cluster, toReading: version) else {
            return step.record.status.conditions.removeAll { $0.type == .refillable }
        }
        var refusal = facts.failure?.description
        if source.namesVersion || cluster.spec.restore?.inherit != true || cluster.spec.paused
            || cluster.keepsDeclared("version")
        {
            refusal = "the standby keeps the version that a user chose"
        }
        if refusal == nil {
            try facts.after(.readHeritage(source))
            guard let stored = facts.heritage?.stored, stored.spec.version == cluster.spec.version else { return }
            var upgraded = stored
            upgraded.spec.version = version
            try facts.after(.reviewUpgrade(to: version))
            refusal = facts.upgradeRefusal
            if refusal == nil {
                try facts.after(.store(upgraded, replacing: stored, source: source.name))
                step.normal("VersionFollowed", "the members get etcd \(version), which \(source.name) runs")
                step.next = .again(after: .zero, because: "the version is stored before the members get it")
                return
            }
        }
        let condition = Condition(
            .refillable, .false, reason: "VersionTooOld", message: "\(obstacle) (\(refusal ?? ""))")
        step.record.status.conditions.set(condition, at: now, generation: cluster.metadata.generation)
    }
}
