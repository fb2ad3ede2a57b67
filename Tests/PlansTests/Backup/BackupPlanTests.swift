import Model
import Testing

@testable import Plans

struct BackupPlanTests {
    static let start = Timestamp(secondsSinceEpoch: 1_795_237_200)
    /// Later than all backups here.
    static let now = start + .seconds(86400)

    static func backup(
        _ phase: BackupPhase, minutes: Int64, revision: Int64 = 1, scheduled: Bool = true, incarnation: String = "a"
    ) -> EtcdBackup {
        var backup = EtcdBackup()
        backup.metadata = ObjectMeta(name: "b-\(minutes)")
        if scheduled { backup.metadata.labels[EtcdBackup.scheduledLabel] = "true" }
        backup.status.phase = phase
        backup.status.revision = revision
        backup.status.incarnation = incarnation
        backup.status.message = "disk full"
        if phase == .succeeded || phase == .failed {
            backup.status.completionTime = start + .seconds(minutes * 60)
        }
        return backup
    }

    static func policy(interval: Duration? = .seconds(3600), schedule: String? = nil) -> BackupPolicy {
        var policy = BackupPolicy()
        policy.interval = interval
        policy.schedule = schedule
        return policy
    }

    private func due(_ backups: [EtcdBackup], _ policy: BackupPolicy, afterMinutes minutes: Int64) -> Int64? {
        let plan = BackupSchedulePlan(backups, incarnation: "a", at: Self.now)
        return plan.due(by: policy, at: Self.start + .seconds(minutes * 60)).map {
            ($0 - Self.start).components.seconds / 60
        }
    }

    @Test("The first backup is due at once, by interval or by schedule")
    func first() {
        #expect(due([], Self.policy(), afterMinutes: 5) == 5)
        #expect(due([], Self.policy(interval: nil, schedule: "0 3 * * *"), afterMinutes: 5) == 5)
    }

