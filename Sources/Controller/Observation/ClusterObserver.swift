import ControllerRuntime
import Etcd
import Inspectors
import Members
import Model
import Observers
import Plans
import Store
import Transport
import Trends

/// Probes the health of clusters outside the loops, and puts the results on the board, where all loops read them.
///
/// A cluster without any answer is observed again after 2 s, later every 30 s.
struct ClusterObserver: Sendable {
    let board: ObservationBoard
    let background: BackgroundObserver
    let engine: HTTPEngine
    let health: HealthObserver
    let snapshots: SnapshotRegister
    let trends: TrendRecorder
    let store: RecordStore
    let wakeups: Wakeups
    /// Notes that a freeze was seen; returns the migration that made it, if it is known.
    let noteFreeze: @Sendable (MemberID) -> RecordID?

    /// Observes the health of a cluster's members; callers that come meanwhile join the running observation.
    ///
    /// - Parameters:
    ///   - target: How to reach the members.
    ///   - key: The name under which the observation is stored.
    ///   - timeout: How long the observation may take.
    ///   - record: The record to wake if the observation takes longer than a pass waits.
    ///   - listener: A record to wake in any case, if this call starts the observation.
    /// - Returns: Whether the observation has finished.
    func observeMembers(
        _ target: ClusterTarget, named key: String, timeout: Duration, for record: RecordID,
        alsoWaking listener: RecordID? = nil
    ) async -> Bool {
        await background.observe(Self.health(key), for: record) { [self] in
            let seen: HealthObservation? = await withTaskExecutorPreference(engine.executor) { @concurrent in
                await probe(target, named: key, timeout: timeout)
            }
            if seen != nil, let listener { wakeups.wake(listener) }
        }
    }

    /// Probes the members now, and puts the result on the board; nil if the controller stops.
    func probe(_ target: ClusterTarget, named key: String, timeout: Duration) async -> HealthObservation? {
        await engine.awaitTurn(needsHandshakes: target.tls != nil && !isConnected(to: key))
        let start: ObservationBoard.Start = board.begin(key)
        var seen: HealthObservation = await undisturbedHealth(target, named: key, timeout: timeout)
        let freezes = seen.freezes
        if !freezes.isEmpty { seen.knownFreezes = await knownFreezes() }
        guard !Task.isCancelled else { return nil }
        trends.record(seen, of: key, begunAt: start.time)
        let before: MemberNews = board.news(of: key)
        let hasOtherVersions = board.put(seen, from: start, at: key)
        let after: MemberNews = board.news(of: key)
        if hasOtherVersions, let record = Self.inspection(.checkup, of: key) { wakeups.wake(record) }
        if after.lastReturn != before.lastReturn {
            // Both may have lacked the member that serves again.
            for type in [InspectionType.consistency, .checkup] {
                if let record = Self.inspection(type, of: key) { wakeups.wake(record) }
            }
        }
        if before.subject != nil, after.subject != before.subject { await wakeInspections(of: key) }
        if before.doubt == nil, after.doubt != nil {
            snapshots.hurry(seen.members.map(\.endpoint))
            await wakeInspections(of: key, type: .consistency)
        }
        // The migration whose record does not mention this freeze lifts it.
        for owner in freezes.compactMap(noteFreeze) { wakeups.wake(owner) }
        return seen
    }

    /// Whether a member answered the last probe, so that its connection is probably open.
    private func isConnected(to key: String) -> Bool {
        board.health(of: key, notOlderThan: .seconds(3600))?.members
            .contains { $0.status.answer != nil || $0.isServing } ?? false
    }

    /// Probes up to three times if a member or its list seems to be missing while the controller itself was held up.
    private func undisturbedHealth(_ target: ClusterTarget, named key: String, timeout: Duration) async
        -> HealthObservation
    {
        var attempts: Int = 0
        while true {
            let begin: ContinuousClock.Instant = .now
            let seen: HealthObservation = await health.observe(
                target, named: key, timeout: timeout, withLearners: true, countsKeys: true)
            attempts += 1
            let isSound: Bool = seen.members.allSatisfy(\.isServing) && seen.membershipProblem == nil
            if !engine.hasStalled(since: begin) || attempts == 3 || isSound { return seen }
        }
    }

    /// The freeze tags of all migrations that have a record, and of all retirements; nil if they cannot be read.
    private func knownFreezes() async -> Set<MemberID>? {
        guard let migrations = try? await store.list(EtcdMigration.self, in: nil),
            let clusters = try? await store.readable(EtcdCluster.self).objects
        else { return nil }
        var tags = Set(migrations.flatMap(\.knownTags))
        tags.formUnion(clusters.compactMap { $0.status.retirement.flatMap { MemberID(text: $0.freezeTag) } })
        return tags
    }

    /// Removes the observations of a cluster that no longer exists.
    func forget(_ key: String) {
        board.forget(key)
        background.forget([Self.health(key)])
    }

    /// Wakes the inspections of a cluster, all or those of one type; also those that users have created.
    func wakeInspections(of key: String, type: InspectionType? = nil) async {
        guard let (namespace, cluster) = Self.parts(of: key) else { return }
        // If the store fails, the inspections run when they are due.
        let inspections = try? await store.list(
            EtcdInspection.self, in: namespace, labels: [EtcdCluster.label: cluster])
        for inspection in inspections ?? [] where inspection.spec.type == type ?? inspection.spec.type {
            wakeups.wake(RecordID(of: inspection))
        }
    }

    /// The inspection of a type that a cluster owns.
    private static func inspection(_ type: InspectionType, of key: String) -> RecordID? {
        parts(of: key).map { namespace, cluster in
            RecordID(
                EtcdInspection.kind, namespace: namespace,
                name: EtcdCluster.inspectionName(type, of: cluster))
        }
    }

    private static func parts(of key: String) -> (namespace: String, cluster: String)? {
        let parts = key.split(separator: "/").map(String.init)
        return parts.count == 2 ? (parts[0], parts[1]) : nil
    }

    private static func health(_ key: String) -> String { "health \(key)" }
}
