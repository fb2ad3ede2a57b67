import Model

@testable import Plans

/// The jobs that merge segments, one action at a time, so that a kill, a check or a copy can come between any two.
final class LogMergeModel: Activity {
    private final class Run {
        let cluster: EtcdCluster
        let map: RestoreMapStatus
        var merge: LogMerge
        var state: JobState<Never, Void> = .running(nil)
        /// When its next action happens.
        var time: Timestamp

        init(_ order: MergeOrder, in map: RestoreMapStatus, of cluster: EtcdCluster, at time: Timestamp) {
            (self.cluster, self.map, merge, self.time) = (cluster, map, LogMerge(order), time)
        }

        func isJob(_ job: String, of other: EtcdCluster) -> Bool {
            map.mergeJob == job && cluster.metadata.uid == other.metadata.uid
        }
    }

    /// The percentage of writes and deletions during which the controller is killed.
    var kills = 0

    private unowned let controller: ControllerModel
    private var runs: [Run] = []
    private var isInterrupted = false

    init(_ controller: ControllerModel) {
        self.controller = controller
        controller.add(self)
        controller.onKill { [unowned self] in runs = [] }
    }

    private var life: Life { controller.life }
    var nextEvent: Timestamp? { runs.filter(\.state.isUnderway).map(\.time).min() }

    func state(of job: String, _ cluster: EtcdCluster) -> JobState<Never, Void> {
        runs.first { $0.isJob(job, of: cluster) }?.state ?? .absent
    }

    func start(_ order: MergeOrder, in map: RestoreMapStatus, for cluster: EtcdCluster) {
        runs.append(Run(order, in: map, of: cluster, at: life.now))
    }

    func end(_ job: String, of cluster: EtcdCluster) { runs.removeAll { $0.isJob(job, of: cluster) } }

    func work() {
        while let run = runs.first(where: { $0.state.isUnderway && $0.time <= life.now }) {
            advance(run)
            if run.state.hasEnded { controller.clusters.loop.wake(run.cluster.metadata.name) }
        }
    }

    private func advance(_ run: Run) {
        guard let action = run.merge.next,
            controller.store.clusters[run.cluster.metadata.name].map(MergeOrder.isAllowed) ?? false
        else {
            run.state = run.merge.next == nil ? .succeeded(()) : .cancelled
            return
        }
        let storage = controller.backups.storageChecks.storage(run.map.storage, of: run.cluster)
        var points: Set<ModelStorage.Segment> { Set(storage.intactParts(of: run.map.incarnation)) }
        let before = points
        life.note("\(run.map.mergeJob): \(action)")
        run.time = life.now + .milliseconds(200)
        do {
            let answer = try answer(action, run, in: storage)
            run.merge.take(answer)
        } catch {
            run.state = .failed(error)
        }
        life.require(points == before, .promisesRestore, "\(action) changes what the log restores")
        // Other jobs may finish their work when the controller is killed, and change the log.
        if isInterrupted { controller.kill() }
        isInterrupted = false
    }

    private func answer(_ action: LogMerge.Action, _ run: Run, in storage: ModelStorage) throws -> LogMerge.Answer {
        let log = storage.log(of: run.map.incarnation)
        let intact = Dictionary(log.filter { $0.harm == nil }.map { ($0.name, $0) }) { first, _ in first }
        if case .wait = action {} else { try storage.requireAnswer() }
        switch action {
        case .wait(let time): run.time = life.now + time
        case .list: return .listed(log.map(\.object))
        case .readLock: return .lock(isHeld: storage.lock > .zero)
        case .merge(let names):
            life.require(storage.lock == .zero, .backupKept, "a locked log is merged")
            if storage.trouble == .full { throw ModelError("the storage is full") }
            let parts = names.prefix(life.either(5, 1000, 1000)).prefix { intact[$0] != nil }.compactMap { intact[$0] }
            guard parts.count > 1, let first = parts.first, let last = parts.last else {
                return .merged(count: 1, proof: nil)
            }
            let isWhole = zip(parts, parts.dropFirst()).allSatisfy { $0.revisions.through == $1.revisions.after }
            life.require(isWhole, .promisesRestore, "a merged segment hides a gap")
            let merged = ModelStorage.Segment(
                incarnation: first.incarnation,
                revisions: StorageContents.Segment(after: first.revisions.after, through: last.revisions.through),
                time: last.time, notBefore: last.notBefore, parts: parts, mergeTime: life.now)
            if !log.contains(where: { $0.name == merged.name }) { storage.segments.append(merged) }
            _ = isKilled()
            return .merged(count: parts.count, proof: (merged.name, []))
        case .release(let names, let name, let digest):
            guard let merged = intact[name] else { break }
            life.require(
                life.now - (merged.mergeTime ?? life.now) >= .seconds(60), .promisesRestore,
                "a listing can miss both \(name) and its parts")
            life.count(digest == nil ? "a merge is finished later" : "segments are merged")
            let going = Set(names.prefix(isKilled() ? life.draw(0...names.count) : .max).compactMap { intact[$0] })
            storage.segments.removeAll(where: going.intersection(merged.parts).contains)
        }
        return .done
    }

    private func isKilled() -> Bool {
        guard kills > 0, life.chance(kills) else { return false }
        life.count("a merge is interrupted")
        isInterrupted = true
        return true
    }
}

extension ModelStorage.Segment {
    var name: String { "\(revisions.after)-\(revisions.through)\(parts.isEmpty ? "" : ".merged")" }

    var object: MergeOrder.Object {
        MergeOrder.Object(name, revisions, byteCount: 1, isMerged: !parts.isEmpty, isSealed: false, isArchived: false)
    }
}
