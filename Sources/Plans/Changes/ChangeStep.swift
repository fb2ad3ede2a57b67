import Inspectors
import Model

/// How the members of a cluster follow its spec and are repaired.
///
/// A change is decided from an observation, stored, and made by a job in a later pass. A change that was stored but not
/// made is decided again, so a restarted controller repeats nothing.
struct ChangeStep {
    typealias Result = Step<EtcdCluster, ChangeEffect>

    static let interval: Duration = .seconds(1)

    private(set) var step: Result
    /// When the following step is due; nil if there is none.
    private(set) var wait: Duration?
    private let now: Timestamp

    init(_ cluster: EtcdCluster, at now: Timestamp) { (step, self.now) = (Result(cluster), now) }

    private var cluster: EtcdCluster {
        get { step.record }
        _modify { yield &step.record }
    }

    /// Remembers the revision, and begins a requested operation.
    ///
    /// - Returns: Whether the members may be changed in this pass.
    mutating func prepare(_ backups: [EtcdBackup]) -> Bool {
        MaintenanceProgress.rememberRevision(&cluster, at: now)
        if RolloutProgress.retry(&step, at: now) || OperationProgress.begin(&step, backups, at: now) {
            wait = .zero
            return false
        }
        guard cluster.spec.provider == .local || cluster.isCaredFor, !cluster.status.clusterID.isEmpty else {
            cluster.status.disruption = nil
            return false
        }
        guard cluster.spec.paused else { return true }
        // A restart or a defragmentation that has begun continues during a pause.
        if PlannedWork(on: cluster, at: now) == nil { cluster.status.disruption = nil }
        MaintenanceProgress.end("Paused", "spec.paused is true", &step, at: now)
        cluster.status.observedGeneration = cluster.metadata.generation
        return false
    }

    // MARK: The stored change

    /// Follows the job of the stored change.
    ///
    /// The job of a change that was given up, for example by a pause, is awaited too, and its result is dropped.
    /// Otherwise the next change would run beside it, or take its result for the own one.
    mutating func follow(_ job: JobState<Never, ChangeResult>, at time: Timestamp) {
        if case .absent = job { return }
        wait = job.isUnderway ? Self.interval : .zero
        guard !job.isUnderway else { return }
        step.effects.append(.conclude)
        guard var action = cluster.status.action else { return }
        switch job {
        case .succeeded(let result):
            settle(action, result, at: time)
            // The process of a removed member ends a moment later, which is no failure. The next action is its retirement.
            cluster.status.action = action.type == .remove ? action : nil
        case .failed(is YoungMembership):
            // etcd accepts the next change a few seconds after the last one.
            action.message = "waiting until etcd accepts the next change"
            action.retryTime = now + .seconds(1)
            cluster.status.action = action
        case .failed(let error):
            action.failures += 1
            action.message = "\(error)"
            // A refusal changed nothing, and its cause, such as a slow read, may be over soon.
            let backoff = Backoff(first: .seconds(2), cap: .seconds(error is ChangeRefusal ? 10 : 60))
            action.retryTime = now + backoff.delay(afterFailures: action.failures)
            cluster.status.action = action
            if action.failures == 3 { step.warning("\(action.type.rawValue)Failed", "\(action.member): \(error)") }
        default: break
        }
    }

    /// Stores what a change has done.
    private mutating func settle(_ action: ClusterAction, _ result: ChangeResult, at time: Timestamp) {
        step.normal((action.member.isEmpty ? "" : "Member") + action.type.event, result.message)
        if action.type == .cancelDowngrade { cluster.status.downgradingTo = nil }
        OperationProgress.note(action, result.message, &cluster)
        MaintenanceProgress.note(action, &cluster, at: time)
        LearnerProgress.note(action, result, &step)
        guard let index = cluster.status.members.firstIndex(where: { $0.name == action.member }) else { return }
        let member = cluster.status.members[index]
        switch action.type {
        case .join: cluster.status.members[index].id = result.memberID
        case .promote: cluster.status.members[index].joiningFor = nil
        case .retire where action.cause == .size || action.cause == .placement:
            cluster.status.members.remove(at: index)
            step.effects.append(.retirePorts(member))
        // A replacement has the name and the addresses of the member, so clients keep their endpoints.
        case .retire:
            cluster.status.members[index] = member.joining(for: .repair)
            cluster.status.members[index].settings = cluster.settingsOfNewMember(member.settings)
        case .restart:
            cluster.status.members[index].unhealthyTime = nil
            let mayBeOneWay: Bool = member.settings?.needsSlowStart ?? false
            cluster.status.members[index].oneWayStarts = mayBeOneWay ? (member.oneWayStarts ?? 0) + 1 : nil
            if member.formerSettings != nil { cluster.status.rollout?.memberTime = time.wholeSeconds }
        case .changePeerURL where result.peerURL == member.otherPeerURL: cluster.status.members[index].move()
        default: break
        }
    }

