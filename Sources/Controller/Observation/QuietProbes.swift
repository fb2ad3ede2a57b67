import ControllerRuntime
import Model
import Observers
import Plans
import Store
import Synchronization
import Transport

/// Probes healthy clusters in place of their health inspections, for as long as `QuietHealth` finds nothing new.
///
/// The inspection gets its work back after news, after a write of the cluster's record, and when the way to the members
/// changes. The probes run on the thread of the connections, so they wait for no pass, report or write.
final class QuietProbes: Component {
    /// How long a status without news may stay unwritten.
    struct RoutineAges: Sendable {
        /// After a crash, the highest revision that is known of a cluster may be so old.
        let cluster: Duration
        /// The result of a health inspection is stale after any restart, so writing it more often gains nothing.
        let health: Duration
        /// The age for a cluster with a change log, if other controllers would report an older status as behind.
        let sharedLog: Duration?

        /// Controllers that share their records see only what the leader writes.
        init(areShared: Bool) {
            (cluster, health) = areShared ? (.seconds(60), .seconds(60)) : (.seconds(300), .seconds(3600))
            sharedLog = areShared ? .seconds(20) : nil
        }
    }

    private final class Probed: Sendable {
        let key: String
        let inspection: RecordID
        /// The uid of the inspection.
        let reader: String
        /// The revision of the cluster's record.
        let revision: Int64
        let target: Mutex<ClusterTarget>
        let health: Mutex<QuietHealth>

        init(_ inspection: EtcdInspection, at revision: Int64, _ target: ClusterTarget, _ health: QuietHealth) {
            key = inspection.clusterKey
            (self.inspection, reader, self.revision) = (RecordID(of: inspection), inspection.metadata.uid, revision)
            self.target = Mutex(target)
            self.health = Mutex(health)
        }
    }

    /// How many probes run at once; a silent member occupies one for its timeout, and is not probed here again.
    private static let workers: Int = 1024
    /// How long other work gives way after a stall.
    private static let recovery: Duration = .seconds(1)
    private static let jitter: Jitter = LoopOptions().jitter

    let name: String = "quiet probes"
    let ages: RoutineAges
    /// Each probe shows the progress of the cluster's change log too.
    let logs: LiveLogs = LiveLogs()
    private let observer: ClusterObserver
    private let queue: WorkQueue<RecordID, ContinuousClock> = WorkQueue(clock: ContinuousClock())
    /// By the ID of the cluster.
    private let probed: Mutex<[RecordID: Probed]> = Mutex([:])

    init(_ observer: ClusterObserver, ages: RoutineAges) {
        self.observer = observer
        self.ages = ages
    }

