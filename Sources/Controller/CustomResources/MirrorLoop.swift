import ControllerRuntime
import Model
import Plans
import Pods
import Store
import Synchronization
import Telemetry

/// Runs the passes over custom resources, their records and followed Secrets, and sends Kubernetes the records' events.
///
/// It is no `ControllerLoop`, because a resource needs passes before it has a record.
///
/// Work on a resource that takes more than two minutes fails, and is repeated.
final class MirrorLoop: Component {
    private typealias Queue = WorkQueue<RecordID, ContinuousClock>

    /// Secrets are read by name, so they have no watch; a larger fleet reads them less often.
    private static let polling: (least: Duration, forEach: Duration) = (.seconds(30), .milliseconds(50))
    private static let finalizersStay: String =
        "The finalizers in the controller's namespace stay; before you delete it, run lodestone crd release"

    let name: String = "custom resources"

    private let store: RecordStore
    private let pools: PoolBoard
    private let board: MirrorBoard
    private let writer: MirroredWriter
    /// The namespace of the controller's Pod; nil outside Kubernetes.
    private let ownNamespace: String?
    private let logger: Logger
    private let queue: Queue = Queue(clock: ContinuousClock())
    private let passes: PassRunner<ContinuousClock>
    /// The watch of each pool that has namespaces with custom resources.
    private let watches: Mutex<[String: ResourceWatch]> = Mutex([:])

    init(
        store: RecordStore, pools: PoolBoard, board: MirrorBoard, writer: @escaping MirroredWriter,
        ownNamespace: String?, limit: Duration = .seconds(120), logger: Logger, metrics: MetricsRegistry
    ) {
        (self.store, self.pools, self.board, self.writer) = (store, pools, board, writer)
        (self.ownNamespace, self.logger) = (ownNamespace, logger)
        var options: LoopOptions = LoopOptions()
        options.timeout = limit
        // The interval of polling is an upper limit, and has its own variation.
        options.jitter = Jitter(0)
        passes = PassRunner(of: "CustomResource", options, clock: ContinuousClock(), logger: logger, metrics: metrics) {
            [queue] in queue.counts
        }
    }

    func run() async {
        await withDiscardingTaskGroup { group in
            for kind in CustomKind.all.map(\.kind) + [Secret.kind] {
                group.addTask { await self.listen(to: kind) { record, _ in self.hear(record) } }
            }
            group.addTask { await self.listen(to: Event.kind) { if $1 { await self.forward($0) } } }
            group.addTask { await self.keepWatches() }
            group.addTask { await self.passes.enforceLimit() }
            await queue.run(workers: 8, late: passes.began) { id in
                await self.passes.run(on: id) { await self.verdict(on: id) }
            }
        }
        await Task { await releaseOwnNamespace() }.value
    }

    // MARK: What needs a pass

    /// Gives `hear` each record and then each change, with whether it is a new state, until the task is cancelled.
    private func listen(to kind: Kind, _ hear: (Record, _ isNews: Bool) async -> Void) async {
        repeat {
            var isPresent: Bool = true
            do throws(StoreError) {
                for try await event in store.watch(StoreQuery(kind), from: .present) {
                    switch event {
                    case .added(let record), .modified(let record, _): await hear(record, !isPresent)
                    case .deleted(let record): await hear(record, false)
                    case .complete:
                        isPresent = false
                        board.note(nil, of: Self.place(of: kind))
                    case .bookmark: break
                    }
                }
                return
            } catch {
                logger.debug("The mirror lists a kind again", ["kind": .text(kind.name), "error": .describing(error)])
                if case .expired = error {} else { report(error, of: Self.place(of: kind)) }
            }
        } while (try? await Task.sleep(for: .seconds(1))) != nil
    }

