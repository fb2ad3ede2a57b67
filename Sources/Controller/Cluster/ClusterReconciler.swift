public import ControllerRuntime
public import Model
import Plans
import Trends

/// Brings one etcd cluster to its spec.
///
/// A pass takes the stages of the cluster's `ClusterMode` one after the other, until one ends it.
public struct ClusterReconciler: Reconciler {
    private let workers: ClusterWorkers
    private let trends: TrendRecorder
    private let budget: DisruptionKeeper
    private let events: EventRecorder
    private let acceptances: AcceptanceRecorder
    private let logAge: Duration?

    init(_ parts: ClusterParts) {
        var workers: ClusterWorkers = [:]
        ClusterMode.All.addWorkers(to: &workers, from: parts)
        self.workers = workers
        trends = parts.observer.trends
        budget = parts.budget
        events = parts.events
        acceptances = AcceptanceRecorder(store: parts.store)
        logAge = parts.probes.ages.sharedLog
    }

    /// Takes the cluster one step towards its spec and writes the observed state into the status.
    public func reconcile(_ cluster: inout EtcdCluster) async throws -> Outcome {
        await acceptances.note(in: &cluster)
        trends.note(cluster, at: .now)
        budget.begin(cluster)
        var driver: ClusterDriver = ClusterDriver(over: cluster, at: .now)
        defer {
            cluster = driver.result
            budget.end(cluster)
        }
        while let stage = driver.next() {
            guard let worker = workers[ObjectIdentifier(stage)] else {
                preconditionFailure("ClusterMode.All lacks the mode of \(stage)")
            }
            if let outcome = try await worker.take(&driver.cluster, in: &driver.pass, events: events) { return outcome }
        }
        return .settled
    }

    /// Whether a pass found the same state as before, except for times and figures that writes change.
    public func isRoutine(_ cluster: EtcdCluster, since base: EtcdCluster) -> Bool {
        cluster.status.isRoutine(since: base.status)
    }

    /// The work that a pass has finished, for the history.
    public func finishedWork(_ cluster: EtcdCluster, since base: EtcdCluster, at now: Timestamp) -> [JournalWrite] {
        FinishedWork.entries(of: cluster, since: base, at: now)
    }

    /// A shorter time for a change log whose progress other controllers report.
    public func routineAge(of cluster: EtcdCluster) -> Duration? { cluster.status.backup?.log == nil ? nil : logAge }
}
