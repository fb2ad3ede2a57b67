import Model

/// The part of a restore that does what a migration requires of its destination; ``MigrationOrder`` says what that is.
///
/// Filling a destination is a restore from a snapshot of the source: staged, verified and fenced.
enum FillingStep {
    private static let phaseIsStored: Outcome = .again(
        after: .zero, because: "the phase is stored before its work starts")
    private static let waitForMigration: Outcome = .again(
        after: .seconds(5), because: "a change of the migration wakes the cluster")
    private static let keepRunning: Outcome = .again(after: .seconds(5), because: "members that exited are restarted")

    /// Continues the draft; nil if the stored phase simply continues, or if the step has failed.
    static func follow(_ draft: inout RestoreDraft) throws(Awaited<RestoreEffect>) -> Outcome? {
        let (cluster, facts) = (draft.cluster, draft.facts)
        guard let name = cluster.spec.restore?.migrationRef?.name else { return nil }
        try facts.after(.read(.migration(name)))
        let migration = facts.migration.flatMap { $0.spec.destinationRef.name == cluster.metadata.name ? $0 : nil }
        func quarantine(_ why: String, isComplete: Bool) -> RestoreEffect {
            .members(.quarantineData(reason: "refilled by EtcdMigration \(name): \(why)", isComplete: isComplete))
        }
        if draft.restore.replacesData {
            let why = cluster.isRaised(draft.restore) ? "its revision is raised" : migration?.status.reseedReason ?? ""
            try facts.after(quarantine(why, isComplete: true))
            draft.restore.replacesData = false
            draft.cluster.forgetCopy()
            return .again(after: .zero, because: "the data of the former copy is quarantined")
        }
        guard !cluster.isRaised(draft.restore) else { return try FailoverRaise.abandon(&draft) }
        var order = MigrationOrder.next(draft.restore, migration)
        if order == .close {
            // Members that are stopped now could not start at private addresses until all hosts answer.
            try facts.after(.read(.processes))
            if facts.isHostSilent { order = .stayOpen }
        }
        // A cut-over needs all members, and only a standby or a serving cluster completes their change.
        if order == .open, cluster.isChangingMembership, migration?.givesUpSource != true { order = .follow }
        if draft.restore.phase == .following, order != .follow {
            try facts.after(.endUpkeep)
            guard facts.isUpkeepOver else { return stopping("the standby") }
            draft.cluster.forgetObservations()
        }
        switch order {
        case .proceed: return nil
        case .wait(let why):
            draft.show("WaitingForMigration", why)
            return waitForMigration
        case .begin(let seeding): return try begin(seeding, &draft)
        case .startOver(let why):
            guard try draft.endJobs() else { return stopping("the former filling") }
            let former = draft.restore
            try facts.after(
                quarantine(why, isComplete: [.following, .opening].contains(former.phase)),
                .members(.releaseFence(former.fence)))
            draft.restore = ClusterRestoreStatus()
            draft.restore.seeding = former.seeding
            draft.cluster.status.clusterID = ""
            draft.cluster.forgetCopy()
            draft.show("FilledAnew", why)
            return .again(after: .zero, because: "the cluster is refilled")
        case .rest:
            try rest(facts)
            draft.show(
                "WaitingForMigration",
                "waiting until the migration records the source's changes; the former copy is kept")
            return waitForMigration
        case .replace(let seeding): return try replace(with: seeding, &draft)
        case .follow: return try keep(following: migration?.spec.sourceRef.name ?? "", &draft)
        case .open:
            (draft.restore.phase, draft.restore.message) = (.opening, "restarting the members at their final addresses")
            draft.show("Opening")
            return phaseIsStored
        case .close:
            try facts.after(.members(.stop()))
            try draft.planFence()
            (draft.restore.phase, draft.restore.isOpen) = (.starting, false)
            draft.restore.message = "restarting the members at private addresses"
            draft.show("Starting")
            return phaseIsStored
        case .stayOpen:
            try facts.after(.members(.run()))
            draft.restore.message = "waiting for the cut-over"
            draft.show("Opening")
            return keepRunning
        case .serve:
            if let migration, let outcome = try FailoverRaise.begin(&draft, after: migration) { return outcome }
            return try draft.enter(.succeeded)
        case .giveUp(let why):
            guard try draft.endJobs() else { return stopping("the migration") }
            return try draft.giveUp(RestoreFailure("MigrationOver", why, .over))
        }
    }

