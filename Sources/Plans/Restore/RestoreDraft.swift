import Model

/// The step of a restore while it is decided, with the transitions that all kinds of restores share.
struct RestoreDraft {
    var step: Step<EtcdCluster, RestoreEffect>
    /// The next status of the restore; ``finished(_:)`` puts it into the record.
    var restore: ClusterRestoreStatus
    @Box private(set) var facts: RestoreFacts
    let now: Timestamp

    init(_ cluster: EtcdCluster, _ facts: RestoreFacts, _ now: Timestamp) {
        step = Step(cluster)
        (restore, self.facts, self.now) = (cluster.status.restore ?? ClusterRestoreStatus(), facts, now)
    }

    var cluster: EtcdCluster {
        get { step.record }
        set { step.record = newValue }
    }

    /// The step of the last round.
    func finished(_ outcome: Outcome?) -> Step<EtcdCluster, RestoreEffect> {
        var step = step
        (step.record.status.restore, step.next) = (restore, outcome)
        return step
    }

    /// Gives the members new private addresses.
    mutating func planFence() throws(Awaited<RestoreEffect>) {
        try facts.after(.planFence)
        restore.fence = facts.fence
    }

    /// Cancels the jobs of the restore; false while one is still stopping.
    func endJobs() throws(Awaited<RestoreEffect>) -> Bool {
        try facts.after(.endJobs)
        return facts.areJobsGone
    }

    // MARK: Transitions

    /// Stores the next phase; its work starts in the next pass.
    mutating func enter(
        _ phase: RestorePhase, with result: RestoreResult = RestoreResult()
    ) throws(Awaited<RestoreEffect>) -> Outcome {
        restore.take(result, bumpedBy: cluster.spec.restore?.revisionBump)
        if phase == .restoring, cluster.isRaised(restore) {
            (restore.replacesData, cluster.status.clusterID) = (true, "")
        }
        if let id = result.clusterID { cluster.status.clusterID = id.text }
        if phase == .opening {
            try facts.after(.members(.releaseFence(restore.fence)))
            (restore.fence, restore.isOpen) = ([:], true)
        }
        if restore.phase == .starting, phase == .succeeded { restore.open(&step.record) }
        restore.phase = phase
        // Fetching again is a step back, so the failures keep counting.
        restore.failures = phase == .fetching ? restore.failures + 1 : phase == .restoring ? restore.failures : 0
        restore.progress = RestorePlan.percent(phase, 0)
        restore.message =
            switch phase {
            case .restoring: "creating the data directories"
            case .starting: "starting the members at private addresses"
            case .proving: "verifying the members' files"
            default: restore.message
            }
        if phase == .restoring, cluster.status.clusterID.isEmpty {
            try facts.after(.replan)
            if let members = facts.members { cluster.status.members = members }
        }
        if phase == .succeeded { return try complete() }
        show(phase.rawValue)
        return .again(after: .zero, because: "the next phase is stored before its work starts")
    }

    private mutating func complete() throws(Awaited<RestoreEffect>) -> Outcome {
        try facts.after(.members(.removeStaging), .members(.releaseFence(restore.fence)))
        restore.fence = [:]
        restore.completionTime = now.wholeSeconds
        let what =
            if cluster.isRaised(restore) {
                "failed over"
            } else if facts.migration?.status.hasFailedOver == true {
                "failed over without a raised revision, so clients that watch must restart; the first snapshot had"
            } else if let migration = cluster.spec.restore?.migrationRef {
                "filled by EtcdMigration \(migration.name) and equal to the source; the first snapshot had"
            } else {
                "restored \(restore.backup)\(restore.cluster.map { " of \($0.name)" } ?? "")"
            }
        let took = restore.startTime.map { Duration.seconds((now - $0).components.seconds).goText } ?? ""
        restore.message =
            "\(what)\(restore.copy.asOrigin)\(restore.replayedText): revision \(restore.revision ?? 0), "
            + "\((restore.keys ?? 0).counted("key")), \((restore.leases ?? 0).counted("lease")), HashKV \(restore.hashKV ?? 0) "
            + "on \(cluster.plannedMembers.count.counted("member")), in \(took)"
        cluster.status.phase = .creating
        // Otherwise the last progress would stand there until the members are observed.
        set(
            Condition(
                .ready, .false, reason: "Creating", message: "the data is complete; the members are being checked"))
        set(Condition(.restored, .true, reason: "Proven", message: restore.message))
        step.normal("Restored", restore.message)
        if !restore.copy.isEmpty, cluster.spec.restore?.latest ?? false {
            step.warning(
                "RestoredFromCopy",
                "the first storage did not give the latest state, and the copy \(restore.copy) may lack the last changes"
            )
        }
        return .again(after: .zero, because: "the completed restore is stored before the cluster serves")
    }

    /// Reports the failure; the phase is repeated after the wait.
    mutating func retry(_ failure: RestoreFailure, after wait: Duration) -> Outcome {
        restore.failures += 1
        restore.message = "\(failure); retried in \(wait.components.seconds)s"
        report(failure)
        return .again(after: wait, because: "the restore failed and is retried")
    }

    /// Stops the members and ends the restore.
    mutating func giveUp(_ failure: RestoreFailure) throws(Awaited<RestoreEffect>) -> Outcome {
        try facts.after(.members(.stop()), .members(.removeStaging), .members(.releaseFence(restore.fence)))
        (restore.phase, restore.fence) = (.failed, [:])
        (cluster.status.readyMembers, cluster.status.leader) = (0, "")
        (restore.completionTime, restore.message) = (now.wholeSeconds, failure.description)
        report(failure)
        return .settled
    }

    // MARK: Status and events

    mutating func note(_ progress: RestoreProgress, of phase: RestorePhase) {
        (restore.progress, restore.message) = (RestorePlan.percent(phase, progress.part), progress.message)
    }

    /// Shows that the cluster is being restored; by default with the message of the restore.
    mutating func show(_ reason: String, _ message: String? = nil) {
        let message = message ?? restore.message
        cluster.status.phase = .restoring
        cluster.status.readyMembers = 0
        let text = restore.phase == .following ? message : "restoring, \(restore.progress)%: \(message)"
        set(Condition(.ready, .false, reason: "Restoring", message: text))
        set(Condition(.restored, .false, reason: reason, message: message))
    }

    private mutating func report(_ failure: RestoreFailure) {
        let isNews = cluster.status.conditions[.restored]?.reason != failure.reason || restore.phase == .failed
        cluster.status.phase = .failed
        set(Condition(.ready, .false, reason: failure.reason, message: restore.message))
        set(Condition(.restored, .false, reason: failure.reason, message: restore.message))
        cluster.status.lastOperation = LastOperation(
            type: "Restore", state: "Error", description: failure.description, at: now)
        guard isNews else { return }
        cluster.status.lastErrors.record(
            RecordedError(code: failure.reason, description: failure.description, at: now))
        step.warning("RestoreFailed", failure.description)
    }

    private mutating func set(_ condition: Condition) {
        let generation = cluster.metadata.generation
        step.record.status.conditions.set(condition, at: now, generation: generation)
    }
}
