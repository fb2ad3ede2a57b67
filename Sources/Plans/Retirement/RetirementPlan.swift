import Model

/// The decisions of ``RetirementStage``.
struct RetirementPlan {
    private(set) var step: Step<EtcdCluster, RetirementStage.Effect>
    private let facts: RetirementStage.Facts
    private let now: Timestamp

    /// How long `readTime` stays after the last read.
    private static let readMemory: Duration = .seconds(3600)

    init(_ cluster: EtcdCluster, _ facts: RetirementStage.Facts, at now: Timestamp) {
        step = Step(cluster)
        self.facts = facts
        self.now = now
    }

    private var cluster: EtcdCluster { step.record }

    mutating func advance() {
        let before: ClusterRetirement? = cluster.status.retirement
        let ended: RetirementJob? = takeResult()
        // The order can depend on what the job has found.
        let wish: RetirementWish? = facts.migrations.map { RetirementWish(for: cluster, among: $0) }
        if let wish { follow(wish, after: ended) }
        let wanted: RetirementJob? = job(for: wish)
        if facts.jobs.contains(where: { $0.key != wanted || $0.value.hasEnded })
            || !facts.jobs.isEmpty && before?.freezeTag != cluster.status.retirement?.freezeTag
        {
            step.effects = [.endJobs]
            // A job that still runs wakes the cluster when it ends.
            if !isJobRunning { step.next = .again(after: .zero, because: "a check of the retired cluster has ended") }
        }
        if before != cluster.status.retirement {
            step.next = .again(after: .zero, because: "the retirement is stored before it has an effect")
        } else if facts.jobs.isEmpty, let wanted {
            let countsReads: Bool = cluster.spec.provider != .local && !cluster.lacksLastChanges
            step.effects = [.start(wanted, countsReads: wanted == .keep && countsReads)]
        }
    }

    private var isJobRunning: Bool { facts.jobs.values.contains(where: \.isUnderway) }

    // MARK: Jobs

    /// The job that the present state needs.
    private func job(for wish: RetirementWish?) -> RetirementJob? {
        guard let retirement = cluster.status.retirement else { return nil }
        if retirement.state == .releasing { return wish == .release ? .lift : nil }
        guard retirement.isAtRest, wish != .release, wish?.need != .serveMigration else { return nil }
        // Members that could not be stopped may answer.
        if retirement.state == .stopped { return retirement.answers == nil ? nil : .keep }
        return wish?.need == .stop && mayStop ? .lastLook : .keep
    }

    private var mayStop: Bool {
        cluster.spec.provider == .local && !cluster.spec.paused && !cluster.awaitsLastChanges(at: now)
    }

    /// Stores what a job has found, and returns that job if it has done its work.
    private mutating func takeResult() -> RetirementJob? {
        for job in RetirementJob.allCases {
            guard case .succeeded(let look)? = facts.jobs[job], let retirement = cluster.status.retirement,
                look.freezeTag == retirement.freezeTag
            else { continue }
            if job == .lift, retirement.state == .releasing {
                step.record.status.retirement?.message = look.message
                return look.freezeState == .lifted ? job : nil
            }
            let areStopped: Bool = retirement.state == .stopped && retirement.answers == nil
            guard job != .lift, retirement.isAtRest, !areStopped else { continue }
            take(look, into: retirement)
            return job
        }
        return nil
    }

