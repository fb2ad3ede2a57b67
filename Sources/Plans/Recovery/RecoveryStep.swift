import Inspectors
package import Model

/// The long work of a recovery; it can be repeated from the start at any time.
package enum RecoveryWork: String, Sendable {
    /// Compares the data that is left; the members are stopped meanwhile.
    case survey
    /// Checks that a recovery is necessary, and that the disks have enough space for it.
    case check = "check of the quorum"
}

/// What a recovery needs done or read; the answers are in ``RecoveryFacts``.
package enum RecoveryEffect: Equatable, Sendable {
    /// Reads the state of a job (`job`); one that has ended is reported once.
    case collect(RecoveryWork)
    case start(RecoveryWork)
    /// Asks all hosts for members that the record lacks (`search`).
    case search
    case found(MemberSearch.Effect)
    case members(MemberEffect)
    /// Chooses a new name for the data directories and backups (`incarnation`).
    case planIncarnation
    /// Plans other hosts for the members of this record whose own do not answer (`members`), and then perhaps private
    /// client URLs (`fence`); `failure` says what has ended that.
    case planPlaces(EtcdCluster, plansFence: Bool)
}

/// What a pass has learned for a recovery; a field has a meaning only after its effect.
package struct RecoveryFacts: RoundFacts {
    package var done: [RecoveryEffect] = []
    package var job: JobState<RestoreProgress, RestoreResult> = .absent
    package var search: MemberSearch.Facts?
    package var incarnation: String = ""
    package var members: [MemberStatus] = []
    package var fence: [String: String] = [:]
    package var failure: (any Error)?

    package init() {}
}

