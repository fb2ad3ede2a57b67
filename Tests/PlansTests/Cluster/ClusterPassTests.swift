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
    private static func pass(at stage: ClusterStage, over cluster: inout EtcdCluster) throws -> ClusterPass {
        var pass = ClusterPass(over: &cluster, at: now)
        while pass.stage != stage {
            let next = pass.next(for: cluster)
            try #require(next != nil)
        }
        return pass
    }

    @Test("The first mode that applies counts")
    func modes() {
        func mode(_ change: (inout EtcdCluster) -> Void) -> ClusterMode { ClusterMode(of: Self.cluster(change)) }
        let steps: [(ClusterMode, (inout EtcdCluster) -> Void)] = [
            (.serving, { _ in }), (.hibernated, Self.hibernate), (.restoring, { $0.spec.restore = ClusterRestore() }),
            (.creating, { $0.metadata.finalizers = [] }), (.serving, { $0.spec.provider = .imported }),
            (.recovering, { Self.recover(&$0) { $0.phase = .surveying } }),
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
        "Each mode has its stages in the one order, and only a serving Local cluster has its members started",
        arguments: [ClusterMode.deleting, .recovering, .creating, .restoring, .hibernated, .serving],
        [Provider.local, .imported])
    func order(mode: ClusterMode, provider: Provider) {
        let stages = mode.stages(for: provider)
        #expect(stages == Set(stages).sorted())
        #expect(stages.contains(.run) == (mode == .serving && provider == .local))
    }

    @Test("The members run in the pass in which their restore ends")
    func afterRestore() throws {
        var cluster = Self.cluster { ($0.spec.restore, $0.status.restore) = (ClusterRestore(), ClusterRestoreStatus()) }
        var pass = try Self.pass(at: .restore, over: &cluster)
        var unfinished = pass
        #expect(unfinished.next(for: cluster) == nil)
        cluster.status.restore?.phase = .succeeded
        #expect([pass.next(for: cluster), pass.next(for: cluster)] == [.adoption, .run])
    }

    @Test("A hibernation is stored before the members stop, and the next pass follows at once")
    func hibernation() throws {
        var cluster = Self.cluster { cluster in
            (cluster.spec.hibernated, cluster.spec.backup) = (true, BackupPolicy())
            cluster.status.hibernation = ClusterHibernationStatus()
            cluster.status.hibernation?.backup = "last"
        }
        var backup = EtcdBackup()
        backup.status.phase = .succeeded
        var pass = try Self.pass(at: .hibernation, over: &cluster)
        let step = ClusterStep.step(cluster, .hibernation(backup: backup), in: &pass)
        #expect(step.effects.isEmpty)
        #expect(ClusterMode(of: step.record) == .hibernated)
        #expect(pass.next(for: step.record) == .report)
        let end = ClusterStep.step(step.record, .none, in: &pass).next
        #expect(end == .again(after: .zero, because: "the members are being changed"))
    }

    @Test(
        "Members that cannot be started are an obstacle, and the pass continues",
        arguments: [ClusterStage.adoption, .run])
    func obstacle(stage: ClusterStage) throws {
        var cluster = Self.cluster()
        var pass = try Self.pass(at: stage, over: &cluster)
        #expect(!ClusterStep.step(cluster, .failure(Self.problem), in: &pass).endsPass)
        #expect(pass.observed.obstacle?.reason == "VersionMissing")
        #expect(pass.next(for: cluster) == .drill)
    }

    @Test("A deletion that fails keeps the finalizer and shows why; a controller that stops shows nothing")
    func blockedDeletion() throws {
        var cluster = Self.cluster { $0.metadata.deletionTimestamp = Self.now }
        var pass = try Self.pass(at: .disposal, over: &cluster)
        #expect(ClusterStep.step(cluster, .disposal(hasJobs: true), in: &pass).effects.isEmpty)
        let failed = ClusterStep.step(cluster, .failure(Self.problem), in: &pass)
        #expect(failed.failure is AccessProblem)
        #expect(failed.record.metadata.finalizers == [EtcdCluster.finalizer])
        #expect(failed.record.status.lastOperation?.description == "EtcdCluster default/m cannot be deleted: no etcd")
        #expect(failed.events.map(\.reason) == ["DeletionBlocked"])
        let stopped = ClusterStep.step(cluster, .failure(CancellationError()), in: &pass)
        #expect(stopped.failure is CancellationError && stopped.record == cluster && stopped.events.isEmpty)
    }

    @Test("A deletion that waits for a silent machine names the command that gives the machine up")
    func deletionOnSilentHost() throws {
        var cluster = Self.cluster { ($0.metadata.deletionTimestamp, $0.status.members[1].host) = (Self.now, "rack2") }
        var pass = try Self.pass(at: .disposal, over: &cluster)
        _ = ClusterStep.step(cluster, .disposal(hasJobs: false, silentHosts: ["rack2", "rack3"]), in: &pass)
        let failed = ClusterStep.step(cluster, .failure(Self.problem), in: &pass)
        let message = try #require(failed.record.status.lastOperation?.description)
        #expect(message.hasSuffix("run `lodestone host remove rack2 --force`"))
    }

    @Test(
        "A deletion that fails takes back that the cluster is available",
        arguments: [(ConditionStatus.true, ConditionStatus.unknown), (.false, .false), (.unknown, .unknown)])
    func availabilityOfBlockedDeletion(before: ConditionStatus, after: ConditionStatus) throws {
        var cluster = Self.cluster { $0.metadata.deletionTimestamp = Self.now }
        cluster.status.conditions.set(
            Condition(.available, before, reason: "Observed", message: ""), at: Self.now, generation: 1)
        var pass = try Self.pass(at: .disposal, over: &cluster)
        let failed = ClusterStep.step(cluster, .failure(Self.problem), in: &pass)
        #expect(failed.record.status.conditions[.available]?.status == after)
    }

    @Test("The status names no backup that could not be created")
    func missingBackup() throws {
        var cluster = Self.cluster { ($0.spec.hibernated, $0.spec.backup) = (true, BackupPolicy()) }
        var pass = try Self.pass(at: .hibernation, over: &cluster)
        let step = ClusterStep.step(cluster, .hibernation(backup: nil), in: &pass)
        #expect(step.record.status.hibernation?.backup == "m-hibernation-19700112134640")
        #expect(ClusterStep.step(step.record, .failure(Self.problem), in: &pass).record == cluster)
    }

    @Test("Only the pass sees the TLS that other hosts need")
    func appliedTLS() {
        var cluster = Self.cluster { $0.status.members[0].host = "b" }
        let pass = ClusterPass(over: &cluster, at: Self.now)
        #expect(cluster.spec.tls?.automatic == true)
        pass.end(&cluster)
        #expect(cluster.spec.tls == nil)
    }
}
