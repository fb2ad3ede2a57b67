package import Model

/// Shows the phase Retired, and ends the work on the members.
package enum RetiredStatusStage: ClusterStage {
    package static func step(_ cluster: EtcdCluster, _: Void, in pass: inout ClusterPass) -> Step<
        EtcdCluster, ShutdownEffect
    > {
        var step: Step<EtcdCluster, ShutdownEffect> = Step(cluster)
        guard let retirement = cluster.status.retirement else { return step }
        step.effects = [.cancelJobs]
        if cluster.spec.provider == .local, !cluster.runsRetiredMembers { step.effects.append(.members(.reserve)) }
        if cluster.status.operation?.state == .running {
            step.record.status.operation?.state = .failed
            step.record.status.operation?.message = cluster.retirementRefusal ?? ""
            step.record.status.operation?.completionTime = pass.now.wholeSeconds
        }
        if step.record.metadata.annotations.removeValue(forKey: EtcdCluster.operationKey) != nil {
            step.warning("OperationFailed", cluster.retirementRefusal ?? "")
        }
        step.record.status.show(retirement, at: pass.now, generation: cluster.metadata.generation)
        // A trial restore that has begun must still remove its cluster.
        if cluster.status.drill?.running == nil { pass.lastSkipped = DrillStage.self }
        return step
    }
}

/// Keeps the change log until it has the last revision of a retired cluster; no backup is created.
package enum LastChangesStage: ClusterStage {
    /// Nil unless the cluster lacks its last changes.
    package typealias Facts = ScheduleFacts?

    package static func step(_ cluster: EtcdCluster, _ facts: Facts, in pass: inout ClusterPass) -> Step<
        EtcdCluster, ScheduleEffect
    > {
        var step: Step<EtcdCluster, ScheduleEffect> = Step(cluster)
        step.effects = [.endRights]
        guard let facts else {
            step.effects.append(.endLog)
            return step
        }
        let schedule: Step<EtcdCluster, ScheduleEffect> = ScheduleStep.step(cluster, facts, now: pass.now).step
        step.record.status.backup = schedule.record.status.backup
        step.record.status.backup?.nextTime = nil
        if facts.recording.hasEnded { step.effects.append(.collect(.recording)) }
        step.effects += schedule.effects.filter { if case .create = $0 { false } else { true } }
        // The progress of the log wakes no cluster, and its end may let the members stop.
        if cluster.awaitsLastChanges(at: pass.now) {
            pass.nextChange = step.record.awaitsLastChanges(at: pass.now) ? .seconds(1) : .zero
        }
        return step
    }
}

/// Stops the members of a retired Local cluster, or leaves them to the next stage, which keeps them running.
package enum RetiredStopStage: ClusterStage {
    /// The hosts that do not answer.
    package typealias Facts = [String]

    package static func step(_ cluster: EtcdCluster, _ silentHosts: Facts, in pass: inout ClusterPass) -> Step<
        EtcdCluster, MemberEffect
    > {
        var step: Step<EtcdCluster, MemberEffect> = Step(cluster)
        guard !cluster.runsRetiredMembers else { return step }
        pass.lastSkipped = RunStage.self
        pass.silentHosts = silentHosts
        guard let retirement = cluster.status.retirement, retirement.state == .stopped else { return step }
        guard !cluster.spec.paused else {
            step.effects = [.leaveAlone]
            return step
        }
        step.effects = silentHosts.isEmpty ? [.stop()] : [.stopReachable, .stop()]
        // The status and the event are true only after the effect.
        step.countsIfEffectFails = false
        step.record.status.showMembers(as: .stopped)
        step.record.status.retirement?.answers = nil
        step.record.status.retirement?.message = ""
        guard retirement.answers != nil else { return step }
        step.normal("MembersStopped", "the members are stopped, so that a forgotten client gets an error")
        step.next = .again(after: .zero, because: "the members are stopped")
        return step
    }

    /// Shows why not all members are stopped; the pass continues, and the next one tries again.
    package static func step(_ cluster: EtcdCluster, after error: any Error, in pass: inout ClusterPass) -> Step<
        EtcdCluster, Never
    > {
        guard !(error is CancellationError) else { return Step(cluster, failing: error) }
        var step: Step<EtcdCluster, Never> = Step(cluster)
        // A member that was stopped does not start again by itself.
        guard cluster.status.retirement?.answers != nil else { return step }
        let message: String = pass.namingSilentHosts(
            of: cluster, after: "not all members are stopped: \(error)", work: "stop",
            risk: "where a member may still run")
        if cluster.status.retirement?.message != message { step.warning("NotStopped", message) }
        step.record.status.retirement?.message = message
        pass.nextChange = .seconds(10)
        return step
    }
}

/// The end of a pass over a retired cluster; its job and its migration wake it too.
package enum RetiredReportStage: ClusterStage {
    package static func step(_ cluster: EtcdCluster, _: Void, in pass: inout ClusterPass) -> Step<EtcdCluster, Never> {
        var step: Step<EtcdCluster, Never> = Step(cluster)
        let times: [Timestamp] = [pass.nextBackup, pass.nextDrill, pass.nextChange.map { pass.now + $0 }]
            .compactMap(\.self)
        step.next = times.min().map {
            .again(after: max(.milliseconds(100), $0 - pass.now), because: "work for the retired cluster is due")
        }
        return step
    }
}

extension EtcdCluster {
    /// Whether the members of a retired Local cluster are kept running; a hibernation and a recovery have stopped them.
    fileprivate var runsRetiredMembers: Bool {
        status.retirement?.state == .answering && !isBeingRecovered && HibernationPlan(cluster: self).early != .rest
    }

    /// Whether the change log of a retired cluster may lack changes that its members can still give.
    package var lacksLastChanges: Bool {
        guard let retirement = status.retirement, retirement.state == .answering, retirement.answers != false,
            let policy = spec.backup, policy.log != nil, !policy.suspend,
            let log = status.backup?.log, log.gapTime == nil, let stored = log.revision ?? status.backup?.revision
        else { return false }
        return retirement.seenRevision.map { stored < $0 } ?? true
    }

    /// Whether the stop of the members waits for those changes; it does not wait for a log that is behind.
    func awaitsLastChanges(at now: Timestamp) -> Bool {
        guard spec.provider == .local, lacksLastChanges, status.retirement?.seenRevision != nil,
            let limit = spec.backup?.log?.longestLag
        else { return false }
        let since: Timestamp? = status.phase == .retired ? status.conditions[.ready]?.lastTransitionTime : now
        return since.map { now - $0 < limit } ?? false
    }
}

extension EtcdClusterStatus {
    /// Shows a cluster about which nothing is known or missing, except what its retirement says.
    fileprivate mutating func show(_ retirement: ClusterRetirement, at now: Timestamp, generation: Int64?) {
        // Ready gets the time at which the phase began.
        let isNew: Bool = phase != .retired || conditions[.ready]?.reason != "Retired"
        conditions.removeAll { $0.type != .restored && ($0.type != .ready || isNew) }
        conditions.set(
            Condition(.ready, .false, reason: "Retired", message: retirement.summary), at: now, generation: generation)
        phase = .retired
        leader = ""
        readyMembers = 0
        inspections = []
        alarms = []
        revision = retirement.seenRevision ?? revision
        backup?.nextTime = nil
        drill?.nextTime = nil
        observedGeneration = generation
    }
}
