package import Model

/// Keeps the ports of a hibernated cluster, and ends its change log.
package enum ReservationStage: ClusterStage {
    package static func step(_ cluster: EtcdCluster, _: Void, in _: inout ClusterPass) -> Step<
        EtcdCluster, ShutdownEffect
    > {
        var step: Step<EtcdCluster, ShutdownEffect> = Step(cluster)
        if HibernationPlan(cluster: cluster).early == .rest { step.effects = [.members(.reserve), .endChangeLog] }
        return step
    }
}

/// Shows that the members are stopped or about to be, or lets them start again.
package enum RestStage: ClusterStage {
    package static func step(_ cluster: EtcdCluster, _: Void, in pass: inout ClusterPass) -> Step<EtcdCluster, Never> {
        var step: Step<EtcdCluster, Never> = Step(cluster)
        guard HibernationPlan(cluster: cluster).early == .wake else {
            if cluster.status.phase == .hibernated {
                step.record.status.showHibernation(at: pass.now, generation: cluster.metadata.generation)
            } else {
                step.record.status.showStopping(at: pass.now, generation: cluster.metadata.generation)
            }
            return step
        }
        step.record.status.showAwakening(at: pass.now)
        step.normal("Awakening", "the members are started because spec.hibernated is false")
        step.next = .again(after: .zero, because: "the members are started")
        return step
    }
}

/// Stops the members of a hibernated cluster; its inspections are suspended before.
package enum StopStage: ClusterStage {
    /// The hosts that do not answer.
    package typealias Facts = [String]

    package static func step(_ cluster: EtcdCluster, _ silentHosts: Facts, in pass: inout ClusterPass) -> Step<
        EtcdCluster, MemberEffect
    > {
        var step: Step<EtcdCluster, MemberEffect> = Step(cluster)
        pass.silentHosts = silentHosts
        step.effects = [.stop()]
        step.next = pass.nextBackup.map { .again(after: $0 - pass.now, because: "the next check of a storage is due") }
        // The phase and the event are true only after the effect.
        step.countsIfEffectFails = false
        if cluster.status.phase != .hibernated {
            step.record.status.showHibernation(at: pass.now, generation: cluster.metadata.generation)
            step.normal("Hibernated", step.record.status.conditions[.ready]?.message ?? "the members are stopped")
            step.next = .again(after: .zero, because: "the members are stopped")
        }
        return step
    }

    /// Shows why not all members are stopped; some of them may be, and nothing observes the others any more.
    package static func step(_ cluster: EtcdCluster, after error: any Error, in pass: inout ClusterPass) -> Step<
        EtcdCluster, Never
    > {
        var step: Step<EtcdCluster, Never> = Step(cluster, failing: error)
        guard !(error is CancellationError), cluster.status.phase != .hibernated else { return step }
        let message: String = pass.namingSilentHosts(
            of: cluster, after: "not all members are stopped: \(error)", work: "hibernation",
            risk: "where a member may still run")
        if cluster.status.hibernation?.message != message { step.error("NotHibernated", message, at: pass.now) }
        step.record.status.hibernation?.message = message
        step.record.status.hibernation?.awaitedHosts = pass.awaitedHosts(of: cluster)
        step.record.status.phase = .unknown
        step.record.status.showMembers(as: .unreachable)
        return step
    }
}

