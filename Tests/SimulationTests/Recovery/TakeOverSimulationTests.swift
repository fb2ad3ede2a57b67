import Model
import Testing

@testable import Plans

@Suite struct TakeOverSimulationTests {
    @Test func newRecordsGetTheDataOfFormerOnes() async {
        await Simulation<TakeOverScenario>.check(lives: 80, long: 4_000)
    }
}

/// The record of a cluster is lost or deleted, and a new one adopts its members or takes them from quarantine.
enum TakeOverScenario: Scenario {
    static let expected = ["event Adopted", "event Undeleted", "the controller is killed", "the spec is reached"]

    static func live(_ life: Life) {
        let simulator = Simulator(life, hosts: life.either(1, 1, 4)) { $0.spec.size = life.either(1, 3, 3) }
        let controller = simulator.controller
        guard var new = simulator.main.record, simulator.run(atMost: 60, until: { simulator.gap == nil }) else {
            return life.require(false, .converges, "the cluster has not formed")
        }
        simulator.run(steps: life.draw(1...3))
        let (raft, former) = (simulator.main.raft, new.metadata.uid)
        controller.mishaps = ControllerModel.Mishaps(
            kills: life.either(10, 30), lostAnswers: life.either(0, 30), lostWrites: life.either(0, 25))
        if life.chance(50) {
            User(simulator).make(.deletion)
            life.require(simulator.run(atMost: 200) { simulator.main.record == nil }, .converges, "the record stays")
            new.metadata.annotations[EtcdCluster.undeletionKey] = former
        } else {
            life.note("FAULT the records are lost")
            if life.chance(40) { simulator.faults.strike(in: raft, among: [.crash, .lostData, .lostHome]) }
            new.metadata.annotations[EtcdCluster.adoptionKey] = "true"
        }
        controller.kill()
        simulator.store.clusters.remove(new.metadata.name)
        simulator.store.clusters.create(new)
        simulator.run(steps: life.draw(3...12))
        simulator.settle()
        life.require(simulator.main.raft === raft, .writesKept, "the new record has another cluster")
        life.require(simulator.main.record?.metadata.annotations == [:], .converges, "the request is not removed")
    }
}
