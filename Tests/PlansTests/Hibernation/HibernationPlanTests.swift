import Model
import Testing

@testable import Plans

/// How clusters are hibernated and started again, as a table.
struct HibernationPlanTests {
    private static func cluster(
        _ phase: ClusterPhase = .running, hibernated: Bool = true, _ change: (inout EtcdCluster) -> Void = { _ in }
    ) -> EtcdCluster {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders")
        cluster.spec.hibernated = hibernated
        cluster.spec.backup = BackupPolicy()
        (cluster.status.clusterID, cluster.status.phase, cluster.status.revision) = ("a", phase, 50)
        change(&cluster)
        return cluster
    }

    private static func state(_ backup: String = "", time: Int64? = nil, revision: Int64? = nil)
        -> ClusterHibernationStatus
    {
        var state = ClusterHibernationStatus()
        (state.backup, state.revision) = (backup, revision)
        state.time = time.map { Timestamp(secondsSinceEpoch: $0) }
        return state
    }

    private static func backup(_ phase: BackupPhase) -> EtcdBackup {
        var backup = EtcdBackup()
        backup.status.phase = phase
        return backup
    }

    @Test("A pass that ends before the members are stopped does not show the phase Hibernated")
    func interrupted() {
        let cluster = Self.cluster { $0.status.hibernation = Self.state("b", time: 1, revision: 50) }
        var pass = ClusterPass(over: cluster, at: Timestamp(secondsSinceEpoch: 2))
        let stopping = RestStage.step(cluster, (), in: &pass).record
        #expect(stopping.status.phase == .running && stopping.status.conditions[.ready]?.status == .false)
        #expect(stopping.status.conditions[.available]?.status == .unknown)

        _ = OwnedInspectionStage.step(stopping, [:], in: &pass)
        #expect(Set(pass.observed.inspections.map(\.spec.suspend)) == [true])

        let stop = StopStage.step(stopping, [], in: &pass)
        #expect(stop.record.status.phase == .hibernated && !stop.countsIfEffectFails && stop.events.count == 1)
        #expect(StopStage.step(stop.record, [], in: &pass).events.isEmpty)
    }

    @Test("A stop that waits for a silent machine shows no serving member, and names the way out")
    func silentHost() throws {
        var member = MemberStatus()
        (member.name, member.host, member.peerURL) = ("orders-0", "rack2", "https://10.0.0.2:2380")
        (member.phase, member.role) = (.running, .leader)
        let cluster = Self.cluster {
            $0.status.hibernation = Self.state("b", time: 1, revision: 50)
            ($0.status.members, $0.status.leader, $0.status.readyMembers) = ([member], "orders-0", 1)
        }
        var pass = ClusterPass(over: cluster, at: Timestamp(secondsSinceEpoch: 2))
        let problem = AccessProblem(reason: "HostSilent", description: "rack2 does not answer")
        _ = StopStage.step(cluster, ["rack2", "rack3"], in: &pass)
        let failed = StopStage.step(cluster, after: problem, in: &pass)
        let status = failed.record.status
        #expect(failed.failure != nil && failed.events.count == 1)
        #expect(status.phase == .unknown && status.leader.isEmpty && status.members.map(\.phase) == [.unreachable])
        #expect(try #require(status.hibernation).message.hasSuffix("run `lodestone host remove rack2 --force`"))
        #expect(status.hibernation?.awaitedHosts == ["rack2"])
        #expect(StopStage.step(failed.record, after: problem, in: &pass).events.isEmpty)

        let resting = StopStage.step(failed.record, [], in: &pass).record
        #expect(resting.status.phase == .hibernated && resting.status.hibernation?.message == "")
        #expect(StopStage.step(resting, after: problem, in: &pass).record == resting)
    }

    @Test("The members are stopped only after a good backup")
    func goingToRest() {
        func late(_ cluster: EtcdCluster, _ backup: BackupPhase? = nil) -> HibernationPlan.Step {
            HibernationPlan(cluster: cluster, backup: backup.map(Self.backup)).late
        }
        func isRefused(_ step: HibernationPlan.Step) -> Bool { if case .refuse = step { true } else { false } }
        func waits(_ step: HibernationPlan.Step) -> Bool { if case .wait = step { true } else { false } }

        #expect(late(Self.cluster(hibernated: false)) == .none)
        #expect(late(Self.cluster()) == .backUp)
        #expect(isRefused(late(Self.cluster { $0.spec.backup = nil })))
        #expect(waits(late(Self.cluster(.quorumLost))))
        #expect(waits(late(Self.cluster { $0.status.clusterID = "" })))
        #expect(waits(late(Self.cluster { $0.status.action = ClusterAction() })))
        #expect(late(Self.cluster { $0.spec.paused = true }) == .none)
        let asked = Self.cluster { $0.status.hibernation = Self.state("b") }
        #expect(waits(late(asked, .running)))
        #expect(isRefused(late(asked, .failed)))
        #expect(late(asked, .succeeded) == .stop)
        #expect(late(asked) == .backUp)  // The record of the backup was deleted.
    }

    @Test("Stopped members stay stopped until the spec says otherwise, and are then checked")
    func resting() {
        func early(_ phase: ClusterPhase, hibernated: Bool, paused: Bool = false) -> HibernationPlan.Step {
            HibernationPlan(
                cluster: Self.cluster(phase, hibernated: hibernated) {
                    $0.spec.paused = paused
                    $0.status.hibernation = Self.state("b", time: 1, revision: 50)
                }
            ).early
        }
        #expect(HibernationPlan(cluster: Self.cluster()).early == .none)
        #expect(early(.running, hibernated: true) == .rest)
        #expect(early(.hibernated, hibernated: true) == .rest)
        #expect(early(.hibernated, hibernated: false) == .wake)
        #expect(early(.creating, hibernated: false) == .none)
        // A paused cluster stays as it is.
        #expect(early(.running, hibernated: true, paused: true) == .none)
        #expect(early(.hibernated, hibernated: false, paused: true) == .rest)

        func late(_ revision: Int64, _ phase: ClusterPhase = .running) -> HibernationPlan.Step {
            HibernationPlan(
                cluster: Self.cluster(phase, hibernated: false) {
                    $0.status.revision = revision
                    $0.status.hibernation = Self.state("b", time: 1, revision: 50)
                }
            ).late
        }
        #expect(late(50, .creating) == .none)
        #expect(late(50) == .finish)
        #expect(late(52) == .finish)
        // Clients write as soon as a quorum serves, so the next hibernation needs another backup.
        #expect(late(52, .degraded) == .finish)
        #expect(late(49) == .complain("the members serve revision 49, but had revision 50 before their stop"))
    }
}
