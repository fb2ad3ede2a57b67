import Model

@testable import Plans

/// The storages of copies, and the jobs that fill them one action at a time, so that a kill can come between any two.
///
/// The transfer of a backup is one action, and a change log has only its last revision.
final class BackupCopyModel: Activity {
    private final class Run {
        let cluster: EtcdCluster
        var round: CopyRound
        /// When its next action ends.
        var time: Timestamp

        init(_ order: CopyOrder, of cluster: EtcdCluster) {
            (self.cluster, round, time) = (cluster, CopyRound(order), order.time)
        }

        var job: CopyJob { .round(copy: round.order.route.name) }
    }

    /// The name of a copy whose storage neither answers nor fails.
    var hanging: String? {
        didSet { for run in runs { run.time = max(run.time, life.now) } }
    }

    private unowned let controller: ControllerModel
    private let logs: Board<Never, CopyResult>
    private var runs: [Run] = []
    private var storages: [String: ModelStorage] = [:]
    private var logEnds: [String: Int64] = [:]

    init(_ controller: ControllerModel) {
        self.controller = controller
        logs = controller.addBoard(waking: controller.clusters.loop)
        controller.add(self)
        controller.onKill { [unowned self] in
            if isBusy { life.count("a copy is interrupted") }
            runs = []
        }
    }

    private var life: Life { controller.life }
    private var active: [Run] { runs.filter { $0.round.order.route.name != hanging && $0.round.next != nil } }
    var isBusy: Bool { !active.isEmpty }
    var nextEvent: Timestamp? { active.map(\.time).min() }

    subscript(copy: String) -> ModelStorage {
        let storage = storages[copy] ?? ModelStorage("/\(copy)", in: life)
        storages[copy] = storage
        return storage
    }

    func state(of job: CopyJob, _ cluster: EtcdCluster) -> JobState<Never, CopyResult> {
        guard let run = runs.first(where: { $0.job == job && $0.cluster.metadata.uid == cluster.metadata.uid }) else {
            return logs[cluster].peek(job.name)
        }
        return run.round.next == nil ? .succeeded(.round(run.round)) : .running(nil)
    }

    func perform(_ effect: BackupCopyEffect, for cluster: EtcdCluster) {
        switch effect {
        case .copy(let order): runs.append(Run(order, of: cluster))
        case .copyLog(let order):
            logs[cluster].start(CopyJob.log(copy: order.route.name).name, taking: .seconds(30)) { [unowned self] in
                try self[order.route.name].requireAnswer()
                logEnds[order.route.name] = order.through
                self[order.route.name].copyLog(
                    of: order.route.incarnation, from: controller.world.storage(order.route.source)
                ) {
                    $0.through > order.after
                }
                return .log(order, segments: [(order.after + 1)...order.through], isComplete: true)
            }
        case .end(let job):
            runs.removeAll { $0.job == job && $0.cluster.metadata.uid == cluster.metadata.uid }
            logs[cluster].cancel(job.name)
        case .verify(let record):
            controller.store.backups.edit(record.name) { $0.metadata.annotations = record.metadata.annotations }
        }
    }

    func work() {
        for run in active where run.time <= life.now {
            guard let action = run.round.next else { continue }
            life.note("\(run.job.name): \(action)")
            run.round.take(Result { try answer(action, run) }, of: action)
            run.time = life.now + .milliseconds(200)
            if run.round.next == nil { controller.clusters.loop.wake(run.cluster.metadata.name) }
        }
    }

    private func answer(_ action: CopyRound.Action, _ run: Run) throws -> CopyRound.Answer {
        let route = run.round.order.route
        let (source, target) = (controller.world.storage(route.source), self[route.name])
        try target.requireAnswer()
        switch action {
        case .list:
            let files = target.files.filter(\.hasManifest)
            let cut = files.filter { $0.loss != nil }.map { ($0.name, "the size is wrong") }
            return .listed(files.map(\.figures), damaged: Dictionary(uniqueKeysWithValues: cut))
        case .compare:
            try source.requireAnswer()
            return .incomplete([:])
        case .transfer(let name):
            let original = try source.read(name, isWhole: true)
            if target.file(name)?.isRestorable == false { _ = try target.remove(name) }
            if target.file(name) == nil { _ = try target.write(original.figures, original.keys, of: original.owner) }
        case .verify(let name): _ = try target.read(name, isWhole: true)
        case .copyLog(let after, _, _):
            try source.requireAnswer()
            target.copyLog(of: route.incarnation, from: source) { $0.through > after }
            return .copiedLog(isComplete: true)
        case .readReach(let name):
            return .reach(max(try target.read(name).figures.heldRevision, logEnds[route.name] ?? 0))
        case .readLock(let name): return .lock(try target.read(name).lockedUntil)
        case .readRestores: return .inUse(BackupsInUse(of: run.cluster, by: controller.store.clusters.all))
        case .remove(let name):
            let file = try target.remove(name)
            let hasNewer = target.files.contains {
                file.figures.isOlder(than: $0.figures) && $0.wasWhole(at: run.round.order.time)
            }
            life.require(hasNewer, .restorableBackup, "\(route.name) has no good backup after \(name)")
        case .pruneLog(let revision):
            let isNeeded = target.files.contains { $0.isRestorable && $0.figures.heldRevision < revision }
            life.require(
                !isNeeded || revision <= run.round.order.logStart, .backupKept,
                "\(route.name) loses changes after a backup")
        }
        return .done
    }

    /// Checks that the backup on which a status relies was whole when it was last verified.
    func check(_ copy: BackupCopyStatus) {
        // A round that runs, or whose result was lost, may have replaced it with a newer one.
        guard let time = copy.verifiedTime, let made = copy.lastBackupTime, copy.message.isEmpty else { return }
        let isWhole = self[copy.name].files.contains { $0.figures.finishTime >= made && $0.wasWhole(at: time) }
        life.require(isWhole, .freshEvidence, "\(copy.name) counts \(copy.lastBackup), which is not whole")
    }
}

extension BackupCopyStage: ModelledStage {
    static func facts(of cluster: EtcdCluster, in _: ClusterPass, _ controller: ControllerModel) -> Facts {
        guard !jobs(of: cluster).isEmpty else { return nil }
        var facts = BackupCopyFacts(
            controller.store.backups(of: cluster), defaultDirectory: ModelStorage.defaultDirectory)
        for job in jobs(of: cluster) { facts.jobs[job] = controller.backups.copies.state(of: job, cluster) }
        cluster.backupCopies.forEach(controller.backups.copies.check)
        return facts
    }

    static func perform(
        _ effect: BackupCopyEffect, for cluster: EtcdCluster, noting _: inout Facts, _ controller: ControllerModel
    ) {
        controller.backups.copies.perform(effect, for: cluster)
    }
}
