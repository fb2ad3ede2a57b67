import ControllerRuntime
import Inspectors
import Members
package import Model
import Plans
import Report
package import Store
import Synchronization

/// Makes a write as its author, or only checks it; the last argument is whether it is a dry run.
package typealias AuthoredWriter = @Sendable (AuthoredWrite, EtcdRollout, Bool) async -> AuthoredWrite.Answer

/// Gathers the facts for an `EtcdRollout`.
package final class WaveReader: Sendable {
    /// How many dry runs are made at once.
    private static let trialsAtOnce: Int = 8

    private let store: RecordStore
    private let observations: ObservationBoard
    private let installed: InstalledEtcd
    private let writer: AuthoredWriter
    /// The last reads of clusters by their uid, and when a pass last needed them.
    private let reads: Mutex<[String: (reads: RecentReads, used: Timestamp)]> = Mutex([:])
    /// The standing rollouts, as the last pass has seen them.
    private let standing: Mutex<[RecordID]> = Mutex([])

    init(store: RecordStore, observations: ObservationBoard, installed: InstalledEtcd, writer: @escaping AuthoredWriter)
    {
        (self.store, self.observations, self.installed, self.writer) = (store, observations, installed, writer)
    }

    /// An edit of a cluster concerns the standing rollouts.
    var edits: RelatedRecords {
        let filter: ChangeFilter = ChangeFilter { old, new in
            ["generation", "labels"].contains { old[path: "metadata", $0] != new[path: "metadata", $0] }
        }
        return RelatedRecords(EtcdCluster.kind, when: filter) { [self] _ in standing.withLock { $0 } }
    }

    /// A turn in a standing rollout concerns its cluster.
    static let turns: RelatedRecords = RelatedRecords(
        EtcdRollout.kind, when: ChangeFilter { clustersWithTurn(in: $0) != clustersWithTurn(in: $1) }
    ) { clustersWithTurn(in: $0.document) }

    private static func clustersWithTurn(in rollout: Value) -> [RecordID] {
        let waves: [Value] = rollout[path: "status", "waves"]?.array ?? []
        let states: [String?] = [WaveClusterState.changing.rawValue, WaveClusterState.reverting.rawValue]
        return waves.flatMap { $0["clusters"]?.array ?? [] }.compactMap { entry in
            guard entry["wantedSettings"] != nil, entry["generation"] != nil, states.contains(entry["state"]?.string),
                let parts = entry["name"]?.string?.split(separator: "/"), parts.count == 2
            else { return nil }
            return RecordID(EtcdCluster.kind, namespace: String(parts[0]), name: String(parts[1]))
        }
    }

    /// The new record of a dry run with its status: the waves, each cluster's path, and every obstacle.
    package func preview(_ record: Record) async throws(StoreError) -> Record {
        guard let rollout = try? EtcdRollout(document: record.document), !rollout.spec.isStanding else { return record }
        var document = record.document
        document["status"] = try await plan(of: rollout).encoded
        return Record(id: record.id, revision: record.revision, document: document)
    }

    private func plan(of rollout: EtcdRollout) async throws(StoreError) -> EtcdRolloutStatus {
        var facts = try await facts(for: rollout)
        await answer(WaveSelection(rollout, facts).questions, for: rollout, in: &facts)
        for case .unavailable(let message) in facts.trials.values { throw .invalid(nil, reason: message) }
        var status = WaveSelection(rollout, facts).preview(at: .now)
        status.startTime = nil
        guard let version = rollout.spec.change.version else { return status }
        for (wave, own) in status.waves.enumerated() {
            for (index, entry) in own.clusters.enumerated() where entry.state == .pending {
                guard let old = facts.subjects[entry.name]?.cluster else { continue }
                let outline = WaveOutline(old, to: version, installed: await installed.versions(for: old))
                status.waves[wave].clusters[index].path = outline.path
                status.waves[wave].clusters[index].warnings += outline.warnings
            }
        }
        return status
    }

    /// Makes the dry runs, and notes their answers.
    func answer(_ questions: [AuthoredWrite], for rollout: EtcdRollout, in facts: inout WaveFacts) async {
        let answers = await withTaskGroup(of: (String, AuthoredWrite.Answer).self) { [writer] group in
            var answers: [(String, AuthoredWrite.Answer)] = []
            for (index, write) in questions.enumerated() {
                if index >= Self.trialsAtOnce, let answer = await group.next() { answers.append(answer) }
                group.addTask { (write.cluster, await writer(write, rollout, true)) }
            }
            for await answer in group { answers.append(answer) }
            return answers
        }
        for (cluster, answer) in answers { facts.trials[cluster] = answer }
    }

    func facts(for rollout: EtcdRollout) async throws(StoreError) -> WaveFacts {
        let namespace = rollout.clusterNamespaces.flatMap { $0.count == 1 ? $0.first : nil }
        let names = Set(rollout.status.clusters.map(\.name))
        let rollouts: [EtcdRollout] = try await store.readable(EtcdRollout.self).objects
        standing.withLock { known in
            known = rollouts.filter(\.spec.isStanding).map {
                RecordID(EtcdRollout.kind, namespace: $0.metadata.namespace, name: $0.metadata.name)
            }
        }
        // A cluster whose record cannot be read must not count as deleted, so that fails the pass.
        let clusters = try await store.list(EtcdCluster.self, in: namespace).filter { cluster in
            guard rollout.spec.isStanding else {
                return rollout.status.startTime == nil || names.contains(cluster.displayName)
            }
            return rollouts.pacer(of: cluster)?.displayName == rollout.displayName
                && (names.contains(cluster.displayName) || PacedChange(of: cluster) != nil)
        }
        guard !clusters.isEmpty else { return WaveFacts() }
        let inspections = try await store.list(EtcdInspection.self, in: namespace).filter { !$0.spec.suspend }
        let backups = try await store.list(EtcdBackup.self, in: namespace)
        let now = Timestamp.now
        let report = ReportBuilder(at: now).report(
            clusters, inspections: inspections, backups: backups,
            gateways: try await store.list(EtcdGateway.self, in: namespace))
        let requested = Set(
            inspections.filter { $0.metadata.annotations[EtcdInspection.requestKey] != nil }.map(\.displayName))
        var facts = WaveFacts()
        for cluster in clusters {
            var subject = WaveSubject(cluster)
            subject.reads = recentReads(of: cluster)
            subject.clients = observations.clients(of: cluster.displayName)
            facts.subjects[cluster.displayName] = subject
        }
        for backup in backups where backup.metadata.labels[EtcdBackup.scheduledLabel] == "true" {
            facts.subjects["\(backup.metadata.namespace)/\(backup.spec.clusterRef.name)"]?.backups.append(backup)
        }
        for own in report.clusters {
            let name = "\(own.namespace)/\(own.name)"
            facts.subjects[name]?.isStale = own.isStale
            facts.subjects[name]?.findings = own.findings.map(\.finding)
            facts.subjects[name]?.runs = own.inspections.map { run in
                WaveSubject.Run(
                    name: run.name, type: run.type, time: run.isStale ? nil : run.time, verdict: run.verdict,
                    isRequested: requested.contains("\(own.namespace)/\(run.name)"))
            }
        }
        facts.yield(rollout, to: rollouts)
        return facts
    }

    /// Keeps the reads of these clusters, and forgets those that no pass has needed for a while.
    func rememberReads(in facts: WaveFacts, at now: Timestamp) {
        reads.withLock { all in
            all = all.filter { now - $0.value.used < .seconds(600) }
            for subject in facts.subjects.values { all[subject.cluster.metadata.uid] = (subject.reads, now) }
        }
    }

    private func recentReads(of cluster: EtcdCluster) -> RecentReads {
        var own: RecentReads = reads.withLock { $0[cluster.metadata.uid]?.reads } ?? RecentReads()
        if let health = observations.health(of: cluster.displayName, notOlderThan: EtcdCluster.evidenceLimit) {
            own.note(health)
        }
        return own
    }
}
