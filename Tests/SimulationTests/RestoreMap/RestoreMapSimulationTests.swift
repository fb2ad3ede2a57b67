import Model
import Testing

@testable import Plans

@Suite struct RestoreMapSimulationTests {
    @Test func everyPromisedPointRestores() async {
        await Simulation<RestoreMapScenario>.check(lives: 25, long: 1_500)
    }

    @Test func mergingKeepsEveryPoint() async {
        await Simulation<MergeScenario>.check(lives: 8, long: 500)
    }
}

/// The controller is killed while it merges segments, beside backups, pruning, checks and a copy.
private enum MergeScenario: Scenario {
    static let expected = [
        "segments are merged", "a merge is interrupted", "a merge is finished later", "a promised time is restored",
        "the log has its own beginning",
    ]

    static func live(_ life: Life) {
        let simulator = Simulator(life, hosts: 1)
        let (controller, east) = (simulator.controller, simulator.controller.backups.copies["east"])
        var (policy, copy) = (BackupPolicy(), BackupCopy())
        (copy.name, copy.storage) = ("east", east.spec)
        (policy.interval, policy.log, policy.copies) = (.seconds(400), ChangeLogPolicy(), life.either([], [copy]))
        policy.retention = BackupRetention()
        policy.retention.keepLast = life.either(3, 20)
        policy.log?.retention = life.either(nil, .seconds(600))
        let story = BackupStory(policy, in: simulator)
        let (history, storage) = (History(simulator), simulator.world.storage(policy.storage))
        (storage.lock, east.lock) = (.zero, life.either(.zero, .seconds(86_400)))
        (controller.mishaps, controller.clusters.loop.lateness) = (ControllerModel.Mishaps(), .seconds(40))
        controller.backups.merges.kills = 30
        story.run(for: .seconds(1500)) {
            let faults = (story.cluster.status.backup?.maps ?? []).flatMap(\.faults)
            let alarm = faults.first { $0.backup.isEmpty && $0.cause.isHarm }
            if story.cluster.restoreMap?.checks.logStart != nil { life.count("the log has its own beginning") }
            life.require(alarm == nil, .promisesRestore, "a check reports that \(alarm?.message ?? "")")
            return false
        }
        controller.backups.merges.kills = 0
        let start = life.now
        var isFinished: Bool {
            let parts = storage.segments.flatMap(\.recorded)
            let first = story.cluster.restoreMap?.spans.first?.backup ?? ""
            return Set(parts).count == parts.count && story.cluster.restoreMap?.checkedTime ?? start > start
                && storage.file(first) != nil
        }
        story.run(for: .seconds(3600)) { isFinished }
        life.require(isFinished, .converges, "parts stay beside their merged segment")
        history.requirePromises(of: story.cluster, in: storage)
    }
}

/// Backups and segments are lost or damaged, the log pauses, and the controller is killed, while clients write.
private enum RestoreMapScenario: Scenario {
    static let expected = [
        "event LogDamaged", "event LogRefilled", "a gap is followed by a backup", "a promised time is restored",
        "gap Missing", "gap TimesUnknown",
    ]

    static func live(_ life: Life) {
        let simulator = Simulator(life, hosts: 1)
        let controller = simulator.controller
        var policy = BackupPolicy()
        (policy.interval, policy.log) = (.seconds(life.either(900, 86_400)), ChangeLogPolicy())
        if life.chance(30) {
            var copy = BackupCopy()
            (copy.name, copy.storage) = ("east", controller.backups.copies["east"].spec)
            policy.copies = [copy]
        }
        let story = BackupStory(policy, in: simulator)
        let (history, storage) = (History(simulator), simulator.world.storage(policy.storage))
        // A rest of the model would delay the checks.
        (controller.clusters.loop.lateness, controller.clusters.loop.longestRest) = (.seconds(40), .zero)
        for _ in 0..<life.draw(1...3) {
            simulator.run(for: .seconds(life.either(200, 1000)))
            controller.backups.logs.hasHistory = life.chance(40)
            harm(storage, during: story)
            // A lost object is noticed within 15 minutes, or after the next start of the controller.
            simulator.run(for: .seconds(900) + controller.clusters.loop.lateness)
            story.run(for: .seconds(3600)) { life.now - controller.startTime >= .seconds(60) }
            history.requirePromises(of: story.cluster, in: storage)
        }
        controller.mishaps = ControllerModel.Mishaps()
        let start = life.now
        var isWhole: Bool { story.cluster.restoreMap?.spans.last.map { $0.from < $0.to && $0.to > start } ?? false }
        story.run(for: .seconds(7200)) { isWhole }
        life.require(isWhole, .converges, "the latest state cannot be restored")
        history.requirePromises(of: story.cluster, in: storage)
    }