    @Test("The plan has no backup only if none was completed, attempted or started")
    func none() {
        #expect(BackupSchedulePlan([], incarnation: "a", at: Self.now).hasNone)
        #expect(
            BackupSchedulePlan([Self.backup(.succeeded, minutes: 0, incarnation: "b")], incarnation: "a", at: Self.now)
                .hasNone)
        for phase in [BackupPhase.succeeded, .failed, .running, .pending] {
            #expect(!BackupSchedulePlan([Self.backup(phase, minutes: 0)], incarnation: "a", at: Self.now).hasNone)
        }
    }

    @Test("Jitter delays each backup of a cluster by the same share, which differs between clusters")
    func jitter() {
        var policy = Self.policy(interval: nil, schedule: "0 3 * * *")
        policy.jitter = .seconds(3600)
        let without = Self.policy(interval: nil, schedule: "0 3 * * *")
        let shares = (0..<200).map { StableHash.share(of: "incarnation-\($0)") }
        #expect(shares.allSatisfy { (0..<1).contains($0) } && Set(shares).count == 200)
        #expect(shares.count { $0 < 0.5 } > 60 && shares.count { $0 > 0.5 } > 60)
        let backups = [Self.backup(.succeeded, minutes: 0)]
        let plan = BackupSchedulePlan(backups, incarnation: "a", at: Self.now)
        let (late, early) = (plan.due(by: policy, at: Self.start), plan.due(by: without, at: Self.start))
        let delay = late.flatMap { late in early.map { late - $0 } }
        #expect(delay == .seconds(Int64(3600 * StableHash.share(of: "a"))))
        // The first backup still starts at once.
        #expect(due([], policy, afterMinutes: 5) == 5)
    }

    @Test(
        "Jitter that is longer than the time between two backups skips none of them",
        arguments: [0, 3600, 86400] as [Int64])
    func longJitter(seconds: Int64) throws {
        var policy = Self.policy(interval: nil, schedule: "0 * * * *")
        policy.jitter = .seconds(seconds)
        let incarnation = try #require(
            (0..<100).map { "incarnation-\($0)" }.first { StableHash.share(of: $0) > 0.5 })
        var last = Self.backup(.succeeded, minutes: 0, incarnation: incarnation)
        var times: [Timestamp] = []
        for _ in 0..<4 {
            let plan = BackupSchedulePlan([last], incarnation: incarnation, at: Self.now + .seconds(86400))
            let due = try #require(plan.due(by: policy, at: Self.start))
            times.append(due)
            // The backup takes a minute.
            last.status.completionTime = due + .seconds(60)
        }
        #expect(zip(times, times.dropFirst()).allSatisfy { $1 - $0 == .seconds(3600) })
    }

    @Test("The interval counts from the last good backup")
    func interval() {
        let backups = [Self.backup(.succeeded, minutes: 0), Self.backup(.succeeded, minutes: 30)]
        #expect(due(backups, Self.policy(), afterMinutes: 40) == 90)
    }

    @Test("A schedule is due at its next time after the last good backup, also if that time has passed")
    func schedule() {
        // The start is 05:00; the schedule fires at 05:30.
        let policy = Self.policy(interval: nil, schedule: "30 * * * *")
        #expect(due([Self.backup(.succeeded, minutes: 0)], policy, afterMinutes: 10) == 30)
        #expect(due([Self.backup(.succeeded, minutes: 0)], policy, afterMinutes: 300) == 30)
    }

    @Test("Backups of another incarnation of the cluster are ignored")
    func otherIncarnation() {
        #expect(due([Self.backup(.succeeded, minutes: 0, incarnation: "b")], Self.policy(), afterMinutes: 5) == 5)
    }

    @Test("No backup is due while one is running, or while backups are suspended")
    func waiting() {
        #expect(due([Self.backup(.running, minutes: 0)], Self.policy(), afterMinutes: 5) == nil)
        #expect(due([Self.backup(.pending, minutes: 0)], Self.policy(), afterMinutes: 5) == nil)
        #expect(due([Self.backup(.running, minutes: 0, scheduled: false)], Self.policy(), afterMinutes: 5) == 5)
        var suspended = Self.policy()
        suspended.suspend = true
        #expect(due([], suspended, afterMinutes: 5) == nil)
    }

    @Test("After failures the delay grows up to a maximum")
    func failures() {
        let failures = (0..<20).map { Self.backup(.failed, minutes: Int64($0)) }
        #expect(due([failures[0]], Self.policy(), afterMinutes: 1) == 1)
        #expect(due(Array(failures[0...2]), Self.policy(), afterMinutes: 2) == 4)
        #expect(due(failures, Self.policy(), afterMinutes: 20) == 49)
    }

    @Test("The condition distinguishes a good, an overdue, a failed and a missing backup")
    func condition() {
        func status(_ backups: [EtcdBackup], afterMinutes minutes: Int64) -> (ConditionStatus, String) {
            let condition = BackupSchedulePlan(backups, incarnation: "a", at: Self.now).condition(
                by: Self.policy(), at: Self.start + .seconds(minutes * 60))
            return (condition.status, condition.reason)
        }
        #expect(status([], afterMinutes: 1) == (.unknown, "NoneYet"))
        #expect(status([Self.backup(.failed, minutes: 0)], afterMinutes: 1) == (.false, "BackupFailed"))
        #expect(status([Self.backup(.succeeded, minutes: 0)], afterMinutes: 30) == (.true, "BackupSucceeded"))
        #expect(status([Self.backup(.succeeded, minutes: 0)], afterMinutes: 130) == (.false, "BackupOverdue"))
        #expect(
            status([Self.backup(.succeeded, minutes: 0), Self.backup(.failed, minutes: 9)], afterMinutes: 30)
                == (.false, "BackupFailed"))
    }

    @Test("The change log is kept from the lowest revision on, also if the clock was wrong during a backup")
    func oldestByRevision() {
        var place = BackupStorageSpec()
        place.path = "/a"
        let ahead = Int64(86400 * 3 / 60)
        let all: [(Int64, Int64)] = [(ahead, 300), (10, 100), (20, 200), (5, 50)]
        let backups = all.map { minutes, revision in
            var backup = Self.backup(.succeeded, minutes: minutes, revision: revision)
            backup.status.storage = revision == 50 ? BackupStorageSpec() : place
            return backup
        }
        let plan = BackupSchedulePlan(backups, incarnation: "a", at: Self.now)
        #expect(plan.oldest(in: place)?.status.revision == 100)
        place.path = "/b"
        #expect(plan.oldest(in: place) == nil)
    }

    @Test("The newest good backup is found by time, never by name")
    func newest() {
        let backups = [2, 10, 9, 1].map { Self.backup(.succeeded, minutes: $0, revision: $0 * 100) }
        #expect(
            BackupSchedulePlan(backups, incarnation: "a", at: Self.now).good.map(\.status.revision) == [
                1000, 900, 200, 100,
            ])
    }

    @Test(
        "A schedule is overdue after two missed times, even without a failure", arguments: [(60, true), (125, false)])
    func missedSchedule(minutes: Int64, isReady: Bool) {
        let plan = BackupSchedulePlan([Self.backup(.succeeded, minutes: 0)], incarnation: "a", at: Self.now)
        let condition = plan.condition(
            by: Self.policy(interval: nil, schedule: "0 * * * *"), at: Self.start + .seconds(minutes * 60))
        #expect(condition.status == (isReady ? .true : .false), "\(condition)")
        #expect(isReady || condition.reason == "BackupOverdue")
    }

    @Test("If the newest backup may hold wrong data, its readiness is unknown")
    func doubt() {
        var newest = Self.backup(.succeeded, minutes: 9)
        newest.status.conditions.set(
            Condition(.consistent, .false, reason: "MembersDiffered", message: "taken from b while …"), at: .now,
            generation: 1)
        let condition = BackupSchedulePlan(
            [Self.backup(.succeeded, minutes: 5), newest], incarnation: "a", at: Self.now
        )
        .condition(by: Self.policy(), at: Self.start + .seconds(600))
        #expect(condition.status == .unknown && condition.reason == "BackupInDoubt")
        #expect(condition.message.hasSuffix("taken from b while …"))
    }

    @Test("The newest backup can be restored, also without a policy or a change log")
    func recoverable() {
        var newest = Self.backup(.succeeded, minutes: 9)
        newest.status.startTime = Self.start + .seconds(500)
        let plan = BackupSchedulePlan([newest, Self.backup(.succeeded, minutes: 5)], incarnation: "a", at: Self.now)
        #expect(plan.status(nextTime: nil).recoverableTo == Self.start + .seconds(500))
    }

    @Test("Retention also removes failures from before the newest good backup")
    func oldFailures() {
        let plan = BackupSchedulePlan(
            [Self.backup(.failed, minutes: 1), Self.backup(.succeeded, minutes: 5), Self.backup(.failed, minutes: 9)],
            incarnation: "a", at: Self.now)
        #expect(plan.failed.map(\.metadata.name) == ["b-9"])
        #expect(plan.everFailed.map(\.metadata.name) == ["b-9", "b-1"])
    }

    @Test(
        "A backup from the future, made before the clock was set back, neither delays backups nor hides failures",
        arguments: [
            // Minutes of the good backups and of the failures, and when the next backup is due at minute 30.
            ([0, 120], [], 60), ([120], [], 30), ([0, 120], [20], 60), ([0], [120], 60),
        ] as [([Int64], [Int64], Int64)])
    func future(good: [Int64], failed: [Int64], expected: Int64) {
        let now = Self.start + .seconds(1800)
        let backups =
            good.map { Self.backup(.succeeded, minutes: $0) } + failed.map { Self.backup(.failed, minutes: $0) }
        let plan = BackupSchedulePlan(backups, incarnation: "a", at: now)
        #expect(plan.due(by: Self.policy(), at: now) == Self.start + .seconds(expected * 60))
        #expect(plan.failed.count == failed.count { $0 < 30 })
        #expect(
            plan.condition(by: Self.policy(), at: now).status
                == (good == [120] ? .unknown : failed == [20] ? .false : .true))
    }

    @Test("A newest backup without its key is not ready")
    func keyMissing() {
        var newest = Self.backup(.succeeded, minutes: 9)
        newest.status.conditions = [
            Condition(.stored, .unknown, reason: "KeyMissing", message: "it needs the key \"k1\"")
        ]
        let condition = BackupSchedulePlan([newest], incarnation: "a", at: Self.now)
            .condition(by: Self.policy(), at: Self.start + .seconds(600))
        #expect(condition.status == .false && condition.reason == "KeyMissing")
    }
}

