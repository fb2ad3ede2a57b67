import Model
import TestSupport
import Testing

@testable import Plans

@Suite struct DowngradeSimulationTests {
    @Test func aDowngradeEndsThroughFaultsAndSecondThoughts() async {
        await Simulation<DowngradeScenario>.check(lives: 15, long: 5000)
    }
}

/// A cluster goes from etcd 3.6 to 3.5 and meets one thing on the way; a stopped change is only retried, never edited.
enum DowngradeScenario: Scenario {
    static let expected =
        ["change EnableDowngrade", "change CancelDowngrade", "the spec is reached"]
        + (Soak.isLong
            ? ["event ChangeRetried", "change Join", "the version is set back", "the controller is killed"] : [])

    static func live(_ life: Life) {
        let simulator = Simulator(life, hosts: life.either(1, 4)) { cluster in
            ClusterScenario.configure(&cluster, size: life.either(1, 3, 3, 3, 5), life)
            cluster.spec.version = "3.6.14"
        }
        let (user, controller) = (User(simulator), simulator.controller)
        simulator.run(atMost: 30) { simulator.gap == nil }
        controller.mishaps = ControllerModel.Mishaps(
            kills: life.either(0, 25, 50), lostAnswers: life.either(0, 60), lostWrites: life.either(0, 25))
        simulator.main.edit { $0.spec.version = "3.5.30" }
        simulator.run(atMost: 60) { simulator.main.record?.status.downgradingTo != nil }
        simulator.run(steps: life.draw(0...25))
        let event = life.index % 5
        switch event {
        case 1: simulator.faults.strike(in: simulator.main.raft, among: [.lostData, .lostHost, .corruptData])
        case 2: simulator.faults.strike(in: simulator.main.raft)
        case 3:
            life.count("the version is set back", "USER the version is set back")
            simulator.main.edit { $0.spec.version = "3.6.14" }
        case 4:
            func trying() -> Home? {
                guard let cluster = simulator.main.record else { return nil }
                return cluster.plannedMembers.filter { $0.formerSettings != nil }
                    .compactMap { simulator.world.home(of: $0, in: cluster) }
                    .first { $0.process?.launch.settings.version == "3.5.30" }
            }
            simulator.run(atMost: 20) { trying() != nil }
            if let home = trying() { simulator.faults.strike(.crash, home) }
        default: break
        }
        simulator.run(steps: life.draw(0...20))
        simulator.settle {
            guard let cluster = simulator.main.record, cluster.status.rollout?.stopReason.isEmpty == false,
                cluster.status.conditions[.progressing]?.status == .false
            else { return user.help() }
            simulator.main.edit { $0.metadata.annotations[EtcdCluster.retryKey] = "again" }
        }
        guard !life.hasFailed else { return }
        life.require(simulator.main.raft?.state.downgrade == nil, .converges, "the downgrade is still enabled")
        // After a fault, a host may start a member with stored settings that came too early.
        let isEarly = life.counts[World.earlyStart] != nil && ![1, 2].contains(event)
        life.require(!isEarly, .converges, "a member got etcd 3.5 before its data was converted")
    }
}
