package import Model

/// Creates a backup when one is due, and keeps the change log.
package enum ScheduleStage: ClusterStage {
    package static func step(_ cluster: EtcdCluster, _ facts: ScheduleFacts, in pass: inout ClusterPass) -> Step<
        EtcdCluster, ScheduleEffect
    > {
        var schedule: ScheduleStep = ScheduleStep.step(cluster, facts, now: pass.now)
        if facts.recording.hasEnded { schedule.step.effects.insert(.collect(.recording), at: 0) }
        if let effect = RightsPlan.effect(for: cluster, facts.plan, facts.rights) {
            schedule.step.effects.append(effect)
        }
        let verdict: MemberVerdict = MemberVerdict(of: pass.observed.inspections)
        schedule.step.effects += GroupBackups.due(of: cluster, by: verdict, besides: facts.backups, at: pass.now).map(
            ScheduleEffect.create)
        pass.nextBackup = schedule.nextTime
        pass.retention = schedule.retention
        return schedule.step
    }
}

/// Removes the backups and the changes that are beyond retention.
package enum RetentionStage: ClusterStage {
    /// The facts that the pass has for retention, with the jobs and the clusters; nil if it has none.
    package typealias Facts = RetentionFacts?

    package static func step(_ cluster: EtcdCluster, _ facts: Facts, in pass: inout ClusterPass) -> Step<
        EtcdCluster, ScheduleEffect
    > {
        guard let facts else { return Step(cluster) }
        var step: Step<EtcdCluster, ScheduleEffect> = RetentionStep.step(cluster, facts, now: pass.now)
        if facts.listing.hasEnded { step.effects.insert(.collect(.listing), at: 0) }
        if facts.pruning.hasEnded { step.effects.insert(.collect(.pruning), at: 0) }
        return step
    }
}