    private func hear(_ record: Record) {
        let metadata: Value = record.document["metadata"] ?? [:]
        let key: String = record.id.kind == Secret.kind ? SecretOrigin.key : RecordOrigin.key
        // A record that has lost its annotation may have a finding, or a resource.
        if metadata[path: "annotations", key] != nil || board[record.id] != nil {
            queue.add(record.id)
        }
        var clusters: [Value?] = []
        if record.id.kind == Secret.kind { clusters = [metadata[path: "labels", EtcdCluster.label]] }
        if record.id.kind == EtcdGateway.kind {
            let route: Value? = record.document[path: "status", "route"]
            clusters = [record.document[path: "spec", "clusterRef", "name"], route?["cluster"]]
            clusters += route?["formerClusters"]?.array ?? []
        }
        let others: [RecordID] = clusters.compactMap { $0?.string }.map {
            RecordID(EtcdCluster.kind, namespace: record.id.namespace, name: $0)
        }
        for id in others + [record.id] where !sightings(of: id).isEmpty { queue.add(id) }
    }

    /// The resources with an identity, in the Kubernetes of each pool that has one.
    private func sightings(of id: RecordID) -> [(watch: ResourceWatch, resource: CustomResource)] {
        watches.withLock(\.self).values.compactMap { watch in
            guard case .found(let resource?) = watch.sighting(of: id) else { return nil }
            return (watch, resource)
        }
    }

    /// Gives each pool with such namespaces a watch on its present connection.
    private func keepWatches() async {
        var running: [String: (task: Task<Void, Never>, namespaces: [String], known: Set<Kind>)] = [:]
        repeat {
            let all: [EtcdHostPool]
            do throws(StoreError) {
                all = try await store.list(EtcdHostPool.self)
                board.note(nil, of: Self.place(of: EtcdHostPool.kind))
            } catch {
                report(error, of: Self.place(of: EtcdHostPool.kind))
                continue
            }
            let wanted: [EtcdHostPool] = all.filter { !$0.spec.customResourceNamespaces.isEmpty }
            for (name, watch) in watches.withLock(\.self) {
                let pool: EtcdHostPool? = wanted.first { $0.metadata.name == name }
                let id: RecordID = RecordID(EtcdHostPool.kind, namespace: "", name: name)
                let stays: Bool =
                    pool?.spec.customResourceNamespaces == running[name]?.namespaces
                    && pools.connection(of: name) === watch.connection
                board.note(stays ? watch.finding(of: name) : nil, of: id)
                guard !stays else {
                    // A watch that works again reports no change for the resources that have stayed the same.
                    let known: Set<Kind> = watch.knownKinds
                    let found: [Kind] = Array(known.subtracting(running[name]?.known ?? []))
                    running[name]?.known = known
                    for id in watch.resources(of: found).keys { queue.addRoutine(id) }
                    continue
                }
                watches.withLock { $0[name] = nil }
                running.removeValue(forKey: name)?.task.cancel()
                for id in watch.resources().keys { queue.addRoutine(id) }
            }
            for pool in wanted where running[pool.metadata.name] == nil {
                guard let connection = pools.connection(of: pool.metadata.name) else { continue }
                let watch: ResourceWatch = ResourceWatch(through: connection) { [queue] in $0.forEach(queue.add) }
                watches.withLock { $0[pool.metadata.name] = watch }
                running[pool.metadata.name] = (Task { await watch.run() }, pool.spec.customResourceNamespaces, [])
            }
        } while (try? await Task.sleep(for: .seconds(1))) != nil
        for watch in running.values { watch.task.cancel() }
        for watch in running.values { await watch.task.value }
    }

    // MARK: Errors of the store

    /// Where the board has the finding about all records of a kind.
    private static func place(of kind: Kind) -> RecordID { RecordID(kind, namespace: "", name: "") }

    /// Shows an error in the report until the next success, and logs its beginning.
    private func report(_ error: StoreError, of id: RecordID) {
        // Without a watch nothing depends on the mirror, unless the record of the pool is the cause.
        let isDamaged: Bool = if case .invalid = error { true } else { false }
        guard !Task.isCancelled, isDamaged || !watches.withLock(\.isEmpty) else { return }
        let finding: Finding = MirrorBoard.finding(about: error, of: id)
        guard board.note(finding, of: id) else { return }
        logger.warning("The mirror of custom resources cannot use the store", ["error": .describing(error)])
    }