struct BackupSourceTests {
    private func member(_ name: String, leads: Bool = false, applied: UInt64 = 5000, serves: Bool = true)
        -> MemberHealth
    {
        let id = MemberID(UInt64(name.utf8.last ?? 0))
        var member = MemberHealth(name: name, id: id, endpoint: "http://127.0.0.1:1", isLearner: false)
        member.status = .answered(
            Timed(
                StatusSample(
                    clusterID: 1, memberID: id, version: "3.4.23", leader: leads ? id : 1, raftTerm: 1,
                    raftIndex: applied,
                    raftAppliedIndex: applied, revision: 1, dbSize: 1, dbSizeInUse: 1, isLearner: false), .zero))
        member.linearizableRead = serves ? .answered(.zero) : .failed(EvidenceFailure(.noLeader, "no leader"))
        return member
    }

    private func choice(
        _ members: [MemberHealth], excluding accused: Set<String> = [], doubt: String? = nil
    ) -> BackupSource.Choice? {
        let health = HealthObservation(takenAt: Timestamp(secondsSinceEpoch: 0), members: members)
        var verdict = MemberVerdict()
        verdict.disputed = accused.map {
            MemberEvidence(member: $0, endpoint: "", verdict: .diverged, figures: [:], message: "")
        }
        verdict.dispute = doubt
        return try? BackupSource.choose(from: health, by: verdict).get()
    }