/// Makes the verified backup before a hibernation, and ends one when the members serve again.
package enum HibernationStage: ClusterStage {
    /// The backup that `status.hibernation` names; nil if it does not exist.
    package typealias Facts = EtcdBackup?

    package enum Effect: Equatable, Sendable {
        /// Creates the record of a backup, unless an interrupted pass has done so.
        case backUp(EtcdBackup)
    }

    /// How long a failed backup stops the hibernation before another one is made.
    private static let backupRetry: Duration = .seconds(300)

    package static func step(_ cluster: EtcdCluster, _ backup: Facts, in pass: inout ClusterPass) -> Step<
        EtcdCluster, Effect
    > {
        var step: Step<EtcdCluster, Effect> = Step(cluster)
        // The status must not name a backup that was not created.
        step.countsIfEffectFails = false
        let now: Timestamp = pass.now
        let isChanging = pass.nextChange != nil || pass.hasNextStep
        // Clients write as soon as a cluster is awake, so the end of a hibernation is noted during changes too.
        guard cluster.spec.hibernated ? !isChanging : cluster.status.hibernation != nil else { return step }
        var state = cluster.status.hibernation ?? ClusterHibernationStatus()
        switch HibernationPlan(cluster: cluster, backup: backup).late {
        case .none, .rest, .wake: return step
        case .finish:
            step.record.status.hibernation = nil
            guard state.time != nil else { return step }
            step.normal("Awake", "the members serve again, with revision \(cluster.status.revision ?? 0)")
            return step
        case .backUp:
            // The end of the backup wakes the cluster.
            let backup = EtcdBackup(of: cluster, before: "hibernation", at: now)
            step.effects = [.backUp(backup)]
            (state.backup, state.message) = (backup.metadata.name, "making backup \(backup.metadata.name)")
        case .stop:
            // The members are stopped in the next pass, after this is stored.
            (state.time, state.message) = (now.wholeSeconds, "")
            // The backup can be newer than the last observation.
            state.revision = [cluster.status.revision, backup?.status.revision].compactMap(\.self).max()
            pass.nextChange = .zero
        case .wait(let message): state.message = message
        case .refuse(let message), .complain(let message):
            if state.message != message { step.error("NotHibernated", message, at: now) }
            state.message = message
            // Another backup may succeed.
            let isOld = backup?.status.completionTime.map { now - $0 > backupRetry } ?? false
            if isOld, backup?.status.phase != .succeeded { state.backup = "" }
        }
        step.record.status.hibernation = state
        return step
    }
}

extension EtcdClusterStatus {
    /// Shows a cluster of which some members may still run, if its pass ends before all are stopped.
    fileprivate mutating func showStopping(at now: Timestamp, generation: Int64?) {
        let message: String = "the members are being stopped because spec.hibernated is true"
        conditions.set(
            Condition(.ready, .false, reason: "Hibernating", message: message), at: now, generation: generation)
        conditions.set(
            Condition(.available, .unknown, reason: "Hibernating", message: message), at: now, generation: generation)
    }

    /// Drops what was observed of the members while they served.
    mutating func showMembers(as shown: MemberPhase) {
        (leader, readyMembers, inspections) = ("", 0, [])
        for index in members.indices {
            (members[index].phase, members[index].role) = (shown, .unknown)
            (members[index].pid, members[index].unhealthyTime, members[index].message) = (nil, nil, "")
            members[index].otherMemberAnswers = nil
        }
        for index in learners.indices {
            (learners[index].phase, learners[index].pid, learners[index].unhealthyTime) = (shown, nil, nil)
            learners[index].lag?.entries = nil
            learners[index].lag?.revisions = nil
        }
    }

    /// Shows a cluster whose members are stopped on request: nothing about it is known or missing.
    fileprivate mutating func showHibernation(at now: Timestamp, generation: Int64?) {
        phase = .hibernated
        hibernation?.message = ""
        hibernation?.awaitedHosts = []
        showMembers(as: .stopped)
        let since = hibernation?.time.map { " since \($0)" } ?? ""
        let message = "the members are stopped\(since) because spec.hibernated is true"
        conditions.removeAll { $0.type != .ready && $0.type != .restored }
        conditions.set(
            Condition(.ready, .false, reason: "Hibernated", message: message), at: now, generation: generation)
        backup?.nextTime = nil
        drill?.nextTime = nil
        observedGeneration = generation
    }

    /// Shows a cluster whose members are started again, like a new one.
    mutating func showAwakening(at now: Timestamp) {
        phase = .creating
        observedTime = nil
        for index in members.indices {
            (members[index].phase, members[index].startTime, members[index].restarts) = (.pending, nil, 0)
        }
        lastOperation = LastOperation(type: "Start", state: "Processing", description: "starting the members", at: now)
    }
}