    // MARK: Passes

    private func verdict(on id: RecordID) async -> PassVerdict {
        let (finding, result): (Finding?, Result<Outcome, any Error>) = await passes.limited(board[id]) {
            try await self.pass(over: id, &$0)
        }
        guard !Task.isCancelled else { return .stopped }
        switch result {
        case .success: board.note(finding, of: id)
        case .failure(is MirrorWorker.Outdated): return .outdated
        case .failure(let error as StoreError): board.note(MirrorBoard.finding(about: error, of: id), of: id)
        case .failure: break
        }
        return PassVerdict(result)
    }

    private func pass(over id: RecordID, _ finding: inout Finding?) async throws -> Outcome {
        let count: Int = watches.withLock(\.self).values.reduce(0) { $0 + $1.count }
        let interval: Duration = max(Self.polling.least, Self.polling.forEach * count) * .random(in: 0.8...1)
        guard let custom = CustomKind.of(id.kind) else {
            return try await SecretFollower(id: id, store: store, pools: pools, interval: interval).runUnstored(
                &finding)
        }
        var facts: MirrorFacts = MirrorFacts(custom, named: id.name, in: id.namespace)
        facts.interval = interval
        let watch: ResourceWatch? = try await locate(id, &facts)
        let worker: MirrorWorker = MirrorWorker(id: id, store: store, writer: writer, watch: watch, located: facts)
        return try await worker.runUnstored(&finding)
    }

    /// Notes the pool and the resource, and returns the watch that shows it, if any.
    private func locate(_ id: RecordID, _ facts: inout MirrorFacts) async throws -> ResourceWatch? {
        facts.pools = try await store.list(EtcdHostPool.self)
        facts.pool = facts.pools.first { $0.mirrors(id.namespace) }?.metadata.name
        for pool in facts.pools where !pool.spec.customResourceNamespaces.isEmpty {
            guard facts.pool ?? pool.metadata.name == pool.metadata.name else { continue }
            guard let watch = watches.withLock({ $0[pool.metadata.name] }),
                case .found(let resource) = watch.sighting(of: id)
            else {
                facts.isWatched = false
                return nil
            }
            // A pool that has lost a namespace still releases its resources, but not those of another installation.
            guard facts.pool != nil || resource?.poolUID == pool.metadata.uid else { continue }
            facts.resource = resource
            return watch
        }
        return nil
    }

    private func forward(_ record: Record) async {
        guard !watches.withLock(\.isEmpty), let event = try? record.decoded(as: Event.self),
            let kind = CustomKind.all.first(where: { $0.kind.name == event.involvedObject.kind })?.kind
        else { return }
        let id: RecordID = RecordID(kind, namespace: event.involvedObject.namespace, name: event.involvedObject.name)
        for (watch, resource) in sightings(of: id)
        where RecordOrigin(of: try? await store.get(id).document)?.uid == resource.uid {
            await ResourceRequests(api: watch.connection.api, id: id).record(event, about: resource)
        }
    }

    /// Removes the finalizers in the controller's own namespace, whose deletion would otherwise wait for it for ever.
    ///
    /// The next start adds them again. Kubernetes never deletes the namespace `default`.
    private func releaseOwnNamespace() async {
        guard let ownNamespace, ownNamespace != "default" else { return }
        let known: [EtcdHostPool]
        do throws(StoreError) {
            known = try await store.readable(EtcdHostPool.self).objects
        } catch {
            return logger.warning(Self.finalizersStay, ["error": .describing(error)])
        }
        guard let pool = known.first(where: { $0.mirrors(ownNamespace) }),
            let watch = watches.withLock({ $0[pool.metadata.name] })
        else { return }
        let deadline: ContinuousClock.Instant = .now + .seconds(10)
        for id in watch.resources(in: ownNamespace).keys {
            do throws(KubernetesError) {
                try await ResourceRequests(api: watch.connection.api, id: id).release(before: deadline)
            } catch {
                if error.status != 404 { logger.warning(Self.finalizersStay, ["error": .describing(error)]) }
            }
        }
    }
}