    // MARK: Decisions

    mutating func decide(_ facts: DecisionFacts, _ observed: ClusterStatusBuilder) -> DisruptionPlan {
        let verdict: MemberVerdict = MemberVerdict(of: observed.inspections)
        // A verdict from before the last start may be about data that was replaced.
        let compared = observed.inspections.first { $0.spec.type == .consistency }?.status.lastRunTime
        let outvoted = (cluster.status.members + cluster.status.learners).filter { member in
            guard let compared, let start = member.startTime, compared > start else { return false }
            return verdict.learners.contains(member.name) || verdict.dispute == nil && verdict.outvoted.includes(member)
        }
        var situation = ClusterSituation(
            spec: cluster.status.isFollowing ? cluster.standbySpec : cluster.spec,
            generation: cluster.metadata.generation, status: cluster.status, health: observed.health,
            installed: facts.installed, now: now)
        (situation.processes, situation.outvoted) = (observed.processes, Set(outvoted.map(\.name)))
        situation.learnerProcesses = observed.learnerProcesses
        situation.differences = verdict.differing.differences
        situation.outvotedTime = observed.inspections.filter { $0.status.verdict == .diverged }.flatMap(
            \.status.findings
        )
        .filter { $0.severity == .critical }.compactMap(\.since).min()
        // A cluster that shrinks before its majority is proven could keep just the wrong member.
        let isAtRisk: Bool = verdict.dispute != nil && situation.voters.count > situation.size
        situation.isUndecided =
            situation.voters.count > 1
            && situation.voters.contains { (isAtRisk ? verdict.differing : verdict.disputed).includes($0) }
        situation.isAlarmRefuted = AgreementProof.exists(
            among: observed.inspections, for: situation.voters, of: cluster)
        (situation.upgrade, situation.oldClients) = (facts.upgrade, facts.oldClients)
        (situation.placement, situation.metadata) = (facts.placement, cluster.metadata)
        situation.awaitedWave = PacedChange.hold(of: cluster, among: facts.rollouts)
        situation.upgrade.backups.removeAll { !RolloutProgress.counts($0, for: cluster) }
        cluster.status.maintenance?.sizeAtAlarm = situation.sizeAtAlarm
        if situation.needsProposal { step.effects.append(.proposeNothing) }
        let decision = DowngradePlan(situation: situation).preceding(ClusterPlan(situation: situation).next())
        return DisruptionPlan(situation: situation, decision: situation.awaitingWave(after: decision))
    }

    /// Ends a turn in the budget of disruption that is over, and returns the request for the next one.
    mutating func review(_ plan: DisruptionPlan) -> ClusterDisruption? { DisruptionStep.review(plan, &cluster) }

    mutating func carryOut(_ decision: ClusterPlan.Decision, _ facts: ChangeFacts) {
        wait = .zero
        switch decision {
        case .done where cluster.status.isFollowing && cluster.standbySpec.tls != cluster.spec.tls:
            cluster.status.action = nil
            pause("Following", "spec.tls applies when the cluster serves clients", for: nil)
        case .requireTLS(let reason) where cluster.status.isFollowing:
            pause("Following", "a standby gets no TLS, which a member on another machine needs: \(reason)", for: nil)
        case .done:
            finish()
            wait = nil
        case .wait(let reason, let message): pause(reason, message, for: WaitPace.pause(for: cluster, at: now))
        case .hold(let reason, let message): pause(reason, message, for: nil)
        case .stop(let reason, let message):
            cluster.status.action = nil
            if cluster.status.conditions[.progressing]?.reason != reason { step.error(reason, message, at: now) }
            cluster.showProgress(reason, message, isUnderway: false, at: now)
            cluster.noteOperation("Error", message, at: now)
            wait = nil
        case .extend(let reason):
            guard var member = facts.newMember else { break }
            member.settings = cluster.settingsOfNewMember(member.settings)
            cluster.status.members.append(member)
            cluster.beginChange(.size, "adding \(member.name): \(reason)", at: now)
        case .learner(let next): LearnerProgress.carryOut(next, facts.newMember, &cluster, at: now)
        case .requireTLS(let reason):
            cluster.requireTLS()
            cluster.beginChange(
                .certificates, "the members get TLS before one runs on another machine: \(reason)", at: now)
        case .configure(let name, _, .version) where facts.areUsersChanging:
            pause("UsersChanging", "\(name) gets its version when the users are applied", for: Self.interval)
        case .configure(let name, let settings, let cause):
            RolloutProgress.configure(name, settings, cause, &cluster, at: now)
        case .endMaintenance(let reason, let message): MaintenanceProgress.end(reason, message, &step, at: now)
        case .complete(let state, let message): OperationProgress.end(state, message, &step, at: now)
        case .accept(let name): cluster.update(member: name) { $0.formerSettings = nil }
        case .revert(let name, let reason, let message): RolloutProgress.revert(name, reason, message, &step, at: now)
        case .rollout(let next): wait = RolloutProgress.carryOut(next, &step, at: now)
        case .act(let action):
            if action.type == .defragment, let reader = MaintenanceProgress.reader(of: cluster, facts) {
                // A backup can take long, and other clusters can use the turn meanwhile.
                if cluster.status.disruption?.cause == .maintenance { cluster.status.disruption = nil }
                return pause("MembersBusy", reader, for: Self.interval * 2)
            }
            act(action)
        }
    }

