import Inspectors
import Model
import Testing

@testable import Plans

/// What the stages of a pass do with a cluster that follows the source of a migration.
struct StandbyStageTests {
    private static let now = Timestamp(secondsSinceEpoch: 1_800_000_000)

    private static func standby(size: Int = 3) -> EtcdCluster {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "copy", namespace: "default")
        cluster.metadata.finalizers = [EtcdCluster.finalizer]
        (cluster.spec.version, cluster.spec.size, cluster.spec.restore) = ("3.5.30", size, ClusterRestore())
        cluster.spec.restore?.migrationRef = LocalReference(name: "move")
        cluster.spec.restore?.inherit = true
        var restore = ClusterRestoreStatus()
        (restore.phase, restore.seeding) = (.following, 1)
        cluster.status.members = (0..<size).map { number in
            restore.fence["copy-\(number)"] = "http://127.0.0.1:9\(number)"
            return MemberStatus(number, of: cluster, on: "local", at: "127.0.0.1", ports: [10 + number, 20 + number])
        }
        (cluster.status.restore, cluster.status.phase) = (restore, .standby)
        (cluster.status.incarnation, cluster.status.clusterID) = ("token", "a")
        return cluster
    }

    private static func migration(_ phase: MigrationPhase) -> EtcdMigration {
        var migration = EtcdMigration()
        migration.metadata = ObjectMeta(name: "move", namespace: "default")
        migration.spec.destinationRef = LocalReference(name: "copy")
        (migration.status.phase, migration.status.seeding) = (phase, 1)
        return migration
    }

    private static func restore(
        _ cluster: EtcdCluster, _ migration: EtcdMigration, fence: [String: String] = [:]
    ) -> (effects: [RestoreEffect], step: Step<EtcdCluster, RestoreEffect>) {
        var facts = RestoreFacts(ownHost: HostName.own)
        (facts.migration, facts.areJobsGone, facts.isUpkeepOver, facts.fence) = (migration, true, true, fence)
        while let effect = RestoreStep.step(cluster, facts, now: now).effects.first { facts.done.append(effect) }
        return (facts.done, RestoreStep.step(cluster, facts, now: now))
    }

    @Test("A standby is observed and changed, but gets no backups, users or clients")
    func stages() {
        let cluster = Self.standby()
        let stages = Set(ClusterMode(of: cluster).stages.map { String("\($0)".dropLast("Stage".count)) })
        #expect(stages.isSuperset(of: ["Run", "OwnedInspection", "Evidence", "Status", "Decision", "Change"]))
        #expect(stages.isDisjoint(with: ["Schedule", "Retention", "Drill", "User", "Autopilot", "Hibernation"]))
        #expect(Self.restore(cluster, Self.migration(.ready)).step.next == nil && !cluster.takesClients)
    }

    @Test(
        "A rollout passes a standby by only with a change that it cannot apply while it follows",
        arguments: [("version", false), ("args", false), ("tls", true), ("auth", true)])
    func rollout(field: String, isSkipped: Bool) throws {
        var change = FleetChange()
        change.patch = try Value(json: "{\"\(field)\": {}}")
        #expect((WaveReason(standby: Self.standby(), lacking: change) != nil) == isSkipped)
        #expect(WaveReason(restOf: Self.standby()) == nil && WaveReason(standby: EtcdCluster(), lacking: change) == nil)
    }

    @Test("A member that joins starts only at a private address")
    func joining() {
        var cluster = Self.standby()
        cluster.status.restore?.fence["copy-2"] = nil
        cluster.status.restore?.fence["gone"] = "http://127.0.0.1:99"
        #expect(
            MemberLaunch.all(in: cluster, joining: []).map(\.clientURL) == [
                "http://127.0.0.1:90", "http://127.0.0.1:91",
            ])
        let (effects, step) = Self.restore(cluster, Self.migration(.ready), fence: ["copy-2": "http://127.0.0.1:92"])
        #expect(effects.last == .extendFence(["copy-2"]) && step.next != nil)
        #expect(step.record.status.restore?.fence == Self.standby().status.restore?.fence)
    }

    @Test(
        "A cut-over waits for a member that joins, and a failover does not",
        arguments: [(false, false, true), (true, false, false), (true, true, true)])
    func opening(isJoining: Bool, isFailover: Bool, opens: Bool) {
        var (cluster, migration) = (Self.standby(), Self.migration(.opening))
        cluster.status.observedTime = Self.now
        if isJoining { cluster.status.members[2].joiningFor = .repair }
        if isFailover { migration.spec.goal = .failedOver }
        let (effects, step) = Self.restore(cluster, migration)
        #expect((step.record.status.restore?.phase == .opening) == opens && effects.contains(.endUpkeep) == opens)
        #expect((step.record.status.observedTime == nil) == opens)
    }

    @Test(
        "The status shows what the probes found, and keeps the addresses for clients",
        arguments: [(3, ClusterPhase.standby), (2, .degraded)])
    func status(serving: Int, phase: ClusterPhase) {
        var cluster = Self.standby()
        let members = cluster.status.members.enumerated().map { index, member in
            var health = MemberHealth(
                name: member.name, id: MemberID(UInt64(index + 1)), endpoint: cluster.status.address(of: member),
                isLearner: false
            )
            if index < serving { health.linearizableRead = .answered(.milliseconds(1)) }
            return health
        }
        var builder = ClusterStatusBuilder(now: Self.now)
        builder.health = HealthObservation(takenAt: Self.now, members: members)
        builder.judgement = Judgement(
            verdict: serving == 3 ? .healthy : .degraded, message: "", findings: [], evidence: [])
        builder.update(&cluster)
        #expect(cluster.status.phase == phase && cluster.status.readyMembers == serving)
        #expect(cluster.status.members.map(\.endpoint) == Self.standby().status.members.map(\.endpoint))
        #expect(cluster.status.conditions[.ready]?.status == .false)
    }

    @Test(
        "A standby is refilled if the members with data are no quorum",
        arguments: [(1, 0, false), (1, 1, true), (3, 1, false), (3, 2, true)])
    func loss(size: Int, lost: Int, refills: Bool) {
        var cluster = Self.standby(size: size)
        let names = cluster.status.members.prefix(lost).map(\.name)
        cluster.noteLossOfCopy(where: { names.contains($0) }, at: Self.now)
        let migration = Self.migration(.ready)
        let facts = MigrationFacts(migration, source: EtcdCluster(), destination: cluster, jobs: [:])
        let refill = MigrationPlan.Decision.refill("the data of \(names.joined(separator: ", ")) is lost or damaged")
        #expect(MigrationPlan.next(migration, facts, at: Self.now) == (refills ? refill : .follow))
    }

    @Test(
        "A standby gets the user of its source while it follows, unless a user has chosen another one",
        arguments: [(nil, nil, true), ("former", "former", true), ("own", "former", false), ("own", nil, false)]
            as [(String?, String?, Bool)])
    func user(own: String?, inherited: String?, follows: Bool) {
        func auth(_ secret: String) -> ClusterAuth {
            var auth = ClusterAuth()
            auth.secretRef = LocalReference(name: secret)
            return auth
        }
        var (cluster, settings) = (Self.standby(), SourceSettings())
        (cluster.spec.auth, settings.spec.auth) = (own.map(auth), auth("root"))
        cluster.status.inheritedAuthSecret = inherited
        var facts = SuccessionFacts(toleratesFailure: true)
        facts.source = CopySource(name: "orders", settings: settings)
        facts.heritage = Heritage(stored: cluster, settings: settings)
        while let effect = SuccessionStep.follow(cluster, facts, now: Self.now).effects.first {
            if case .store(let copy, _, _) = effect { cluster = copy }
            facts.done.append(effect)
        }
        #expect(cluster.spec.auth == (follows ? auth("root") : own.map(auth)))
        let next = SuccessionStep.follow(cluster, facts, now: Self.now).record
        #expect(next.status.inheritedAuthSecret == (follows ? "root" : inherited))
    }

    @Test(
        "Users that the source turns off during a failover stay on, as in the data", arguments: [false, true],
        [false, true])
    func usersTurnedOff(isFailedOver: Bool, serves: Bool) {
        var (cluster, settings, auth) = (Self.standby(), SourceSettings(), ClusterAuth())
        auth.secretRef = LocalReference(name: "root")
        (cluster.spec.auth, settings.spec.auth, cluster.status.source) = (auth, auth, SourceProtection())
        cluster.spec.auth?.enabled = true
        cluster.status.source?.isFollowed = true
        if serves { cluster.status.restore?.phase = .succeeded }
        var facts = SuccessionFacts(toleratesFailure: true)
        facts.source = CopySource(name: "orders", settings: settings)
        facts.source?.isFailedOver = isFailedOver
        facts.heritage = Heritage(stored: cluster, settings: settings)
        var stored = cluster
        while let effect = SuccessionStep.follow(cluster, facts, now: Self.now).effects.first {
            if case .store(let copy, _, _) = effect { stored = copy }
            facts.done.append(effect)
        }
        #expect(stored.spec.auth?.enabled == isFailedOver)
    }

    @Test(
        "A standby gets a newer minor version of its source, or shows that it cannot be refilled",
        arguments: [
            ("3.5.33", false, nil, nil, false), ("3.4.23", false, nil, nil, false),
            ("3.6.5", false, nil, "3.6.5", false), ("3.6.5", true, nil, nil, true),
            ("3.6.5", false, "not installed", nil, true),
        ] as [(String, Bool, String?, String?, Bool)])
    func version(ofSource: String, isNamed: Bool, refusal: String?, stored: String?, isOutdated: Bool) {
        let cluster = Self.standby()
        var record = EtcdCluster()
        record.status.version = ofSource
        var facts = SuccessionFacts(toleratesFailure: true)
        facts.source = CopySource(name: "orders", settings: SourceSettings(), record: record)
        facts.source?.namesVersion = isNamed
        (facts.heritage, facts.upgradeRefusal) = (Heritage(stored: cluster, settings: SourceSettings()), refusal)
        var written: String?
        while let effect = SuccessionStep.follow(cluster, facts, now: Self.now).effects.first {
            if case .store(let copy, _, _) = effect { written = copy.spec.version }
            facts.done.append(effect)
        }
        let status = SuccessionStep.follow(cluster, facts, now: Self.now).record.status
        #expect(written == stored && (status.conditions[.refillable]?.status == .false) == isOutdated)
    }
}
