import Model

@testable import Plans

/// Trial restores of good and damaged backups are requested, while their clusters and the controller meet faults.
enum DrillScenario: Scenario {
    static let expected = ["event DrillPassed", "the trial restore has ended"]

    static func live(_ life: Life) {
        let simulator = Simulator(life, hosts: 1) { $0.spec.size = 1 }
        simulator.settle()
        for number in 1...life.draw(1...2) where !life.hasFailed {
            drill(number, isDamaged: life.chance(30), in: simulator)
        }
    }

    private static func drill(_ number: Int, isDamaged: Bool, in simulator: Simulator) {
        let (life, controller, original) = (simulator.life, simulator.controller, simulator.main)
        guard let file = User(simulator).awaitBackup().flatMap(simulator.world.file) else {
            return life.require(false, .converges, "the backup fails")
        }
        file.isDamaged = isDamaged
        if life.chance(66) { simulator.disturbRestores() }
        let request = "request-\(number)"
        let hadFailed = original.record?.status.conditions[.drilled]?.status == .false
        original.edit { $0.metadata.annotations[EtcdCluster.drillKey] = request }
        var copy: EtcdCluster? { simulator.store.clusters.all.first(where: \.isDrill) }
        var status: ClusterDrillStatus? { original.record?.status.drill }
        var deletion = life.chance(15) ? life.draw(2...12) : nil
        var wasRestored = false
        for step in 0..<300 where !life.hasFailed {
            if status?.request == request, status?.running == nil { break }
            if step == 30 { (controller.mishaps, controller.restores.failures) = (ControllerModel.Mishaps(), 0) }
            if step == deletion, let copy { simulator.store.clusters.delete(copy.metadata.name) }
            simulator.step()
            wasRestored = wasRestored || copy?.status.restore?.phase == .succeeded
            deletion = copy == nil ? deletion.map { $0 + 1 } : deletion
        }
        (controller.mishaps, controller.restores.failures) = (ControllerModel.Mishaps(), 0)
        let verdict = status?.history.first?.verdict
        life.require(status?.request == request && status?.running == nil, .converges, status?.running?.message ?? "")
        life.require(
            copy == nil && controller.drills.turns.isEmpty, .converges,
            "the cluster or the turn of the trial restore is left")
        life.require(status?.history.count == number, .freshEvidence, "a request has several results")
        life.require(verdict != .passed || wasRestored && !isDamaged, .freshEvidence, "it passes without a restore")
        life.require(verdict != .failed || isDamaged, .freshEvidence, "a good backup is accused")
        let condition = original.record?.status.conditions[.drilled]?.status
        life.require((condition == .true) == (verdict == .passed), .freshEvidence, "Drilled differs from the verdict")
        life.require(
            !hadFailed || verdict == .passed || condition == .false, .freshEvidence,
            "an unknown result clears a failure")
        simulator.settle()
        life.count("the trial restore has ended")
    }
}
