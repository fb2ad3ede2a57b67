import Model
import TestSupport
import Testing

@testable import Controller
@testable import Plans

/// The maximum age of the observation behind a cluster's condition Ready.
@Suite(.timeLimit(.minutes(10)))
struct ClusterEvidenceTests {
    private static func cluster(
        interval: Duration?, enabled: Bool = true, phase: ClusterPhase = .running, unreadyFor seconds: Int64 = 0
    ) -> EtcdCluster {
        var cluster = EtcdCluster()
        cluster.spec.inspections.health.interval = interval
        cluster.spec.inspections.health.enabled = enabled
        cluster.status.phase = phase
        cluster.status.conditions.set(
            Condition(.ready, .false, reason: "x", message: "x"), at: now - .seconds(seconds), generation: 1)
        return cluster
    }

    private static let now = Timestamp(secondsSinceEpoch: 1_800_000_000)

    @Test(
        "An observation may be two intervals old, but never a minute",
        arguments: [(nil, true, 20), (2, true, 4), (3600, true, 50), (86400, true, 50), (3600, false, 50)]
            as [(Int?, Bool, Int)])
    func oldest(interval: Int?, enabled: Bool, expected: Int) {
        let cluster = Self.cluster(interval: interval.map { .seconds($0) }, enabled: enabled)
        #expect(ClusterEvidence.longestAge(for: cluster, at: Self.now) == .seconds(expected))
        #expect(cluster.lookInterval <= EtcdCluster.longestLookInterval)
    }

    @Test("A cluster that is not running is observed more often, whatever the interval")
    func notRunning() {
        let cluster = Self.cluster(interval: .seconds(3600), phase: .unknown)
        #expect(ClusterEvidence.longestAge(for: cluster, at: Self.now) == .seconds(1))
    }

    @Test(
        "A change looks again soon after its last step, less often later, and never at the same observation",
        arguments: [(0, 200), (1, 200), (5, 1000), (10, 2000), (3600, 2000), (-60, 2000)] as [(Int64, Int)])
    func duringChange(secondsSinceStep: Int64, milliseconds: Int) {
        var cluster = Self.cluster(interval: nil)
        cluster.beginChange(.operation, "restarting", at: Self.now - .seconds(secondsSinceStep))
        var step = ChangeStep(cluster, at: Self.now)
        step.carryOut(.wait(reason: "MembersMissing", "m-1 must serve first"), ChangeFacts())
        #expect(step.wait == .milliseconds(milliseconds))
        #expect(ClusterEvidence.longestAge(for: step.step.record, at: Self.now) == .milliseconds(milliseconds / 2))
    }

    @Test("A Local member whose process has ended does not serve, whatever an earlier observation shows")
    func endedProcess() {
        var cluster = Self.cluster(interval: nil)
        cluster.spec.provider = .local
        cluster.status.clusterID = "7"
        let members = ["a", "b"].map { name in
            var member = MemberHealth(name: name, id: 1, endpoint: "", isLearner: false)
            member.linearizableRead = .answered(.zero)
            return member
        }
        var running = ProcessView(newRestarts: 0, message: "")
        running.pid = 1
        let full = ProcessView(phase: .backingOff, newRestarts: 1, message: "its file system is full")
        let own = ClusterEvidence.own(members, of: cluster, ["a": running, "b": full])
        #expect(own.map(\.isServing) == [true, false])
        #expect(own[1].connection.failure?.message == "its file system is full")
    }

    @Test("An hourly inspection does not make Ready depend on old observations")
    func hourly() async throws {
        try await ControllerParts.run { parts in
            let port = try FreePort.next()
            var cluster = try await parts.importCluster("a", at: ["http://127.0.0.1:\(port)"]) {
                $0.spec.inspections.health.interval = .seconds(3600)
            }
            cluster.status.phase = .running
            var member = MemberHealth(name: "m", id: 1, endpoint: cluster.spec.endpoints[0], isLearner: false)
            member.status = .answered(
                Timed(
                    StatusSample(
                        clusterID: 7, memberID: 1, version: "3.4.23", leader: 1, raftTerm: 1, raftIndex: 1,
                        raftAppliedIndex: 1, revision: 1, dbSize: 1, dbSizeInUse: 1, isLearner: false), .zero))
            member.linearizableRead = .answered(.zero)
            let board = parts.services.observations
            let key = "default/a"
            for (age, status) in [(20, ConditionStatus.true), (55, .unknown)] {
                let seen = HealthObservation(takenAt: .now - .seconds(age), members: [member])
                board.put(seen, from: board.begin(key), at: key)
                // A pass does not wait long for the new observation.
                try await eventually("Ready is \(status)") {
                    _ = try await parts.services.clusterReconciler.reconcile(&cluster)
                    return cluster.status.conditions[.ready]?.status == status
                }
            }
        }
    }
}
