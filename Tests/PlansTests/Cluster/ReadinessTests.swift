import Model
import Testing

@testable import Plans

struct ReadinessTests {
    private static let now = Timestamp(secondsSinceEpoch: 1_800_000_000)

    /// A cluster of three members that match generation 2.
    private static func cluster() -> EtcdCluster {
        var cluster = EtcdCluster()
        (cluster.spec.version, cluster.spec.size, cluster.metadata.generation) = ("3.5.30", 3, 2)
        cluster.status.members = (0..<3).map { index in
            var member = MemberStatus()
            (member.name, member.peerURL, member.version) = ("a-\(index)", "http://127.0.0.1:1", "3.5.30")
            member.settings = MemberSettings(of: cluster.spec)
            return member
        }
        (cluster.status.phase, cluster.status.readyMembers, cluster.status.observedGeneration) = (.running, 3, 2)
        cluster.status.clusterID = "7"
        cluster.showProgress("UpToDate", "", isUnderway: false, at: now)
        set(.ready, .true, in: &cluster)
        return cluster
    }

    private static func set(
        _ type: ConditionType, _ status: ConditionStatus, generation: Int64 = 2, in cluster: inout EtcdCluster
    ) {
        cluster.status.conditions.set(
            Condition(type, status, reason: "R", message: ""), at: now, generation: generation)
    }

    @Test(
        "A cluster whose members serve is Ready unless its spec waits or its data is in doubt",
        arguments: [
            ("nothing", nil), ("maintenance", nil), ("not compared", nil), ("paused", nil), ("imported", nil),
            ("edited", "Progressing"), ("growing", "Size"), ("repaired", "Repair"), ("stopped", "VersionMissing"),
            ("paused and larger", "Paused"), ("paused with flags", "Paused"), ("diverged", "MembersDiffer"),
            ("users fail", "UsersPending"), ("users edited", "UsersPending"), ("hibernating", "Hibernating"),
        ] as [(String, String?)])
    func cluster(state: String, reason: String?) {
        var cluster = Self.cluster()
        cluster.spec.paused = state.hasPrefix("paused")
        switch state {
        case "maintenance": cluster.showProgress("Maintenance", "", at: Self.now)
        case "not compared": Self.set(.consistent, .unknown, in: &cluster)
        case "imported": (cluster.spec.provider, cluster.status.readyMembers) = (.imported, 1)
        case "edited": cluster.status.observedGeneration = 1
        case "growing":
            (cluster.spec.size, cluster.status.observedGeneration) = (5, 1)
            cluster.showProgress("Size", "", at: Self.now)
        case "repaired":
            cluster.status.readyMembers = 2
            cluster.showProgress("Repair", "", at: Self.now)
        case "stopped":
            cluster.spec.version = "3.6.6"
            cluster.showProgress("VersionMissing", "", isUnderway: false, at: Self.now)
        case "paused and larger": cluster.spec.size = 5
        case "paused with flags": cluster.spec.args = ["snapshot-count": "5"]
        case "diverged": Self.set(.consistent, .false, in: &cluster)
        case "users fail": Self.set(.usersReady, .false, in: &cluster)
        case "users edited": Self.set(.usersReady, .true, generation: 1, in: &cluster)
        case "hibernating": cluster.spec.hibernated = true
        default: break
        }
        #expect(ClusterReadiness(cluster: cluster).unmet?.reason == reason)
    }

    @Test("Ready keeps the time of its change from one pass to the next")
    func transitionTime() {
        var (first, second) = (Self.cluster(), Self.cluster())
        (first.status.observedGeneration, second.status.observedGeneration) = (1, 1)
        ClusterReadiness.conclude(&first, stored: Self.cluster().status.conditions[.ready], at: Self.now + .seconds(5))
        ClusterReadiness.conclude(&second, stored: first.status.conditions[.ready], at: Self.now + .seconds(9))
        #expect(second.status.conditions[.ready]?.status == .false)
        #expect(second.status.conditions[.ready]?.lastTransitionTime == Self.now + .seconds(5))
    }

    @Test(
        "A backup is Ready for each generation, unless it is in doubt or its storage is unknown",
        arguments: [
            ("Restored", ConditionStatus.true, "R", "True BackupSucceeded"),
            ("Consistent", .false, "Withdrawn", "False Withdrawn"),
            ("Consistent", .false, "MembersDiffered", "False BackupInDoubt"),
            ("Stored", .unknown, "StorageUnavailable", "Unknown StorageUnavailable"),
        ])
    func backup(type: String, status: ConditionStatus, reason: String, expected: String) throws {
        var backup = EtcdBackup()
        (backup.status.phase, backup.metadata.generation) = (.succeeded, 2)
        backup.status.conditions = [Condition(ConditionType(rawValue: type), status, reason: reason, message: "")]
        let ready = try #require(BackupStep.step(backup, .none, now: Self.now).record.status.conditions[.ready])
        #expect("\(ready.status.rawValue) \(ready.reason)" == expected && ready.observedGeneration == 2)
    }

    @Test(
        "Users that were changed in etcd are applied again, or reported during a pause",
        arguments: [
            (UserReading.same, ConditionStatus.true, false), (.changed, .unknown, true), (.disabled, .false, true),
            (.failed("no answer"), .unknown, false),
        ], [false, true])
    func users(found: (UserReading, ConditionStatus, Bool), isPaused: Bool) {
        var (cluster, facts, auth) = (Self.cluster(), UserFacts(), ClusterAuth())
        auth.enabled = true
        (cluster.spec.auth, cluster.spec.paused) = (auth, isPaused)
        Self.set(.usersReady, .true, in: &cluster)
        (facts.applied, facts.fingerprint, facts.reading) = ("present", "present", found.0)
        facts.passwords = .complete(UserPasswords(root: "word"))
        let step = UserStep(cluster, facts, now: Self.now).step
        #expect(step.record.status.conditions[.usersReady]?.status == found.1)
        #expect(step.effects == (found.2 && !isPaused ? [.distrust] : []))
    }

    @Test("AuthStatus is never sent while a member runs etcd 3.4 or may return to it")
    func authStatus() {
        var cluster = Self.cluster()
        #expect(UserReading.knowsAuthStatus(cluster))
        #expect(UserReading.isDue(for: cluster, after: (.same, Self.now - .seconds(60)), at: Self.now))
        cluster.status.members[1].formerSettings = MemberSettings()
        cluster.status.members[1].formerSettings?.version = "3.4.23"
        #expect(!UserReading.knowsAuthStatus(cluster))
        #expect(!UserReading.isDue(for: cluster, after: (.same, Self.now - .seconds(60)), at: Self.now))
    }
}