    func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask(executorPreference: observer.engine.executor) { [self] in
                await queue.run(workers: Self.workers) { [self] in await probe($0) }
            }
        }
    }

    /// The probes that are due and have not begun, also those of passes.
    func line(_ work: String) -> Backlog.Line {
        let due: Backlog.Line = queue.line(work)
        let (count, age): (Int, Duration) = observer.engine.waitingForTurn
        return Backlog.Line(work, count: due.count + count, age: max(due.age, age))
    }

    /// Has an age while the thread of the probes is being held up.
    ///
    /// Waiting TLS handshakes stall that thread long before probes wait, and other work must then begin no further ones.
    var stalled: Backlog.Line {
        let isRecent: Bool = observer.engine.hasStalled(since: .now - Self.recovery)
        return Backlog.Line("connections", count: isRecent ? 1 : 0, age: isRecent ? Self.recovery : .zero)
    }

    /// Takes over after a pass of an inspection whose next run is due after a time; returns false if it cannot.
    func begin(after inspection: EtcdInspection, in wait: Duration, access: ClusterAccess) async -> Bool {
        guard QuietHealth.mayBegin(after: inspection),
            let record = try? await observer.store.get(Self.cluster(of: inspection)),
            let cluster = try? record.decoded(as: EtcdCluster.self),
            let seen = observer.board.health(of: cluster.displayName, notOlderThan: EtcdCluster.evidenceLimit),
            let health = QuietHealth(inspection, of: cluster, seen: seen),
            let target = try? await access.target(for: cluster)
        else { return false }
        probed.withLock { $0[record.id] = Probed(inspection, at: record.revision, target, health) }
        _ = show(health, in: record.id, at: record.revision)
        queue.add(record.id, after: Self.varied(wait))
        return true
    }

    /// Ends the probes for an inspection; returns the cluster if it had any.
    func end(for inspection: EtcdInspection) -> RecordID? {
        guard inspection.spec.type == .health else { return nil }
        let id: RecordID = Self.cluster(of: inspection)
        return probed.withLock { probed in
            probed[id]?.inspection.name == inspection.metadata.name
                ? probed.removeValue(forKey: id).map { _ in id } : nil
        }
    }

    /// Takes the way to the members that a pass has read from record and Secrets; returns whether probes use it.
    func confirm(_ target: ClusterTarget, of id: RecordID) -> Bool {
        guard let own = probed.withLock({ $0[id] }) else { return false }
        // Equal targets can differ in the addresses that are barred.
        if own.target.withLock({ exchange(&$0, with: target) }) == target { return true }
        handBack(own, of: id)
        return false
    }

    private func probe(_ id: RecordID) async -> WorkQueue<RecordID, ContinuousClock>.Result {
        guard let own = probed.withLock({ $0[id] }) else { return .rest }
        guard (try? await observer.store.get(id))?.revision == own.revision else {
            // The pass ends the probes, or begins them again with the new record.
            observer.wakeups.wake(own.inspection)
            if (try? await observer.store.get(own.inspection)) == nil { handBack(own, of: id) }
            return .again(after: own.health.withLock(\.interval))
        }
        let start: ContinuousClock.Instant = .now
        guard
            let seen = await observer.probe(
                own.target.withLock { $0 }, named: own.key, timeout: own.health.withLock(\.timeout))
        else { return .rest }
        guard let health = own.health.withLock({ $0.take(seen) ? $0 : nil }), probed.withLock({ $0[id] }) === own,
            !observer.board.isStale(own.key), show(health, in: id, at: own.revision), show(health, in: own.inspection)
        else {
            handBack(own, of: id)
            return .rest
        }
        _ = observer.board.newHealth(of: own.key, by: own.reader)
        return .again(after: Self.varied(health.interval - (.now - start)))
    }

    private func show(_ health: QuietHealth, in cluster: RecordID, at revision: Int64) -> Bool {
        observer.store.refresh(cluster, at: revision, limit: ages.cluster) { [logs, observer] (old: EtcdCluster) in
            let shown: EtcdCluster = health.shown(in: old)
            if DrillLapses.isPending(in: shown) { observer.wakeups.wake(cluster) }
            return logs[old.metadata.uid]?.quiet?.shown(in: shown, at: .now) ?? shown
        }
    }

    private func show(_ health: QuietHealth, in inspection: RecordID) -> Bool {
        observer.store.refresh(inspection, at: nil, limit: ages.health) { (old: EtcdInspection) in
            health.shown(in: old)
        }
    }

    private func handBack(_ own: Probed, of cluster: RecordID) {
        probed.withLock { if $0[cluster] === own { $0[cluster] = nil } }
        observer.wakeups.wake(own.inspection)
        observer.wakeups.wake(cluster)
    }

    private static func varied(_ wait: Duration) -> Duration {
        var random: SystemRandomNumberGenerator = SystemRandomNumberGenerator()
        return jitter.applied(to: max(wait, .zero), using: &random)
    }

    private static func cluster(of inspection: EtcdInspection) -> RecordID {
        RecordID(EtcdCluster.kind, namespace: inspection.metadata.namespace, name: inspection.spec.clusterRef.name)
    }
}