    private static func stopping(_ owner: String) -> Outcome {
        .again(after: .milliseconds(200), because: "the jobs of \(owner) are stopping")
    }

    private static func begin(_ seeding: Int64, _ draft: inout RestoreDraft) throws(Awaited<RestoreEffect>) -> Outcome?
    {
        guard draft.cluster.status.clusterID.isEmpty else {
            draft.step.failure = RestoreFailure("AlreadyFormed", "the cluster has already formed", .over)
            return nil
        }
        if draft.restore.fence.isEmpty { try draft.planFence() }
        (draft.restore.startTime, draft.restore.seeding) = (draft.now.wholeSeconds, seeding)
        (draft.restore.phase, draft.restore.message) = (.fetching, "taking a snapshot of the source")
        draft.step.normal("RestoreBegun", draft.restore.message)
        draft.show(draft.restore.phase.rawValue)
        return phaseIsStored
    }

    /// Prepares the members of a standby; nil if the pass continues with the stages that run and observe them.
    private static func keep(
        following source: String, _ draft: inout RestoreDraft
    ) throws(Awaited<RestoreEffect>) -> Outcome? {
        let facts = draft.facts
        // A refill that was abandoned for this copy may still be running.
        guard try draft.endJobs() else { return stopping("another filling") }
        if let members = StandbySettings.renewed(draft.cluster) {
            try facts.after(.read(.processes))
            if !facts.isHostSilent {
                try facts.after(.members(.stop()))
                draft.cluster.status.members = members
                return .again(after: .zero, because: "the new settings are stored before the members start")
            }
        }
        let former = draft.restore.fence
        try fenceNewMembers(&draft)
        draft.restore.message = "following \(source) at private addresses"
        if draft.cluster.status.phase == .restoring { draft.show("Following") }
        return draft.restore.fence == former
            ? nil : .again(after: .zero, because: "private addresses are stored before members get them")
    }

    /// Gives each member that joins a private address on its host, and drops those of members that have left.
    private static func fenceNewMembers(_ draft: inout RestoreDraft) throws(Awaited<RestoreEffect>) {
        let members = draft.cluster.plannedMembers
        draft.restore.fence = draft.restore.fence.filter { name, _ in members.contains { $0.name == name } }
        let missing = members.map(\.name).filter { draft.restore.fence[$0] == nil }
        guard !missing.isEmpty else { return }
        try draft.facts.after(.extendFence(missing))
        draft.restore.fence.merge(draft.facts.fence) { known, _ in known }
    }

    /// Stops the members.
    ///
    /// A member without its replication would let leases expire.
    private static func rest(_ facts: RestoreFacts) throws(Awaited<RestoreEffect>) {
        try facts.after(.read(.processes))
        if facts.processes.contains(where: { $0.pid != nil }) { try facts.after(.members(.stop())) }
    }

    /// Fetches the snapshot of the next filling, and only then gives up the present copy.
    private static func replace(
        with seeding: Int64, _ draft: inout RestoreDraft
    ) throws(Awaited<RestoreEffect>) -> Outcome {
        let (facts, job) = (draft.facts, "refill-\(seeding)")
        try rest(facts)
        try facts.after(.read(.job(job)))
        var next = ClusterRestoreStatus()
        (next.seeding, next.startTime) = (seeding, draft.now.wholeSeconds)
        (next.phase, next.fence) = (.fetching, draft.restore.fence)
        func failed(_ error: any Error) -> Outcome {
            draft.restore.message = "\(error); the former copy is kept"
            draft.show("FilledAnew")
            return .again(after: .seconds(5), because: "the snapshot is fetched again")
        }
        switch facts.job {
        case .absent:
            // An opening that still runs would start the next copy unverified, and its result names the former cluster.
            guard try draft.endJobs() else { return stopping("the former filling") }
            try facts.after(.start(job: job, next))
        case .waiting, .running(nil): break
        case .running(let progress?): draft.note(progress, of: .fetching)
        case .failed(let error): return failed(error)
        case .cancelled: return failed(CancellationError())
        case .succeeded(let result):
            next.replacesData = true
            (draft.restore, draft.cluster.status.clusterID) = (next, "")
            if next.fence.isEmpty || Set(next.fence.keys) != Set(draft.cluster.plannedMembers.map(\.name)) {
                try draft.planFence()
            }
            return try draft.enter(.restoring, with: result)
        }
        draft.show("FilledAnew")
        return .again(after: .milliseconds(500), because: "the snapshot of the next filling is being fetched")
    }
}