    private static func harm(_ storage: ModelStorage, during story: BackupStory) {
        let (life, simulator) = (story.simulator.life, story.simulator)
        let index = life.pick(Array(storage.segments.indices.suffix(life.either(1, 1000))))
        let record = life.pick(story.records.all.filter { $0.status.phase == .succeeded })
        switch life.draw(0...6) {
        case 0...2:
            guard let index else { return }
            life.note("FAULT \(storage.segments[index].revisions) is lost")
            storage.segments.removeSubrange(index..<min(storage.segments.count, index + life.either(1, 5)))
        case 3:
            // Wrong bytes are found in their turn, or when a user verifies the backup before them.
            guard let index else { return }
            life.note("FAULT \(storage.segments[index].revisions) cannot be read")
            storage.segments[index].harm = life.either(.damaged, .unreadable)
            for backup in story.records.all {
                story.records.edit(backup.name) { $0.metadata.annotations[EtcdBackup.verifyAnnotation] = "\(life.now)" }
            }
        case 4:
            life.note("FAULT \(record?.name ?? "no backup") is lost")
            record.flatMap(simulator.world.file(of:))?.loss = (life.either(.gone, .truncated), life.now)
        case 5:
            life.note("USER the change log is off for a while")
            simulator.main.edit { $0.spec.backup?.log = nil }
            simulator.run(for: .seconds(300))
            simulator.main.edit { $0.spec.backup?.log = ChangeLogPolicy() }
        default: simulator.controller.kill()
        }
    }
}

/// Which revision the cluster had at each time, and what a storage restores by its objects alone.
private final class History: Activity {
    private unowned let simulator: Simulator
    private var changes: [(time: Timestamp, revision: Int64)] = []

    init(_ simulator: Simulator) {
        self.simulator = simulator
        simulator.add(self)
        work()
    }

    var nextEvent: Timestamp? { nil }

    func work() {
        guard let revision = simulator.main.raft?.state.keys.revision, revision != changes.last?.revision else {
            return
        }
        changes.append((simulator.life.now, revision))
    }

    /// Checks the ends of each span, and the moments around each change in it.
    func requirePromises(of cluster: EtcdCluster, in storage: ModelStorage) {
        guard let map = cluster.restoreMap, let first = changes.first?.time else { return }
        let life = simulator.life
        for gap in map.gaps { life.count("gap \(gap.cause.rawValue)") }
        let moments = changes.flatMap { [$0.time.wholeSeconds - .seconds(1), $0.time.nextWholeSecond] }
        for span in map.spans {
            let isReached = [span.firstRevision, span.lastRevision].allSatisfy { revision in
                storage.files.contains {
                    $0.isRestorable && $0.figures.heldRevision <= revision
                        && storage.reach(of: map.incarnation, from: $0.figures.heldRevision) >= revision
                }
            }
            life.require(
                isReached, .promisesRestore, "revisions \(span.firstRevision) to \(span.lastRevision) are lost")
            for time in moments + [span.from, span.to] where max(first, span.from) <= time && time <= span.to {
                // Times that differ by a second are not distinguished.
                let written = [time - RestoreMap.tolerance, time].map { at in
                    changes.last { $0.time <= at }?.revision ?? 0
                }
                let restored = revision(at: time, of: map.incarnation, in: storage)
                life.count("a promised time is restored")
                life.require(
                    restored.map { (written[0]...written[1]).contains($0) } ?? false, .promisesRestore,
                    "\(time) is promised, and gives revision \(restored ?? -1) instead of \(written[1])")
            }
        }
    }

    /// The latest revision that intact objects give, and that was received up to a time.
    private func revision(at time: Timestamp, of incarnation: String, in storage: ModelStorage) -> Int64? {
        storage.files.filter { $0.isRestorable && $0.figures.finishTime <= time }.map { file in
            storage.reach(of: incarnation, from: file.figures.heldRevision) { $0.time <= time }
        }.max()
    }
}