    private mutating func pause(_ reason: String, _ message: String, for time: Duration?) {
        cluster.showProgress(reason, message, at: now)
        wait = time
    }

    /// Stores a new change, or makes the one that is stored.
    private mutating func act(_ action: ClusterAction) {
        guard let stored = cluster.status.action, stored.isSame(as: action) else {
            cluster.status.action = action
            step.record.status.action?.startTime = now.wholeSeconds
            cluster.beginChange(action.cause, action.reason, at: now)
            if action.cause == .maintenance { MaintenanceProgress.begin(&cluster, at: now) }
            return
        }
        if let retry = stored.retryTime, now < retry {
            return pause(
                stored.cause.rawValue, "\(stored.reason); \(stored.message)", for: min(retry - now, Self.interval * 5))
        }
        step.effects.append(.make(stored))
        wait = Self.interval
    }

    private mutating func finish() {
        cluster.status.action = nil
        cluster.status.observedGeneration = cluster.metadata.generation
        if cluster.status.rollout != nil, cluster.status.rollout?.completionTime == nil {
            step.record.status.rollout?.completionTime = now.wholeSeconds
            if cluster.status.rollout?.stopReason.isEmpty ?? false { cluster.status.rollout?.message = "" }
        }
        let former = cluster.status.conditions[.progressing]
        let message = "the members match the spec"
        cluster.showProgress("UpToDate", message, isUnderway: false, at: now)
        guard let former, former.reason != "UpToDate" else { return }
        cluster.noteOperation("Succeeded", cluster.status.lastOperation?.description ?? message, at: now)
        step.normal("UpToDate", message)
    }
}

/// How a change shows in the status.
extension EtcdCluster {
    mutating func beginChange(_ cause: ClusterAction.Cause, _ message: String, at now: Timestamp) {
        showProgress(cause.rawValue, message, at: now)
        noteOperation("Processing", message, type: cause.rawValue, at: now)
    }

    mutating func showProgress(_ reason: String, _ message: String, isUnderway: Bool = true, at now: Timestamp) {
        status.conditions.set(
            Condition(.progressing, isUnderway ? .true : .false, reason: reason, message: message), at: now,
            generation: metadata.generation)
    }

    fileprivate mutating func noteOperation(_ state: String, _ message: String, type: String? = nil, at now: Timestamp)
    {
        let last = status.lastOperation
        guard last?.description != message || last?.state != state else { return }
        status.lastOperation = LastOperation(
            type: type ?? last?.type ?? "", state: state, description: message, at: now)
    }

    mutating func update(member name: String, _ change: (inout MemberStatus) -> Void) {
        guard let index = status.members.firstIndex(where: { $0.name == name }) else { return }
        change(&status.members[index])
    }

    /// The settings with which a planned member joins: the version, the flags and the quota of those that serve.
    ///
    /// It gets what the spec changes together with them. They can return to their former settings if etcd rejects the new
    /// ones, but a new member could never start.
    func settingsOfNewMember(_ planned: MemberSettings?) -> MemberSettings? {
        let present = plannedMembers.filter { !$0.isJoining }.compactMap { member in
            // Settings that a member is still trying come last.
            let rank = member.formerSettings == nil ? 0 : 1
            return member.settings.flatMap { own in EtcdVersion(own.version).map { (($0, rank), own) } }
        }
        // During a downgrade, only the newer version can be sure to join.
        let newer = present.filter { member in
            EtcdVersion(spec.version ?? "").map { VersionReturn.of(from: member.0.0, to: $0) } == .downgrade
        }
        guard var settings = planned, let model = (newer.isEmpty ? present : newer).min(by: { $0.0 < $1.0 })?.1
        else { return planned }
        settings.version = model.version
        settings.takeOptions(of: model)
        return settings
    }
}

extension ClusterAction.Kind {
    /// The end of the event's reason: `MemberJoined`.
    fileprivate var event: String {
        switch self {
        case .join: "Joined"
        case .promote: "Promoted"
        case .moveLeader: "SteppedDown"
        case .remove: "Removed"
        case .retire: "Retired"
        case .restart: "Restarted"
        case .changePeerURL: "Moved"
        case .disarm: "Disarmed"
        case .compact: "Compacted"
        case .defragment: "Defragmented"
        case .enableDowngrade: "DowngradeEnabled"
        case .cancelDowngrade: "DowngradeEnded"
        case .stop: "Stopped"
        }
    }
}