    private mutating func take(_ look: RetirementLook, into former: ClusterRetirement) {
        var retirement: ClusterRetirement = former
        retirement.answers = !look.answering.isEmpty
        retirement.lookTime = now.wholeSeconds
        retirement.freezeState = look.freezeState
        retirement.seenRevision = look.revision ?? former.seenRevision
        // Only a quorum confirms a revision.
        if look.freezeState != .unknown { retirement.revision = former.revision ?? look.revision }
        retirement.readTime =
            look.hasReaders ? now.wholeSeconds : former.readTime.flatMap { now - $0 < Self.readMemory ? $0 : nil }
        // The message of a failed stop matters more.
        if former.state == .answering { retirement.message = look.message }
        step.record.status.retirement = retirement
        for (index, member) in cluster.status.members.enumerated() {
            step.record.status.members[index].phase = look.answering.contains(member.name) ? .running : .unreachable
        }
        if look.hasFrozen {
            step.warning(
                "FreezeRestored",
                "the retired cluster accepted writes, so the controller froze it; \(retirement.successor) serves its clients"
            )
        }
        if retirement.hasOwnWrites, !former.hasOwnWrites, let seen = retirement.seenRevision,
            let known = retirement.revision
        {
            step.warning(
                "WritesAfterCutover",
                "the retired cluster has revision \(seen), but \(retirement.successor) has its writes only up to "
                    + "revision \(known)")
        }
    }

    // MARK: States

    private mutating func follow(_ wish: RetirementWish, after ended: RetirementJob?) {
        guard var retirement = cluster.status.retirement else {
            if case .follow(let order, let migration) = wish { begin(by: order, of: migration) }
            return
        }
        let former: RetirementState = retirement.state
        let state: RetirementState = self.state(for: wish, from: former, after: ended)
        if state != former, isJobRunning { return }
        if state == .releasing, former == .releasing {
            if ended == .lift { finishRelease() }
            return
        }
        if state != former, state != .stopped {
            // The cluster takes writes, or has taken some, that no look has seen.
            retirement.revision = nil
            retirement.seenRevision = nil
            retirement.freezeState = .pending
            retirement.answers = nil
            retirement.readTime = nil
            retirement.message = ""
        }
        if case .follow(let order, _) = wish {
            retirement.freezeTag = order.freezeTag
            retirement.revision = order.revision ?? retirement.revision
        }
        retirement.state = state
        if cluster.isRetired, !retirement.isAtRest, cluster.status.phase == .retired { showReturn() }
        step.record.status.retirement = retirement
        if state == .returning, former != .returning {
            step.normal("Returning", "migration \(retirement.migration) needs the cluster for its way back")
        }
    }

    private func state(for wish: RetirementWish, from former: RetirementState, after ended: RetirementJob?)
        -> RetirementState
    {
        switch wish.need {
        case nil: .releasing
        case .serveMigration: .returning
        case .answer: former == .stopped ? .stopped : .answering
        case .stop: former == .stopped || ended == .lastLook && mayStop ? .stopped : .answering
        }
    }

    private mutating func begin(by order: RetirementOrder, of migration: EtcdMigration) {
        var retirement: ClusterRetirement = ClusterRetirement()
        retirement.successor = order.successor
        retirement.migration = migration.moveName
        retirement.migrationUID = migration.metadata.uid
        retirement.time = order.time ?? now.wholeSeconds
        retirement.state = order.need == .serveMigration ? .returning : .answering
        retirement.revision = order.revision
        retirement.freezeTag = order.freezeTag
        step.record.status.retirement = retirement
        // An earlier request must not release the cluster later.
        step.record.metadata.annotations[ClusterRetirement.release] = nil
        step.normal("Retired", retirement.summary)
    }

    /// Shows members that are started again like new ones; those that answer keep the phase until they are observed.
    private mutating func showReturn() {
        step.record.status.conditions.removeAll { $0.type == .ready }
        var ready: Condition = Condition(.ready, .false, reason: "Retired", message: "the cluster returns to service")
        let retirement: ClusterRetirement? = cluster.status.retirement
        if cluster.spec.provider == .local, retirement?.state == .stopped || retirement?.answers != true {
            step.record.status.showAwakening(at: now)
            ready = Condition(.ready, .false, reason: "Creating", message: "the members are started")
        }
        step.record.status.conditions.set(ready, at: now, generation: cluster.metadata.generation)
    }

    private mutating func finishRelease() {
        // The members were not observed since the release began.
        if cluster.status.phase == .retired { step.record.status.phase = .unknown }
        step.record.status.retirement = nil
        step.record.metadata.annotations[ClusterRetirement.release] = nil
        step.normal("Released", "the cluster is no longer retired, and accepts writes")
    }
}