    @Test("A follower is chosen before the leader, and the one that has applied most among followers")
    func follower() {
        #expect(
            choice([member("a", leads: true, applied: 9000), member("b"), member("c", applied: 7000)])?.member.name
                == "c")
    }

    @Test(
        "Members take turns by name; a failure passes the turn on, and the leader is spared while a member is down",
        arguments: [
            ("a", 0, true, "b"), ("b", 0, true, "c"), ("c", 0, true, "a"), ("a", 1, true, "c"), ("gone", 0, true, "a"),
            ("b", 0, false, "b"),
        ])
    func turns(last: String, failures: Int, allServe: Bool, expected: String) throws {
        let health = HealthObservation(
            takenAt: .now, members: [member("c", serves: allServe), member("a", leads: true), member("b")])
        let turn = BackupSource.Turn(after: last, failures: failures)
        #expect(try BackupSource.choose(from: health, by: MemberVerdict(), turn: turn).get().member.name == expected)
    }

    @Test("The leader is chosen if no other member serves")
    func leader() {
        #expect(choice([member("a", leads: true), member("b", serves: false)])?.member.name == "a")
    }

    @Test("A member accused of different data is never chosen")
    func accused() {
        #expect(choice([member("a", leads: true), member("b")], excluding: ["b"])?.member.name == "a")
        #expect(choice([member("b")], excluding: ["b"]) == nil)
    }

    @Test("Without a majority one of the accused members is chosen, and the backup records the doubt")
    func undecided() {
        let members = [member("a", leads: true), member("b")]
        let both = choice(members, excluding: ["a", "b"], doubt: "a and b differ")
        #expect(both?.member.name == "b" && both?.doubt == "a and b differ")
        // A member that is not accused is preferred, and its data is in doubt too.
        let third = choice(members + [member("c", applied: 1)], excluding: ["a", "b"], doubt: "a and b differ")
        #expect(third?.member.name == "c" && third?.doubt == "a and b differ")
        #expect(choice(members, excluding: ["b"])?.doubt == nil)
    }

    @Test("No member is chosen without quorum")
    func noQuorum() {
        #expect(choice([member("a", serves: false)]) == nil)
    }

    @Test("A backup that waits for its cluster names what keeps the cluster from being ready")
    func reasonToWait() {
        var cluster = EtcdCluster()
        cluster.metadata.name = "orders"
        #expect(BackupStep.reasonToWait(for: cluster) == "waiting until the cluster has formed")
        let cause = "the etcd user may not read the status; grant it the role root"
        cluster.status.conditions.set(
            Condition(.ready, .unknown, reason: "UserMissing", message: cause), at: BackupPlanTests.start, generation: 1
        )
        #expect(BackupStep.reasonToWait(for: cluster) == "waiting for EtcdCluster \"orders\": \(cause)")
        cluster.status.conditions.set(
            Condition(.ready, .true, reason: "Running", message: "all members serve"), at: BackupPlanTests.start,
            generation: 1)
        #expect(BackupStep.reasonToWait(for: cluster) == "waiting until the cluster has formed")
    }
}
