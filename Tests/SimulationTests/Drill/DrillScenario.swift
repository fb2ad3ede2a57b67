import Model

@testable import Plans

/// Trial restores of good and damaged backups are requested, while their clusters and the controller meet faults.
enum DrillScenario: Scenario {
    static let expected = ["event DrillPassed", "the trial restore has ended"]

    static func live(_ life: Life) {
        let model = DrillModel(life)
        for number in 1...life.draw(1...2) where !life.hasFailed { model.drill(number, isDamaged: life.chance(30)) }
    }
}

/// The facts and effects of ``DrillStep``; the cluster of each trial restore lives in a world of its own.
private final class DrillModel {
    private let life: Life
    private var cluster = EtcdCluster()
    private var backups: [EtcdBackup] = []
    private var source = RestoreModel.Source(keys: Keyspace(writes: [-2, -1], revision: 3))
    private var copy: (simulator: Simulator, restore: RestoreModel)?
    private var hasTurn = false
    /// Whether a cluster was restored from the newest backup.
    private var wasRestored = false
    /// Of the effects and of the passes: the controller is killed before the status is stored.
    private var kills = 0

    init(_ life: Life) {
        self.life = life
        cluster.metadata = ObjectMeta(name: "shop", namespace: "default")
        (cluster.metadata.uid, cluster.status.incarnation, cluster.spec.version) = ("uid-0", "first", "3.5.30")
    }

    private var record: EtcdCluster? { copy?.simulator.controller.record }

    func drill(_ number: Int, isDamaged: Bool) {
        var backup = EtcdBackup()
        backup.metadata = ObjectMeta(name: "backup-\(number)", namespace: "default")
        (backup.status.phase, backup.status.storage) = (.succeeded, BackupStorageSpec())
        (backup.status.incarnation, backup.status.completionTime) = (cluster.acceptedIncarnation, life.now.wholeSeconds)
        (backup.status.revision, backup.status.etcdVersion) = (source.keys.revision, "3.5.30")
        backups.append(backup)
        (source.isDamaged, wasRestored, kills) = (isDamaged, false, life.either(0, 10, 25))
        let (request, hadFailed) = ("request-\(number)", cluster.status.conditions[.drilled]?.status == .false)
        cluster.metadata.annotations[EtcdCluster.drillKey] = request
        var deletion = life.chance(15) ? life.draw(2...12) : nil
        for step in 0..<300 where !life.hasFailed {
            if cluster.status.drill?.request == request, cluster.status.drill?.running == nil { break }
            if step == 30 { calm() }
            if step == deletion { delete() }
            if record == nil { life.advance(by: .seconds(1)) } else { copy?.simulator.step() }
            copy?.restore.admitClients()
            wasRestored = wasRestored || record?.status.restore?.phase == .succeeded
            deletion = record == nil ? deletion.map { $0 + 1 } : deletion
            pass()
        }
        let (status, verdict) = (cluster.status.drill, cluster.status.drill?.history.first?.verdict)
        life.require(status?.request == request && status?.running == nil, .converges, status?.running?.message ?? "")
        life.require(record == nil && !hasTurn, .converges, "the cluster or the turn of the trial restore is left")
        life.require(copy?.simulator.gap == nil, .converges, copy?.simulator.gap ?? "")
        life.require(status?.history.count == number, .freshEvidence, "a request has several results")
        life.require(verdict != .passed || wasRestored && !isDamaged, .freshEvidence, "it passes without a restore")
        life.require(verdict != .failed || isDamaged, .freshEvidence, "a good backup is accused")
        let condition = cluster.status.conditions[.drilled]?.status
        life.require((condition == .true) == (verdict == .passed), .freshEvidence, "Drilled differs from the verdict")
        life.require(
            !hadFailed || verdict == .passed || condition == .false, .freshEvidence,
            "an unknown result clears a failure")
        life.count("the trial restore has ended")
    }

    private func calm() {
        kills = 0
        copy?.simulator.controller.mishaps = ControllerModel.Mishaps()
        copy?.restore.failures = 0
    }

    private func delete() {
        copy?.simulator.controller.edit { $0.metadata.deletionTimestamp = $0.metadata.deletionTimestamp ?? life.now }
    }

    private func pass() {
        var facts = DrillFacts()
        while !life.chance(kills / 4) {
            let step = DrillStep.step(cluster, facts, now: life.now).step
            guard let effect = step.effects.first else {
                for event in step.events { life.count("event \(event.reason)", "\(event.reason): \(event.message)") }
                if life.chance(kills) { break }
                cluster = step.record
                return
            }
            perform(effect, &facts)
            facts.done.append(effect)
        }
        life.count("the controller is killed", "FAULT the controller is killed in the pass of the original")
        hasTurn = false
    }

    private func perform(_ effect: DrillEffect, _ facts: inout DrillFacts) {
        switch effect {
        case .readBackups: facts.backups = backups
        case .readCopy(let name): facts.copy = record?.metadata.name == name ? record : nil
        case .readBackup(let name): facts.backup = backups.first { $0.metadata.name == name }
        case .readVersions: facts.installed = World.versions
        case .readDrills: facts.drills = [record].compactMap(\.self)
        case .takeTurn, .keepTurn: (hasTurn, facts.hasTurn) = (true, true)
        case .releaseTurn: hasTurn = false
        case .delete: delete()
        case .create(let wanted):
            life.require(record == nil, .oneAtATime, "two trial restores have a cluster")
            let simulator = Simulator(life, hosts: 1) { cluster in
                (cluster.spec, cluster.metadata.name) = (wanted.spec, wanted.metadata.name)
                cluster.metadata.labels = wanted.metadata.labels
                cluster.metadata.ownerReferences = wanted.metadata.ownerReferences
            }
            let restore = RestoreModel(simulator.controller)
            restore.sources[backups.last?.storedName ?? ""] = source
            if kills > 0 { simulator.disturb(restore) }
            (copy, facts.creationTime) = ((simulator, restore), life.now)
        }
    }
}
