import Model
import Testing

@testable import Plans

/// The mode of a cluster, the order of its pass, and what an error means in each stage.
struct ClusterPassTests {
    private static let now = Timestamp(secondsSinceEpoch: 1_000_000)
    private static let problem = AccessProblem(reason: "VersionMissing", description: "no etcd")

    /// A formed Local cluster that runs.
    private static func cluster(_ change: (inout EtcdCluster) -> Void = { _ in }) -> EtcdCluster {
        let situation = ClusterPlanTests.situation()
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "m", namespace: "default")
        cluster.metadata.finalizers = [EtcdCluster.finalizer]
        (cluster.spec, cluster.status) = (situation.spec, situation.status)
        (cluster.status.incarnation, cluster.status.clusterID, cluster.status.phase) = ("a", "9", .running)
        change(&cluster)
        return cluster
    }

    private static func hibernate(_ cluster: inout EtcdCluster) {
        cluster.spec.hibernated = true
        cluster.status.hibernation = ClusterHibernationStatus()
        cluster.status.hibernation?.time = now
    }

    private static func recover(_ cluster: inout EtcdCluster, _ change: (inout ClusterRecoveryStatus) -> Void) {
        var recovery = ClusterRecoveryStatus()
        change(&recovery)
        cluster.status.recovery = recovery
    }

    /// A pass that has just reached a stage.
    private static func driver(at stage: any ClusterStage.Type, over cluster: EtcdCluster) throws -> ClusterDriver {
        var driver = ClusterDriver(over: cluster, at: now)
        while true {
            let next = driver.next().map { "\($0)" }
            if try #require(next) == "\(stage)" { return driver }
        }
    }

    /// The names of the next stages.
    private static func next(_ count: Int, of driver: inout ClusterDriver) -> [String] {
        (0..<count).compactMap { _ in driver.next().map { "\($0)" } }
    }

    @Test("The first mode that applies counts")
    func modes() {
        func mode(_ change: (inout EtcdCluster) -> Void) -> ClusterMode { ClusterMode(of: Self.cluster(change)) }
        let steps: [(ClusterMode, (inout EtcdCluster) -> Void)] = [
            (.serving, { _ in }), (.hibernated, Self.hibernate), (.restoring, { $0.spec.restore = ClusterRestore() }),
            (.creating, { $0.metadata.finalizers = [] }), (.imported, { $0.spec.provider = .imported }),
            (.recovering, { Self.recover(&$0) { $0.phase = .surveying } }),
            (.retiredImported, { $0.status.retirement = ClusterRetirement() }),
            (.retired, { $0.spec.provider = .local }),
            (.deleting, { $0.metadata.deletionTimestamp = Self.now }),
        ]
        var cluster = Self.cluster()
        for (expected, change) in steps {
            change(&cluster)
            #expect(ClusterMode(of: cluster) == expected)
        }
        // Members that were given up must not start again; a survey alone gives up none.
        #expect(mode { Self.recover(&$0) { ($0.phase, $0.startTime) = (.failed, Self.now) } } == .recovering)
        #expect(mode { Self.recover(&$0) { $0.phase = .waiting } } == .serving)
        #expect(mode { Self.recover(&$0) { ($0.phase, $0.startTime) = (.succeeded, Self.now) } } == .serving)
    }

    @Test(
        "A mode has each stage once, and only a serving, following or retired cluster has its members started",
        arguments: ClusterMode.allCases)
    func order(mode: ClusterMode) {
        let names = mode.stages.map { "\($0)" }
        #expect(names.count == Set(names).count)
        #expect(Set(names).isSubset(of: ClusterMode.All.stages.map { "\($0)" }))
        #expect(names.contains("RunStage") == [.serving, .following, .retired].contains(mode))
    }

    @Test("The members run in the pass in which their restore ends")
    func afterRestore() throws {
        let cluster = Self.cluster { ($0.spec.restore, $0.status.restore) = (ClusterRestore(), ClusterRestoreStatus()) }
        var driver = try Self.driver(at: RestoreStage.self, over: cluster)
        var unfinished = driver
        #expect(Self.next(1, of: &unfinished) == [])
        driver.cluster.status.restore?.phase = .succeeded
        #expect(Self.next(2, of: &driver) == ["AdoptionStage", "RunStage"])
    }

    @Test("A recovery begins in the pass that takes its request, and the members are prepared in the one that ends it")
    func aroundRecovery() throws {
        var driver = try Self.driver(at: RecoveryRequestStage.self, over: Self.cluster())
        Self.recover(&driver.cluster) { $0.phase = .recovering }
        #expect(
            Self.next(6, of: &driver) == [
                "RecoveryStage", "PeerURLStage", "SecretRemovalStage", "CertificateStage", "LastCertificateStage",
                "RebuildStage",
            ])
        driver.cluster.status.recovery?.phase = .succeeded
        #expect(Self.next(100, of: &driver) == ClusterMode.serving.stages.dropFirst(3).map { "\($0)" })
    }

    @Test("A hibernation is stored before the members stop, and the next pass follows at once")
    func hibernation() throws {
        let cluster = Self.cluster { cluster in
            (cluster.spec.hibernated, cluster.spec.backup) = (true, BackupPolicy())
            cluster.status.hibernation = ClusterHibernationStatus()
            cluster.status.hibernation?.backup = "last"
        }
        var backup = EtcdBackup()
        backup.status.phase = .succeeded
        var driver = try Self.driver(at: HibernationStage.self, over: cluster)
        let step = HibernationStage.step(cluster, backup, in: &driver.pass)
        #expect(step.effects.isEmpty)
        #expect(ClusterMode(of: step.record) == .hibernated)
        driver.cluster = step.record
        #expect(Self.next(2, of: &driver) == ["ReportStage"])
        let end = ReportStage.step(step.record, (), in: &driver.pass).next
        #expect(end == .again(after: .zero, because: "the members are being changed"))
    }

    @Test("Members that cannot be started are an obstacle, and the pass continues", arguments: [true, false])
    func obstacle(isAdoption: Bool) throws {
        let cluster = Self.cluster()
        var driver = try Self.driver(at: isAdoption ? AdoptionStage.self : RunStage.self, over: cluster)
        let step =
            isAdoption
            ? AdoptionStage.step(cluster, after: Self.problem, in: &driver.pass)
            : RunStage.step(cluster, after: Self.problem, in: &driver.pass)
        #expect(!step.endsPass)
        #expect(driver.pass.observed.obstacle?.reason == "VersionMissing")
        #expect(Self.next(1, of: &driver) == ["SealingStage"])
    }

    @Test("A deletion that fails keeps the finalizer and shows why; a controller that stops shows nothing")
    func blockedDeletion() throws {
        let cluster = Self.cluster { $0.metadata.deletionTimestamp = Self.now }
        var pass = ClusterPass(over: cluster, at: Self.now)
        #expect(DisposalStage.step(cluster, .init(hasJobs: true, silentHosts: []), in: &pass).effects.isEmpty)
        let failed = DisposalStage.step(cluster, after: Self.problem, in: &pass)
        #expect(failed.failure is AccessProblem)
        #expect(failed.record.metadata.finalizers == [EtcdCluster.finalizer])
        #expect(failed.record.status.lastOperation?.description == "EtcdCluster default/m cannot be deleted: no etcd")
        #expect(failed.events.map(\.reason) == ["DeletionBlocked"])
        let stopped = DisposalStage.step(cluster, after: CancellationError(), in: &pass)
        #expect(stopped.failure is CancellationError && stopped.record == cluster && stopped.events.isEmpty)
    }

    @Test("A deletion that waits for a silent machine names the command that gives the machine up")
    func deletionOnSilentHost() throws {
        let cluster = Self.cluster { ($0.metadata.deletionTimestamp, $0.status.members[1].host) = (Self.now, "rack2") }
        var pass = ClusterPass(over: cluster, at: Self.now)
        _ = DisposalStage.step(cluster, .init(hasJobs: false, silentHosts: ["rack2", "rack3"]), in: &pass)
        let failed = DisposalStage.step(cluster, after: Self.problem, in: &pass)
        let message = try #require(failed.record.status.lastOperation?.description)
        #expect(message.hasSuffix("run `lodestone host remove rack2 --force`"))
        #expect(failed.record.status.lastOperation?.awaitedHosts == ["rack2"])
    }

    @Test(
        "A deletion that fails takes back that the cluster is available",
        arguments: [(ConditionStatus.true, ConditionStatus.unknown), (.false, .false), (.unknown, .unknown)])
    func availabilityOfBlockedDeletion(before: ConditionStatus, after: ConditionStatus) throws {
        var cluster = Self.cluster { $0.metadata.deletionTimestamp = Self.now }
        cluster.status.conditions.set(
            Condition(.available, before, reason: "Observed", message: ""), at: Self.now, generation: 1)
        var pass = ClusterPass(over: cluster, at: Self.now)
        let failed = DisposalStage.step(cluster, after: Self.problem, in: &pass)
        #expect(failed.record.status.conditions[.available]?.status == after)
    }

    @Test("The status names no backup that could not be created")
    func missingBackup() throws {
        let cluster = Self.cluster { ($0.spec.hibernated, $0.spec.backup) = (true, BackupPolicy()) }
        var pass = ClusterPass(over: cluster, at: Self.now)
        let step = HibernationStage.step(cluster, nil, in: &pass)
        #expect(step.record.status.hibernation?.backup == "m-hibernation-19700112134640")
        #expect(!step.countsIfEffectFails)
    }

    @Test("Members run with the last certificates, but not beside a foreign Secret with the name of the users' one")
    func foreignSecret() {
        let cluster = Self.cluster()
        var pass = ClusterPass(over: cluster, at: Self.now)
        let users = SecretRemovalStage.step(cluster, after: Self.problem, in: &pass)
        #expect(users.failure is AccessProblem)
        #expect(users.record == cluster)
        #expect(!CertificateStage.step(cluster, after: Self.problem, in: &pass).endsPass)
        #expect(LastCertificateStage.step(cluster, (), in: &pass).effects == [.giveStored])
    }

    @Test("Only the pass sees the TLS that other hosts need")
    func appliedTLS() {
        let driver = ClusterDriver(over: Self.cluster { $0.status.members[0].host = "b" }, at: Self.now)
        #expect(driver.cluster.spec.tls?.automatic == true)
        #expect(driver.result.spec.tls == nil)
    }
}
