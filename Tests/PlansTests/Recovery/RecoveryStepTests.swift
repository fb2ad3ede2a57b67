import Model
import Testing

@testable import Plans

/// The order in which a recovery gives up members and data.
struct RecoveryStepTests {
    private static let now = Timestamp(secondsSinceEpoch: 1000)

    /// A cluster whose user has approved the data of `orders-0`, which lacks writes.
    private static var approved: EtcdCluster {
        var (cluster, recovery, choice) = (EtcdCluster(), ClusterRecoveryStatus(), RecoveryChoice())
        cluster.metadata = ObjectMeta(name: "orders", namespace: "default")
        (cluster.status.incarnation, cluster.status.clusterID) = ("old", "c1")
        (choice.name, choice.revision, choice.loss) = ("orders-0", 7, .unknown)
        (recovery.phase, recovery.choices, recovery.approved) = (.recovering, [choice], choice.name)
        cluster.status.recovery = recovery
        return cluster
    }

    /// The last round, and the effects before it.
    private static func rounds(_ cluster: EtcdCluster, job: JobState<RestoreProgress, RestoreResult> = .absent)
        -> (step: RecoveryStep.Result, effects: [RecoveryEffect])
    {
        var facts = RecoveryFacts()
        (facts.job, facts.incarnation) = (job, "new")
        var step = RecoveryStep.step(cluster, facts, now: now)
        while let effect = step.effects.first {
            #expect(step.record == cluster)
            facts.done.append(effect)
            step = RecoveryStep.step(cluster, facts, now: now)
        }
        return (step, facts.done)
    }

    @Test("Members stop before they are given up, and their data moves only after that is stored")
    func order() {
        let begun = Self.rounds(Self.approved, job: .succeeded(RestoreResult()))
        #expect(begun.effects.prefix(3) == [.collect(.check), .members(.stopReachable), .planIncarnation])
        #expect(begun.effects.count == 4 && begun.step.endsPass)
        let cluster = begun.step.record
        #expect(cluster.status.incarnation == "new" && cluster.status.clusterID.isEmpty)
        let restoring = Self.rounds(cluster)
        #expect(restoring.effects == [.members(.quarantineFormerData)] && !restoring.step.endsPass)
        #expect(RecoveryStep.restoringSpec(of: cluster).restore?.revisionBump == RevisionRaise.usual)
    }

    @Test(
        "The members are not given up before the places for the data of a survivor are planned, or new Pods run",
        arguments: [("PortsExhausted", false), (Placement.waiting, true)])
    func failedPlan(reason: String, isBackup: Bool) {
        var (facts, cluster) = (RecoveryFacts(), Self.approved)
        cluster.status.recovery?.choices[0].isBackup = isBackup
        (facts.job, facts.incarnation) = (.succeeded(RestoreResult()), "new")
        facts.failure = AccessProblem(reason: reason, description: "")
        var step = RecoveryStep.step(cluster, facts, now: Self.now)
        while let effect = step.effects.first {
            facts.done.append(effect)
            step = RecoveryStep.step(cluster, facts, now: Self.now)
        }
        #expect(step.failure != nil && step.record.status.incarnation == "old" && !step.record.isRecoveryBegun)
    }

    @Test("A check that fails touches no member; only a refusal ends the recovery", arguments: [true, false])
    func failedCheck(isRefusal: Bool) {
        let error: any Error =
            isRefusal
            ? ChangeRefusal(reason: "QuorumServes", description: "") : AccessProblem(reason: "", description: "")
        let result = Self.rounds(Self.approved, job: .failed(error))
        #expect(result.effects == [.collect(.check)] && result.step.record.status.incarnation == "old")
        #expect(result.step.record.status.recovery?.phase == (isRefusal ? nil : .waiting))
    }

    @Test(
        "The copies of a failed restore go to quarantine after the failure is stored, and a new approval begins again")
    func failedRestore() {
        var cluster = Self.rounds(Self.approved, job: .succeeded(RestoreResult())).step.record
        cluster.status.restore?.phase = .failed
        cluster.status.restore?.message = "other keys"
        let shown = RecoveryStep.conclude(cluster, now: Self.now)
        #expect(shown.effects.isEmpty && shown.endsPass && shown.record.status.recovery?.phase == .recovering)
        let ended = Self.rounds(shown.record)
        #expect(
            ended.effects == [.members(.quarantineData(reason: "the recovery failed: other keys", isComplete: false))])
        #expect(ended.step.record.status.recovery?.phase == .failed && ended.step.next == .settled)
        var (again, request) = (ended.step.record, ClusterOperation())
        (request.type, request.members) = (.recover, ["orders-0"])
        again.metadata.annotations[EtcdCluster.operationKey] = request.request
        #expect(
            Self.rounds(RecoveryStep.takeRequest(again, now: Self.now).record).effects == [
                .collect(.check), .start(.check),
            ])
    }

    @Test("A survey that waited during a restore begins only after the failed copies are in quarantine")
    func waitingSurvey() {
        var cluster = Self.rounds(Self.approved, job: .succeeded(RestoreResult())).step.record
        var request = ClusterOperation()
        request.type = .survey
        cluster.metadata.annotations[EtcdCluster.operationKey] = request.request
        cluster.status.phase = .failed
        cluster.status.restore?.phase = .failed
        cluster.status.restore?.message = "other keys"
        cluster.status.restore?.completionTime = Self.now
        let shown = RecoveryStep.conclude(cluster, now: Self.now).record
        #expect(RecoveryStep.takeRequest(shown, now: Self.now).record == shown)
        let ended = Self.rounds(shown).step
        #expect(ended.record.status.recovery?.phase == .failed && ended.endsPass && ended.next != .settled)
        #expect(RecoveryStep.takeRequest(ended.record, now: Self.now).record.status.recovery?.phase == .surveying)
        let late = RecoveryStep.takeRequest(shown, now: Self.now + .seconds(60))
        #expect(late.record.status.recovery?.phase == .surveying)
    }

    @Test("After a failed attempt no member starts in the empty homes", arguments: [true, false])
    func failedAttempt(isBegun: Bool) {
        var cluster = Self.approved
        cluster.status.recovery?.phase = .failed
        cluster.status.recovery?.startTime = isBegun ? Self.now : nil
        #expect(Self.rounds(cluster).step.next == (isBegun ? .settled : nil))
    }

    @Test(
        "A cluster that was last seen serving does not stay green during its recovery",
        arguments: [
            (false, 10, ConditionStatus.true, ClusterPhase.running), (false, 200, .unknown, .unknown),
            (true, 10, .false, .quorumLost),
        ])
    func claims(isChecked: Bool, age: Int, expected: ConditionStatus, phase: ClusterPhase) {
        var cluster = Self.approved
        (cluster.status.phase, cluster.status.observedTime) = (.running, Self.now + .seconds(-age))
        for type in [ConditionType.ready, .available] {
            cluster.status.conditions.set(Condition(type, .true, reason: "", message: ""), at: Self.now, generation: 1)
        }
        let status = Self.rounds(cluster, job: isChecked ? .succeeded(RestoreResult()) : .waiting).step.record.status
        #expect(status.conditions.map(\.status) == [expected, expected] && status.phase == phase)
    }
}
