import Model

@testable import Plans

/// The probes without a pass, like `QuietProbes`; ``QuietHealth`` decides, and ``SparedPasses`` checks each of them.
final class QuietProbeModel: Activity {
    /// A record as the probes have left it.
    private struct Shown<Record: Resource> {
        var newest: Record
        /// Its state when it was last read; the store drops the updates in between.
        var read: Record

        init(_ record: Record) { (newest, read) = (record, record) }

        mutating func update(_ stored: Record, isRead: Bool, _ change: (Record) -> Record) -> Record {
            if isRead || stored != newest { read = stored }
            newest = change(read)
            return newest
        }
    }

    private struct Probed {
        var health: QuietHealth
        var cluster: Shown<EtcdCluster>
        var inspection: Shown<EtcdInspection>
        var seen: HealthObservation
        var due: Timestamp
        let client: Client
        /// From when a pass writes the record of the cluster even without news.
        let writeTime: Timestamp
        var isWritten = false
    }

    private unowned let controller: ControllerModel
    /// By the name of the cluster.
    private var probed: [String: Probed] = [:]

    init(_ controller: ControllerModel) {
        self.controller = controller
        controller.add(self)
        controller.onKill { [unowned self] in probed = [:] }
        store.clusters.watch { [unowned self] old, new in
            guard let old, let own = probed[old.metadata.name] else { return }
            let isRoutine = new?.metadata == old.metadata && new?.status.isRoutine(since: old.status) == true
            if !isRoutine || life.now >= own.writeTime { probed[old.metadata.name]?.isWritten = true }
        }
    }

    private var life: Life { controller.life }
    private var store: RecordStore { controller.store }

    /// Takes over after a pass of an inspection; returns false if it cannot.
    func begin(after inspection: EtcdInspection, in wait: Duration) -> Bool {
        guard let cluster = store.clusters[inspection.spec.clusterRef.name] else { return false }
        let observer = controller.clusters.observer(of: cluster)
        guard let seen = observer.newest, !observer.news(of: cluster).isStale,
            life.now - seen.takenAt <= EtcdCluster.evidenceLimit,
            let health = QuietHealth(inspection, of: cluster, seen: seen)
        else { return false }
        life.count("probes take over", "probes take over \(inspection.metadata.name)")
        probed[cluster.metadata.name] = Probed(
            health: health, cluster: Shown(cluster), inspection: Shown(inspection), seen: seen, due: life.now + wait,
            client: controller.connections.client(of: cluster), writeTime: life.now + .seconds(300))
        store.clusters.refresh(health.shown(in: cluster))
        return true
    }

    /// Returns whether the inspection had probes.
    func end(for inspection: EtcdInspection) -> Bool {
        inspection.spec.type == .health && probed.removeValue(forKey: inspection.spec.clusterRef.name) != nil
    }

    /// Whether the cluster has probes, and they connect as its pass does.
    func confirm(_ cluster: EtcdCluster) -> Bool {
        guard let own = probed[cluster.metadata.name] else { return false }
        if own.client == controller.connections.client(of: cluster) { return true }
        handBack(cluster.metadata.name)
        return false
    }

    var nextEvent: Timestamp? { probed.values.map(\.due).min() }

    func work() {
        for name in probed.keys.sorted() { probeIfDue(name) }
    }

    private func probeIfDue(_ name: String) {
        guard var own = probed[name], own.due <= life.now else { return }
        guard let inspection = store.inspections[own.inspection.newest.metadata.name] else { return handBack(name) }
        own.due = life.now + own.health.interval
        guard !own.isWritten, let cluster = store.clusters[name] else {
            life.count("a write ends the probes")
            probed[name] = own
            return controller.inspections.loop.wake(inspection.metadata.name)
        }
        let seen = controller.clusters.observer(of: cluster).renew(for: cluster)
        guard own.health.take(seen) else {
            life.count("a probe has news", "a probe of \(name) has news")
            return handBack(name)
        }
        let health = own.health
        // After an edit or a lost write, the inspection has a pass anyway.
        let awaitsPass = inspection != own.inspection.newest
        store.clusters.refresh(own.cluster.update(cluster, isRead: life.chance(50)) { health.shown(in: $0) })
        store.inspections.refresh(own.inspection.update(inspection, isRead: life.chance(50)) { health.shown(in: $0) })
        controller.inspections.noteJudged(seen, by: inspection)
        controller.inspections.loop.didStore(own.inspection.newest, inspection)
        if !awaitsPass {
            SparedPasses(controller: controller, cluster: cluster, inspection: inspection).check(seen, after: own.seen)
        }
        own.seen = seen
        probed[name] = own
        showLog(of: own.cluster.newest)
    }

    private func showLog(of cluster: EtcdCluster) {
        guard let log = controller.backups.logs.quiet(of: cluster) else { return }
        let shown = log.shown(in: cluster, at: life.now)
        guard shown != cluster else { return }
        life.count("a probe shows the change log")
        store.clusters.refresh(shown)
    }

    private func handBack(_ name: String) {
        probed[name] = nil
        controller.inspections.loop.wake(EtcdCluster.inspectionName(.health, of: name))
        controller.clusters.loop.wake(name)
    }
}