/// Creates a cluster again whose majority lost its data.
///
/// The data that is left is compared first, and a user approves one choice. The cluster then gets a new incarnation:
/// its members keep their names and addresses, and are created from a snapshot of the chosen data as in every restore,
/// behind a fence and proven before clients reach them. The former data goes to quarantine and stays unchanged.
package enum RecoveryStep {
    package typealias Result = Step<EtcdCluster, RecoveryEffect>
    private typealias Pause = Awaited<RecoveryEffect>

    private static let pollInterval: Duration = .milliseconds(300)

    /// The next round up to the restore; the pass continues if the members may run, or if the restore is next.
    package static func step(_ cluster: EtcdCluster, _ facts: RecoveryFacts, now: Timestamp) -> Result {
        var step = Result(cluster)
        guard let recovery = cluster.status.recovery else { return step }
        do {
            switch recovery.phase {
            case .surveying: try survey(recovery, &step, facts, now)
            case .recovering where isRestoring(cluster):
                step.record.raiseMemoryLimits { _ in true }
                if [.pending, .fetching].contains(cluster.status.restore?.phase) {
                    try facts.after(.members(.quarantineFormerData))
                }
            case .recovering where isFailing(cluster): try giveUp(recovery.message, &step, facts, now)
            case .recovering: try approve(recovery, &step, facts, now)
            // The homes are empty after a failed attempt. Members started there would form an empty cluster.
            case .waiting, .failed: step.next = recovery.isBegun ? .settled : nil
            case .succeeded: break
            }
            if step.endsPass || isRestoring(cluster) { withdrawClaims(of: &step.record, at: now) }
            return step
        } catch {
            return error.step(cluster)
        }
    }

    /// Takes back all that was found about the members: they are not observed while a recovery has them.
    ///
    /// The request can come before the controller has noticed the loss, and a survey can take long.
    private static func withdrawClaims(of cluster: inout EtcdCluster, at now: Timestamp) {
        let isBegun = cluster.isRecoveryBegun
        guard isBegun || cluster.status.observedTime.map({ now - $0 > EtcdCluster.evidenceLimit }) ?? true else {
            return
        }
        let (reason, message) =
            isBegun
            ? ("Recovering", "the members are created again")
            : ("EvidenceOld", "the members are not observed while their data is compared")
        let ofService: [ConditionType] = [.ready, .available, .learnersReady]
        for type in ofService + [.consistent, .usersReady, .logged, .resourcesEnforced, .storageApplied]
        where cluster.status.conditions[type]?.status == .true {
            let status: ConditionStatus = isBegun && ofService.contains(type) ? .false : .unknown
            cluster.status.conditions.set(
                Condition(type, status, reason: reason, message: message), at: now,
                generation: cluster.metadata.generation)
        }
        for (index, summary) in cluster.status.inspections.enumerated() where summary.verdict.severity == nil {
            (cluster.status.inspections[index].verdict, cluster.status.inspections[index].message) = (.unknown, message)
        }
        if [.running, .standby, .degraded].contains(cluster.status.phase) {
            cluster.status.phase = isBegun ? .quorumLost : .unknown
        }
    }

    /// Whether the restore that creates the cluster again is under way.
    package static func isRestoring(_ cluster: EtcdCluster) -> Bool {
        cluster.status.recovery?.phase == .recovering && cluster.isRecoveryBegun
            && cluster.status.restore.map { ![.succeeded, .failed].contains($0.phase) } ?? false
    }

    /// Whether the restore has failed, and its copies are not in quarantine yet.
    private static func isFailing(_ cluster: EtcdCluster) -> Bool {
        cluster.status.recovery?.phase == .recovering && cluster.status.recovery?.restoreFailed == true
    }

    // MARK: Requests

    /// Begins the survey or the recovery that the annotation asks for.
    package static func takeRequest(_ cluster: EtcdCluster, now: Timestamp) -> Result {
        var step = Result(cluster)
        // An invalid request is reported with the other operations.
        guard let text = cluster.metadata.annotations[EtcdCluster.operationKey],
            var request = try? ClusterOperation(request: text), [.survey, .recover].contains(request.type)
        else { return step }
        // A survey would take the copies of a failed restore for data. A host that is lost must not block it for ever.
        if isFailing(cluster), let end = cluster.status.restore?.completionTime, now - end < .seconds(60) {
            return step
        }
        // A manifest with the annotation may be applied again.
        let isRepeated = !request.id.isEmpty && request.id == cluster.status.operation?.id
        // Without a quorum no other operation ends.
        guard
            isRepeated || cluster.status.operation?.state != .running
                || [.quorumLost, .failed].contains(cluster.status.phase)
        else { return step }
        step.record.metadata.annotations[EtcdCluster.operationKey] = nil
        guard !isRepeated else { return step }
        request.startTime = now.wholeSeconds
        step.record.status.operation = request
        var recovery = cluster.status.recovery ?? ClusterRecoveryStatus()
        if let problem = problem(of: cluster) {
            end(.failed, problem, &step, now)
            return step
        }
        if request.type == .survey {
            let begun = recovery.isBegun ? recovery.startTime : nil
            // A survey stops the members, after which their exits no longer show what is wrong with them.
            let outage = cluster.status.conditions[.ready].flatMap { $0.status == .true ? nil : $0.lastTransitionTime }
            let isSameOutage = recovery.surveyTime.map { $0 >= outage ?? now } ?? false
            let damaged = recovery.phase == .waiting && isSameOutage ? recovery.damagedMembers : []
            recovery = ClusterRecoveryStatus()
            (recovery.startTime, recovery.damagedMembers) = (begun, damaged)
            recovery.message = "comparing the data that is left"
        } else if let choice = SetBack.choice(in: request, of: cluster) {
            if let problem = SetBack.problem(with: choice, of: cluster) {
                end(.failed, problem, &step, now)
                return step
            }
            let begun: Timestamp? = recovery.isBegun ? recovery.startTime : nil
            recovery = ClusterRecoveryStatus()
            recovery.startTime = begun
            recovery.choices = [choice]
            recovery.approved = choice.name
            recovery.revisionBump = request.revisionBump
            recovery.phase = .recovering
            recovery.message = "building the earlier state from \(choice.name), before the members stop"
        } else {
            let usable = recovery.choices.filter { $0.revision != nil }.map(\.name)
            guard [.waiting, .failed].contains(recovery.phase), let name = request.members.first, usable.contains(name)
            else {
                let names = usable.joined(separator: ", ")
                end(.failed, "\"\(request.members.first ?? "")\" is no choice; the choices are: \(names)", &step, now)
                return step
            }
            (recovery.approved, recovery.revisionBump) = (name, request.revisionBump)
            recovery.phase = .recovering
            recovery.restoreFailed = nil
            recovery.message = "creating the cluster again from \(name)"
        }
        step.record.status.recovery = recovery
        step.normal(request.type == .survey ? "SurveyStarted" : "RecoveryStarted", recovery.message)
        return step
    }

    /// Why the cluster cannot be recovered, whatever is left of it; nil if it can.
    private static func problem(of cluster: EtcdCluster) -> String? {
        if let refusal = cluster.retirementRefusal { return refusal }
        if cluster.spec.provider == .imported { return "Lodestone does not run the members of an Imported cluster" }
        if cluster.spec.paused { return "the controller makes no changes because spec.paused is true" }
        if cluster.spec.hibernated { return "the members are stopped because spec.hibernated is true" }
        if cluster.status.clusterID.isEmpty, !cluster.isRecoveryBegun { return "the cluster has not formed yet" }
        return nil
    }

    /// Ends the operation that the user requested.
    private static func end(_ state: ClusterOperation.State, _ message: String, _ step: inout Result, _ now: Timestamp)
    {
        guard let type = step.record.status.operation?.type, [.survey, .recover].contains(type) else { return }
        step.record.status.operation?.state = state
        step.record.status.operation?.message = message
        step.record.status.operation?.completionTime = now.wholeSeconds
        let name = type == .survey ? "Survey" : "Recovery"
        guard state == .failed else { return step.normal("\(name)Succeeded", message) }
        step.error("\(name)Failed", message, at: now)
    }

    // MARK: Survey

    private static func survey(
        _ recovery: ClusterRecoveryStatus, _ step: inout Result, _ facts: RecoveryFacts, _ now: Timestamp
    ) throws(Pause) {
        try facts.after(.collect(.survey))
        if case .absent = facts.job, !recovery.isBegun {
            try facts.after(.search)
            var found = MemberSearch.step(step.record, facts.search)
            if found.endsPass {
                for effect in found.effects { try facts.after(.found(effect)) }
                found.effects = []
                step.include(found, as: RecoveryEffect.found)
                step.next = .again(
                    after: .zero, because: "the members that were found are stored before they are compared")
                return
            }
        }
        var recovery = recovery
        switch facts.job {
        case .absent, .cancelled, .waiting, .running:
            if !facts.job.isUnderway { try facts.after(.start(.survey)) }
            step.next = .again(after: pollInterval, because: "the data is being compared")
            return
        case .succeeded(let found):
            recovery.phase = .waiting
            (recovery.choices, recovery.damagedMembers) = (found.choices, found.damagedMembers)
            recovery.surveyTime = now.wholeSeconds
            recovery.message = summary(of: found.choices)
            step.record.status.recovery = recovery
            end(.succeeded, recovery.message, &step, now)
        case .failed(let error):
            (recovery.phase, recovery.message) = (.failed, "\(error)")
            refuse(recovery, for: error, &step, now)
        }
        step.next = .again(after: .zero, because: "the result of the comparison is stored")
    }

    /// The result of a survey in one sentence.
    static func summary(of choices: [RecoveryChoice]) -> String {
        let unread: String? = choices.first { $0.isUnreadStorage }?.message
        let extent: String = unread == nil ? "is left" : "was found"
        let end: String = unread.map { "; \($0)" } ?? ""
        guard let best = choices.first(where: { $0.revision != nil }) else { return "no usable data \(extent)\(end)" }
        guard best.lacksWritesOf.isEmpty else {
            let names: [String] = [best.name] + best.lacksWritesOf
            return "\(names.listed) have different histories; a user has to choose\(end)"
        }
        return "\(best.name) has the newest data that \(extent), with revision \(best.revision ?? 0)\(end)"
    }

    private static func refuse(
        _ recovery: ClusterRecoveryStatus, for error: any Error, _ step: inout Result, _ now: Timestamp
    ) {
        // A cluster that needs no recovery has none.
        let isNeedless: Bool = error is ChangeRefusal || recovery.choices.contains { $0.isPast == true }
        step.record.status.recovery = isNeedless && !recovery.isBegun ? nil : recovery
        end(.failed, "\(error)", &step, now)
    }

    // MARK: Recovery

    /// Gives up the former members, unless they can serve again.
    private static func approve(
        _ recovery: ClusterRecoveryStatus, _ step: inout Result, _ facts: RecoveryFacts, _ now: Timestamp
    ) throws(Pause) {
        try facts.after(.collect(.check))
        switch facts.job {
        case .absent, .cancelled, .waiting, .running:
            if !facts.job.isUnderway { try facts.after(.start(.check)) }
            step.next = .again(after: pollInterval, because: "the quorum is being checked")
        case .failed(let error):
            var recovery = recovery
            (recovery.phase, recovery.message) = (.waiting, "\(error)")
            refuse(recovery, for: error, &step, now)
            step.next = .again(after: .zero, because: "the refusal is stored")
        case .succeeded:
            try facts.after(.members(.stopReachable), .planIncarnation)
            let former = step.record
            step.record.status.recovery?.startTime = recovery.startTime ?? now.wholeSeconds
            beginAgain(&step.record, as: facts.incarnation)
            let survivor = step.record.recoveredChoice.flatMap { $0.isBackup ? nil : $0 }
            try facts.after(.planPlaces(step.record, plansFence: survivor != nil))
            if let problem = facts.failure as? AccessProblem, problem.reason == Placement.unfit {
                var recovery = recovery
                (step.record, recovery.phase) = (former, .waiting)
                refuse(recovery, for: problem, &step, now)
                step.next = .again(after: .zero, because: "the refusal is stored")
                return
            }
            (step.record.status.members, step.failure) = (facts.members, facts.failure)
            // Without its fence, the restore would look for a backup instead. The next pass begins again.
            // It also does until the pool has new Pods, because the restore would keep the silent ones.
            let awaitsPod = (step.failure as? AccessProblem)?.reason == Placement.waiting
            if step.failure != nil, survivor != nil || awaitsPod { step.record = former }
            guard step.failure == nil else { return }
            if let survivor {
                var restore = ClusterRestoreStatus()
                (restore.phase, restore.startTime) = (.fetching, now.wholeSeconds)
                (restore.backup, restore.fence) = (survivor.name, facts.fence)
                step.record.status.restore = restore
            }
            step.next = .again(after: .zero, because: "the new incarnation is stored before the former data is moved")
        }
    }

    /// The settings with which all members start again: an older etcd cannot read data of a newer one.
    private static func newestSettings(of cluster: EtcdCluster) -> MemberSettings? {
        let settings = cluster.plannedMembers.compactMap { member -> MemberSettings? in
            var own = member.settings
            // Flags that a member was still trying may keep etcd from starting.
            if let former = member.formerSettings, former.version == own?.version { own?.takeOptions(of: former) }
            return own
        }
        return settings.max {
            EtcdVersion($0.version) ?? EtcdVersion(0, 0, 0) < EtcdVersion($1.version) ?? EtcdVersion(0, 0, 0)
        }
    }

    /// Forgets the former members except for their names, addresses and settings.
    private static func beginAgain(_ cluster: inout EtcdCluster, as incarnation: String) {
        let newest: MemberSettings? = newestSettings(of: cluster)
        var status = cluster.status
        status.members = cluster.plannedMembers.map { member in
            var fresh = member.joining(for: .repair)
            fresh.joiningFor = nil
            fresh.settings = newest ?? member.settings
            return fresh
        }
        // They join the new cluster when it serves.
        status.learners = status.learners.map(\.awaitingReturn)
        status.incarnation = incarnation
        (status.clusterID, status.leader, status.readyMembers) = ("", "", 0)
        (status.action, status.rollout, status.restore) = (nil, nil, ClusterRestoreStatus())
        (status.observedTime, status.alarms) = (nil, [])
        status.conditions.removeAll { $0.type == .slow }
        cluster.status = status
        cluster.metadata.annotations[EtcdCluster.acceptedClusterID] = nil
    }

    /// The spec with which the members are created again: a restore, and the version and settings that they had.
    ///
    /// The addresses stay, so the revision is raised unless the chosen data is known to have every write.
    package static func restoringSpec(of cluster: EtcdCluster) -> EtcdClusterSpec {
        var (spec, restore) = (cluster.spec, ClusterRestore())
        if let choice = cluster.recoveredChoice, let incarnation = choice.incarnation {
            restore = cluster.latestRestore(of: incarnation)
            restore.backup = choice.name
        } else if let choice = cluster.recoveredChoice, choice.isBackup {
            restore.backupRef = LocalReference(name: choice.name)
            if choice.isPast == true { restore.revision = choice.revision } else { restore.latest = true }
        }
        restore.revisionBump = cluster.recoveredChoice?.revisionBump(wish: cluster.status.recovery?.revisionBump)
        spec.restore = restore
        spec.version = newestSettings(of: cluster)?.version ?? spec.version
        return spec
    }

    /// Shows the progress after a step of the restore, and ends the recovery if that has succeeded.
    package static func conclude(_ cluster: EtcdCluster, now: Timestamp) -> Result {
        var step = Result(cluster)
        let message = cluster.status.restore?.message ?? ""
        step.record.status.recovery?.message = message
        switch cluster.status.restore?.phase {
        case .succeeded:
            step.record.status.recovery?.phase = .succeeded
            step.record.status.recovery?.completionTime = now.wholeSeconds
            end(.succeeded, message, &step, now)
        // A restore that continued without its copies would wait for its members for ever.
        case .failed:
            step.record.status.recovery?.restoreFailed = true
            step.next = .again(after: .zero, because: "the failure is stored before the copies are moved")
        default: break
        }
        return step
    }

    /// Ends a recovery whose restore has failed, and empties the homes for another attempt.
    private static func giveUp(_ message: String, _ step: inout Result, _ facts: RecoveryFacts, _ now: Timestamp)
        throws(Pause)
    {
        try facts.after(.members(.quarantineData(reason: "the recovery failed: \(message)", isComplete: false)))
        let metadata = step.record.metadata
        step.record.status.clusterID = ""
        step.record.status.recovery?.phase = .failed
        step.record.status.recovery?.completionTime = now.wholeSeconds
        let text =
            "\(message.hasSuffix(".") ? String(message.dropLast()) : message). The former data is unchanged in "
            + "quarantine; choose again with \(metadata.command("recover \(metadata.name)"))"
        step.record.status.conditions.set(
            Condition(.ready, .false, reason: "RecoveryFailed", message: text), at: now, generation: metadata.generation
        )
        end(.failed, text, &step, now)
        let isRequested = metadata.annotations[EtcdCluster.operationKey] != nil
        step.next = isRequested ? .again(after: .zero, because: "a request has waited for the end") : .settled
    }
}
