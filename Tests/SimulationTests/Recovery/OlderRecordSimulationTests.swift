import Model
import Testing

@testable import Plans

@Suite struct OlderRecordSimulationTests {
    @Test func olderRecordsWaitForAPerson() async {
        await Simulation<OlderRecordScenario>.check(lives: 24, long: 3000)
    }
}

/// A cluster is changed after the backup of the controller, which is then restored.
enum OlderRecordScenario: Scenario {
    static let expected = ["an older record is confirmed", "the spec is corrected", "the spec is reached"]

    private static let edits: [User.Edit?] = [.size, .size, .flag, .version, .quota, nil]

    static func live(_ life: Life) {
        let simulator = Simulator(life, hosts: life.either(1, 6)) { cluster in
            ClusterScenario.configure(&cluster, size: life.either(1, 3, 3), life)
            cluster.spec.version = "3.5.30"
        }
        let user = User(simulator)
        user.isRestoredByCommand = true
        simulator.settle()
        user.saveRecord()
        let edit = edits[life.index % edits.count]
        if let edit { user.make(edit) }
        simulator.settle()
        guard let newer = simulator.main.record?.spec else { return }
        func processes() -> [Int64?] { simulator.main.homes.map { $0.process?.pid }.filter { $0 != nil } }
        let (before, members) = (processes(), simulator.main.raft?.state.members)
        func requireNoChange() {
            let isSame = processes() == before && simulator.main.raft?.state.members == members
            life.require(isSame, .confirmedFirst, "members were changed")
        }
        user.make(.olderRecord)
        simulator.controller.mishaps = ControllerModel.Mishaps(
            kills: life.either(0, 25), lostWrites: life.either(0, 25))
        simulator.run(steps: 20)
        simulator.controller.mishaps = ControllerModel.Mishaps()
        simulator.run(for: .seconds(120))
        requireNoChange()
        let isHeld = simulator.main.record?.isUnconfirmed ?? false
        life.require(isHeld == (edit != nil), .confirmedFirst, "the record waits for a person: \(isHeld)")
        let isCorrected = life.chance(50)
        if isCorrected {
            life.count("the spec is corrected", "USER the spec is corrected")
            simulator.main.edit { $0.spec = newer }
        }
        simulator.settle(with: user.help)
        if isCorrected { requireNoChange() }
    }
}
