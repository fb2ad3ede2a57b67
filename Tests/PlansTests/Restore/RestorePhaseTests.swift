import Model
import Testing

@testable import Plans

struct RestorePhaseTests {
    private static let done = RestorePlan.Work.succeeded(RestoreResult())
    private static let over = RestoreFailure("BackupDamaged", "it is damaged", .over)
    private static let again = RestoreFailure("NoSpace", "the disk is full", .again)
    private static let fetchAgain = RestoreFailure("CopyGone", "the copy is gone", .fetchAgain)

    @Test(
        "Each phase starts its work, waits for it, and continues with the next phase",
        arguments: zip(
            [RestorePhase.fetching, .restoring, .starting, .proving],
            [RestorePhase.restoring, .starting, .proving, .succeeded]))
    func order(phase: RestorePhase, following: RestorePhase) {
        #expect(RestorePlan.next(in: phase, .absent, failures: 0) == .begin)
        // After a crash no work is running, so it starts again.
        #expect(RestorePlan.next(in: phase, .cancelled, failures: 0) == .begin)
        #expect(RestorePlan.next(in: phase, .waiting, failures: 0) == .wait)
        #expect(RestorePlan.next(in: phase, .running(nil), failures: 0) == .wait)
        #expect(RestorePlan.next(in: phase, Self.done, failures: 0) == .advance(following))
    }

    @Test("Verified members that need no other settings get clients without a restart, at their private addresses")
    func openingInPlace() {
        #expect(RestorePlan.next(in: .starting, Self.done, failures: 0, opensInPlace: true) == .advance(.succeeded))
        var (cluster, restore) = (EtcdCluster(), ClusterRestoreStatus())
        var member = MemberStatus()
        (member.name, member.endpoint, member.peerURL) = ("a-0", "http://h:1", "http://h:2")
        (cluster.status.members, restore.fence) = ([member], ["a-0": "http://h:3"])
        #expect(restore.opensInPlace(cluster))
        func opens(_ change: (inout EtcdCluster, inout ClusterRestoreStatus) -> Void) -> Bool {
            var (cluster, restore) = (cluster, restore)
            change(&cluster, &restore)
            return restore.opensInPlace(cluster)
        }
        func encrypt(_ cluster: inout EtcdCluster) {
            cluster.status.members[0].settings = MemberSettings()
            cluster.status.members[0].settings?.tls = .required
        }
        #expect(!opens { cluster, _ in encrypt(&cluster) }, "an earlier version planned private addresses without TLS")
        #expect(
            opens { cluster, restore in
                encrypt(&cluster)
                restore.fence = ["a-0": "https://h:3"]
            })
        #expect(!opens { _, restore in restore.authEnabled = true })
        let pod = "http://default-a-0.lodestone-main.etcd.svc.cluster.local:2380"
        #expect(!opens { cluster, _ in cluster.status.members[0].peerURL = pod }, "its Service names the port 2379")
        #expect(!opens { _, restore in restore.fence = [:] })
        #expect(
            !opens { cluster, _ in
                cluster.status.members[0].settings = MemberSettings()
                cluster.status.members[0].settings?.args = ["auto-compaction-retention": "1h"]
            })
        restore.open(&cluster)
        #expect(cluster.status.members[0].endpoint == "http://h:3" && restore.fence == ["a-0": "http://h:1"])
    }

    @Test(
        "After the end nothing follows, whatever the state of the work", arguments: [RestorePhase.succeeded, .failed])
    func end(phase: RestorePhase) {
        for work in [RestorePlan.Work.absent, .waiting, Self.done, .cancelled, .failed(Self.again)] {
            #expect(RestorePlan.next(in: phase, work, failures: 3) == .nothing)
        }
    }

    @Test("A temporary failure is retried after growing delays; a permanent one ends the restore")
    func failures() {
        for phase in [RestorePhase.pending, .fetching, .restoring, .starting, .proving] {
            #expect(RestorePlan.next(in: phase, .failed(Self.over), failures: 0) == .giveUp(Self.over))
            #expect(
                RestorePlan.next(in: phase, .failed(Self.again), failures: 2)
                    == .retry(Self.again, after: .seconds(4)))
        }
        #expect(
            RestorePlan.next(in: .fetching, .failed(Self.again), failures: 60)
                == .retry(Self.again, after: .seconds(60)))
        #expect(RestorePlan.next(in: .restoring, .failed(Self.fetchAgain), failures: 0) == .advance(.fetching))
        // After members have run, the data directories are not created again.
        #expect(
            RestorePlan.next(in: .proving, .failed(Self.fetchAgain), failures: 0)
                == .retry(Self.fetchAgain, after: .seconds(1)))
    }

    @Test("The progress grows over all phases")
    func percent() {
        let phases = [RestorePhase.pending, .fetching, .restoring, .starting, .proving, .succeeded]
        let steps = phases.flatMap { phase in [0, 0.5, 1].map { RestorePlan.percent(phase, $0) } }
        #expect(steps == steps.sorted() && steps.first == 0 && steps.last == 100)
        #expect(RestorePlan.percent(.fetching, 7) == 45 && RestorePlan.percent(.fetching, -1) == 0)
    }
}
