import Model
import Testing

@testable import Plans

@Suite struct QuarantineSimulationTests {
    @Test func dataStaysAsLongAsPromised() async { await Simulation<QuarantineScenario>.check(lives: 28, long: 2_000) }
}

/// Data lies in quarantine for weeks, while clocks are wrong or a user waits for it; in the end all of it must be gone.
private struct QuarantineScenario: Scenario {
    private enum Plot: CaseIterable {
        case clockBehind, clockAhead, wrongStart, undeletion, survey, failedRecovery, abandonedRecovery
    }

    static let expected = ["data is deleted", "event Undeleted", "event RecoveryFailed", "event RecoverySucceeded"]

    let simulator: Simulator

    private var life: Life { simulator.life }
    private var hosts: [Host] { simulator.world.hosts }
    private var quarantine: QuarantineModel { simulator.controller.quarantine }
    private var kept: [Home] { hosts.flatMap(\.quarantine).map(\.home) }

    static func live(_ life: Life) {
        let plot = Plot.allCases[life.index % Plot.allCases.count]
        let simulator = Simulator(life, hosts: plot == .undeletion ? 4 : life.either(1, 4)) { $0.spec.size = 3 }
        QuarantineScenario(simulator: simulator).live(plot)
    }

    private func live(_ plot: Plot) {
        guard let manifest = simulator.main.record else { return }
        simulator.settle()
        simulator.run(steps: life.draw(1...3))
        switch plot {
        case .clockBehind:
            setClocks(days: -life.draw(2...400))
            deleteCluster()
            setClocks(days: 0)
        case .clockAhead:
            deleteCluster()
            wait(hours: life.draw(0...100))
            setClocks(days: life.draw(7...400))
        case .wrongStart:
            deleteCluster()
            wait(hours: life.draw(0...100))
            quarantine.restartAgents()
            setClocks(days: life.draw(7...400))
            wait(hours: life.draw(1...5))
            setClocks(days: 0)
        case .undeletion: undelete(manifest)
        case .survey, .failedRecovery, .abandonedRecovery: recover(plot)
        }
        wait(hours: 8 * 24)
        life.require(kept.isEmpty, .converges, "\(kept.map(\.name)) stay in quarantine")
    }

    /// The undeletion comes shortly before the end of the quarantine, and has to wait for a host.
    private func undelete(_ manifest: EtcdCluster) {
        let raft = simulator.main.raft
        deleteCluster()
        wait(hours: life.draw(150...165))
        let silent = hosts.first { !$0.isOwn && !$0.quarantine.isEmpty }
        silent?.trouble = .agentSilent
        var record = manifest
        record.metadata.annotations[EtcdCluster.undeletionKey] = manifest.metadata.uid
        simulator.store.clusters.create(record)
        awaitData(days: life.draw(2...29))
        silent?.trouble = nil
        simulator.settle()
        life.require(simulator.main.raft === raft, .writesKept, "the new record has another cluster")
    }

    /// The only data that is left is in quarantine, and the user takes weeks to decide.
    private func recover(_ plot: Plot) {
        let (homes, rescuer) = (simulator.main.homes, Rescuer(simulator))
        guard let survivor = life.pick(homes), let keys = survivor.data?.state.keys else { return }
        for home in homes where home !== survivor { simulator.faults.strike(.lostData, home) }
        if plot == .survey {
            simulator.world.stop(survivor)
            simulator.world.quarantine(survivor, reason: "it was retired without the knowledge of the record")
        }
        simulator.controller.restores.isToolFaulty = true
        let isReached = simulator.run(atMost: 200) {
            if simulator.main.record?.status.recovery?.phase == (plot == .survey ? .waiting : .failed) { return true }
            rescuer.act()
            return false
        }
        life.require(isReached && kept.contains { $0 === survivor }, .converges, "the recovery has not come to a halt")
        simulator.controller.restores.isToolFaulty = false
        guard plot != .abandonedRecovery else { return awaitData(days: 32) }
        awaitData(days: life.draw(8...29))
        simulator.settle(with: rescuer.act)
        quarantine.awaited = []
        life.require(simulator.main.raft?.state.keys.continues(keys) == true, .writesKept, "the data has not returned")
    }

    private func awaitData(days: Int) {
        quarantine.awaited = kept
        wait(hours: days * 12)
        if life.chance(50) { simulator.controller.kill() }
        wait(hours: days * 12)
    }

    private func deleteCluster() {
        User(simulator).make(.deletion)
        simulator.settle()
    }

    private func setClocks(days: Int) {
        life.note("FAULT the clocks of the hosts are \(days) days ahead")
        for host in hosts { host.clockError = QuarantineModel.day * days }
    }

    /// The quarantine has a turn every hour, and everything else once in four days, which keeps weeks cheap.
    private func wait(hours: Int) {
        for hour in 0..<hours where !life.hasFailed {
            if hour.isMultiple(of: 96) { simulator.run(steps: 2) }
            life.advance(by: .seconds(3600))
            quarantine.work()
        }
    }
}
