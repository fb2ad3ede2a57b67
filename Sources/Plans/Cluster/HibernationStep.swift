import Model

/// How a cluster is hibernated: after a verified backup its members are stopped, until `spec.hibernated` is false.
enum HibernationStep {
    /// How long a failed backup stops the hibernation before another one is made.
    private static let backupRetry: Duration = .seconds(300)

    static func reserve(_ step: inout ClusterStep.Result) {
        if HibernationPlan(cluster: step.record).early == .rest { step.effects = [.members(.reserve), .endChangeLog] }
    }

    /// Shows that the members are stopped, or lets them start again.
    static func rest(_ step: inout ClusterStep.Result, at now: Timestamp) {
        guard HibernationPlan(cluster: step.record).early == .wake else {
            return step.record.status.showHibernation(at: now, generation: step.record.metadata.generation)
        }
        step.record.status.showAwakening(at: now)
        step.normal("Awakening", "the members are started because spec.hibernated is false")
        step.next = .again(after: .zero, because: "the members are started")
    }

    static func stop(_ step: inout ClusterStep.Result, since before: ClusterPhase) {
        step.effects = [.members(.stop())]
        guard before != .hibernated else { return }
        let message = step.record.status.conditions[.ready]?.message ?? "the members are stopped"
        step.effects.append(.announce(reason: "Hibernated", message))
    }

    /// Makes the backup before a hibernation, and ends one when the members serve again.
    static func follow(_ backup: EtcdBackup?, _ step: inout ClusterStep.Result, _ pass: inout ClusterPass) {
        let (cluster, now) = (step.record, pass.now)
        let isChanging = pass.nextChange != nil || pass.hasNextStep
        // Clients write as soon as a cluster is awake, so the end of a hibernation is noted during changes too.
        guard cluster.spec.hibernated ? !isChanging : cluster.status.hibernation != nil else { return }
        var state = cluster.status.hibernation ?? ClusterHibernationStatus()
        switch HibernationPlan(cluster: cluster, backup: backup).late {
        case .none, .rest, .wake: return
        case .finish:
            step.record.status.hibernation = nil
            guard state.time != nil else { return }
            return step.normal("Awake", "the members serve again, with revision \(cluster.status.revision ?? 0)")
        case .backUp:
            // The end of the backup wakes the cluster.
            let backup = EtcdBackup(of: cluster, before: "hibernation", at: now)
            step.effects = [.change(.backUp(backup))]
            (state.backup, state.message) = (backup.metadata.name, "making backup \(backup.metadata.name)")
        case .stop:
            // The members are stopped in the next pass, after this is stored.
            (state.time, state.revision, state.message) = (now.wholeSeconds, cluster.status.revision, "")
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
    }
}

extension EtcdClusterStatus {
    /// Shows a cluster whose members are stopped on request: nothing about it is known or missing.
    fileprivate mutating func showHibernation(at now: Timestamp, generation: Int64?) {
        phase = .hibernated
        (leader, readyMembers, inspections) = ("", 0, [])
        for index in members.indices {
            (members[index].phase, members[index].role) = (.stopped, .unknown)
            (members[index].pid, members[index].unhealthyTime, members[index].message) = (nil, nil, "")
        }
        for index in learners.indices {
            (learners[index].phase, learners[index].pid, learners[index].unhealthyTime) = (.stopped, nil, nil)
            learners[index].lag?.entries = nil
            learners[index].lag?.revisions = nil
        }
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
    fileprivate mutating func showAwakening(at now: Timestamp) {
        phase = .creating
        observedTime = nil
        for index in members.indices {
            (members[index].phase, members[index].startTime, members[index].restarts) = (.pending, nil, 0)
        }
        lastOperation = LastOperation(type: "Start", state: "Processing", description: "starting the members", at: now)
    }
}
