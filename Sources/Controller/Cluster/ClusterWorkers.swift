import Members
import Model
import Observers
import Plans
import Store

extension ConnectionStage: WorkedStage {
    static func perform(_: Effect, for cluster: EtcdCluster, noting _: inout Void, with parts: ClusterParts) async {
        await parts.renewals.review(RecordID(of: cluster))
    }
}

extension SettingsStage: WorkedStage {}

extension EvidenceStage: WorkedStage {
    static func facts(of _: EtcdCluster, in _: ClusterPass, from _: ClusterParts) -> Facts { nil }

    static func perform(_ effect: Effect, for cluster: EtcdCluster, noting seen: inout Facts, with parts: ClusterParts)
        async throws
    {
        switch effect {
        case .observe(let now):
            var isQuiet: Bool = false
            let evidence: ClusterEvidence
            do {
                let target: ClusterTarget = try await parts.access.target(for: cluster)
                isQuiet = parts.probes.confirm(target, of: RecordID(of: cluster))
                evidence = await Self.evidence(of: cluster, target, at: now, from: parts)
            } catch {
                evidence = .none(
                    error as? AccessProblem ?? AccessProblem(reason: "StoreUnavailable", description: "\(error)"))
            }
            let hasProcesses: Bool = evidence != .running && cluster.spec.provider == .local
            seen = Seen(evidence, processes: hasProcesses ? try await parts.local.processes.views(of: cluster) : [:])
            seen?.isQuiet = isQuiet
            seen?.showsLog = isQuiet && parts.probes.ages.sharedLog == nil
        }
    }

    private static func evidence(
        of cluster: EtcdCluster, _ target: ClusterTarget, at now: Timestamp, from parts: ClusterParts
    ) async
        -> ClusterEvidence
    {
        let (key, reader, board) = (cluster.displayName, cluster.metadata.uid, parts.observer.board)
        board.expect(cluster.metadata.generation, of: key)
        // An observation that this record has not received yet is used even if the pass started late.
        let isNew = board.newHealth(of: key, by: reader) != nil
        let age = isNew ? ClusterEvidence.longestAge : ClusterEvidence.longestAge(for: cluster, at: now)
        if let seen = board.health(of: key, notOlderThan: age) { return .seen(seen) }
        // The inspection judges the same observation, so that both records show the same state.
        let inspection = RecordID(
            EtcdInspection.kind, namespace: cluster.metadata.namespace,
            name: EtcdCluster.inspectionName(.health, of: cluster.metadata.name))
        let hasEnded = await parts.observer.observeMembers(
            target, named: key, timeout: cluster.spec.inspections.health.timeout ?? .seconds(5),
            for: RecordID(of: cluster), alsoWaking: inspection)
        if hasEnded, let seen = board.health(of: key, notOlderThan: ClusterEvidence.longestAge) {
            _ = board.newHealth(of: key, by: reader)
            return .seen(seen)
        }
        return ClusterEvidence(awaitedFor: cluster, controllerStart: board.creationTime, at: now)
    }
}

extension StatusStage: WorkedStage {}

extension PlacementStage: WorkedStage {
    static func facts(of cluster: EtcdCluster, in pass: ClusterPass, from parts: ClusterParts) async throws -> Facts {
        let mayBeLost: Bool = pass.observed.processes.values.contains { $0.trouble == .dataLost }
        return Facts(
            parts.local.hosts.placement(for: cluster, at: pass.now),
            migrations: mayBeLost ? try await parts.store.list(EtcdMigration.self, in: cluster.metadata.namespace) : [])
    }
}

extension ReportStage: WorkedStage {}
