import Inspectors
import Model
import Testing

@testable import Plans

@Suite struct InspectionSimulationTests {
    @Test func verdictsFollowTheMembers() async { await Simulation<InspectionScenario>.check(lives: 45, long: 2_500) }
}

/// A cluster's inspections run at their own pace, while members fail or come to hold other data, and users ask for runs.
private final class InspectionScenario: Scenario, Activity {
    static let expected = [
        "the spec is reached", "the controller is killed", "Health is Healthy", "Health is Degraded",
        "Consistency is Consistent", "Consistency is Unknown", "Consistency is Diverged", "Checkup is Unknown",
        "the alarm CORRUPT ends",
    ]

    /// A database that stays nearly full keeps the cluster from being healthy.
    private static let faults = Faults.Kind.allCases.filter { $0 != .fullDatabase }

    private unowned let simulator: Simulator
    private let life: Life

    static func live(_ life: Life) {
        let simulator = Simulator(life, hosts: life.either(1, 4)) { cluster in
            ClusterScenario.configure(&cluster, size: life.either(1, 3, 3, 3, 3, 3), life)
            cluster.spec.inspections.health.interval = .seconds(life.either(10, 60, 60))
        }
        withExtendedLifetime(simulator) { InspectionScenario(simulator).live() }
    }

    private init(_ simulator: Simulator) {
        (self.simulator, life) = (simulator, simulator.life)
        simulator.add(self)
    }

    private var inspections: Table<EtcdInspection> { simulator.store.inspections }

    private func live() {
        let user = User(simulator)
        simulator.controller.inspections.loop.lateness = .zero
        simulator.run(atMost: 60) { simulator.gap == nil }
        simulator.controller.mishaps = ControllerModel.Mishaps(
            kills: life.either(0, 10, 25), lostWrites: life.either(0, 15))
        for _ in 0..<life.draw(1...3) where !life.hasFailed {
            switch life.draw(0...9) {
            case 0...2: simulator.faults.strike(in: simulator.main.raft, among: Self.faults)
            case 3...6: letMemberDiverge()
            case 7: user.make(life.either(.hibernation, .size, .pause))
            default: requestRun()
            }
            simulator.run(steps: life.draw(2...20))
        }
        user.relent()
        simulator.settle {
            user.help()
            repairUndecidedData()
            endAlarmOfSingleMember(user)
        }
    }

    /// Without a majority that agrees, only a person can decide which data is right.
    private func repairUndecidedData() {
        let isStopped = simulator.main.record?.status.conditions[.progressing]?.reason == "MembersDiffer"
        guard isStopped || simulator.main.raft?.voters.count == 1 else { return }
        for home in simulator.main.homes where home.data?.hasDiverged ?? false {
            life.count("a user repairs the data", "USER the data of \(home.name) is repaired")
            home.data?.hasDiverged = false
        }
    }

    /// The controller ends the alarm only where it can compare several members.
    private func endAlarmOfSingleMember(_ user: User) {
        guard let raft = simulator.main.raft, raft.voters.count == 1, !raft.state.alarms.isEmpty,
            let cluster = simulator.main.record, cluster.waitingRequest == nil,
            cluster.status.operation?.state != .running,
            cluster.status.operation?.completionTime.map({ life.now - $0 > .seconds(60) }) ?? true
        else { return }
        user.request(.disarm)
    }

    /// Mostly the member restarts, so that the controller has a reason to compare it soon.
    private func letMemberDiverge() {
        guard let raft = simulator.main.raft, raft.voters.count > 2, let home = life.pick(raft.connected),
            raft.connected.count == raft.voters.count,
            simulator.main.homes.allSatisfy({ $0.data?.hasDiverged == false })
        else { return }
        life.note("FAULT \(home.name) has other data")
        home.data?.hasDiverged = true
        if life.chance(40), raft.hasQuorum, raft.state.alarms.isEmpty {
            life.note("etcd raises the alarm CORRUPT")
            let named = life.either(home.data?.id ?? 0, raft.leader, 0)
            raft.commit { $0.alarms = [RaisedAlarm(kind: .corrupt, memberID: named)] }
        }
        if life.chance(70) { simulator.faults.strike(.crash, home) }
    }

    private func requestRun() {
        guard let inspection = life.pick(inspections.all) else { return }
        life.note("USER a run of \(inspection.metadata.name) is requested")
        inspections.edit(inspection.metadata.name) {
            $0.metadata.annotations[EtcdInspection.requestKey] = life.either("now", "keyspace")
        }
    }

    /// No verdict stays green for much longer than its interval while a controller runs.
    func work() {
        for inspection in inspections.all where inspection.status.conditions[.ready]?.status == .true {
            let since = max(inspection.status.lastRunTime ?? Life.start, simulator.controller.startTime)
            life.require(
                life.now - since <= (inspection.spec.interval ?? .zero) + EtcdCluster.evidenceLimit, .freshEvidence,
                "\(inspection.metadata.name) is Ready after a run at \(since - Life.start)")
        }
    }

    var gap: String? {
        guard let cluster = simulator.main.record else { return nil }
        guard inspections.all.count == InspectionType.allCases.count else { return "an inspection is missing" }
        if cluster.spec.hibernated {
            return inspections.all.first { $0.status.conditions[.ready]?.reason != "Suspended" }.map {
                "\($0.metadata.name) is not suspended"
            }
        }
        if let home = simulator.main.raft?.connected.first(where: { $0.data?.hasDiverged ?? false }) {
            return "\(home.name) has other data"
        }
        let open = inspections.all.first {
            $0.metadata.annotations[EtcdInspection.requestKey] != nil
                || $0.spec.type != .checkup && $0.status.conditions[.ready]?.status != .true
        }
        if let open { return "\(open.metadata.name) is \(open.status.verdict.rawValue): \(open.status.message)" }
        return cluster.status.conditions[.consistent]?.status == .true ? nil : "the cluster is not Consistent"
    }
}
