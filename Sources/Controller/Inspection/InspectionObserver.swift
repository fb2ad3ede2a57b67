import ControllerRuntime
import Inspectors
import Members
import Model
import Observers
import Plans
import Services
import Store
import Trends

/// Gathers the evidence for an inspection; ``InspectionStep`` judges it.
///
/// Observations run outside the loop and end on the board: one can outlast a pass, all inspections of a cluster share
/// it, and the next comparison builds on it.
struct InspectionObserver: Sendable {
    let store: RecordStore
    let access: ClusterAccess
    let board: ObservationBoard
    let probes: ClusterObserver
    /// Runs comparisons and checkups, which must never keep a health probe waiting.
    let background: BackgroundObserver
    let consistency: ConsistencyObserver
    let witness: BackupWitness
    let checkup: CheckupObserver
    let connections: ConnectionCounter
    let traffic: TrafficReader
    let etcd: InstalledEtcd

    /// Takes the newest observation of the cluster, if this inspection has not judged it yet.
    func takeRun(of inspection: EtcdInspection) async -> InspectionRun? {
        let key: String = inspection.clusterKey
        let reader: String = inspection.metadata.uid
        func run(from start: ObservationBoard.Start, _ facts: (EtcdCluster?) async -> InspectionFacts) async
            -> InspectionRun
        {
            let cluster: EtcdCluster? = try? await self.cluster(of: inspection)
            var run: InspectionRun = InspectionRun(
                await facts(cluster), of: cluster, began: start.time, news: board.news(of: key))
            run.subject = start.subject ?? run.subject
            return run
        }
        switch inspection.spec.type {
        case .health:
            guard let seen = board.newHealth(of: key, by: reader) else { return nil }
            return await run(from: seen.start) { _ in .health(seen.observation) }
        case .consistency:
            guard let seen = board.newComparison(of: key, by: reader) else { return nil }
            return await run(from: seen.start) { _ in
                .comparison(seen.observation, board.readingFailures(at: key)[.differences])
            }
        case .checkup:
            guard let seen = board.newCheckup(of: key, by: reader) else { return nil }
            return await run(from: seen.start) { cluster in
                .checkup(
                    await evidence(seen.observation, for: inspection, cluster), board.memory(of: key, for: reader),
                    board.readingFailures(at: key))
            }
        }
    }

    /// Observes the cluster, or joins a running observation.
    func observe(_ inspection: EtcdInspection, at now: Timestamp) async -> InspectionRun {
        var cluster: EtcdCluster?
        var facts = InspectionFacts.noCluster
        do {
            cluster = try await self.cluster(of: inspection)
            if let cluster {
                let obstacle: InspectionFacts? = await ask(cluster, try await access.target(for: cluster), inspection)
                if obstacle == nil, let run = await takeRun(of: inspection) { return run }
                facts = obstacle ?? .discarded
            }
        } catch StoreError.notFound {
            facts = .noCluster
        } catch {
            facts = .inaccessible("\(error)")
        }
        return InspectionRun(facts, of: cluster, began: now, news: board.news(of: inspection.clusterKey))
    }

    /// Asks the members; returns why no observation is on the board, or nil if one is.
    private func ask(_ cluster: EtcdCluster, _ target: ClusterTarget, _ inspection: EtcdInspection) async
        -> InspectionFacts?
    {
        if target.endpoints.isEmpty, target.knownMembers.isEmpty { return .noMembers }
        // The pass that starts the members creates the inspections before it stores the name of the client certificate.
        if cluster.isStarting(at: .now), cluster.status.tls?.clientSecret.isEmpty ?? true,
            target.knownMembers.contains(where: { $0.endpoint.hasPrefix("https://") })
        {
            return .discarded
        }
        let key: String = inspection.clusterKey
        let type: InspectionType = inspection.spec.type
        let record: RecordID = RecordID(of: inspection)
        let timeout: Duration = inspection.spec.timeout ?? .seconds(5)
        guard type != .health else {
            if InspectionStep.isRequested(inspection) { probes.health.hastenNewConnections(to: key) }
            return await probes.observeMembers(target, named: key, timeout: timeout, for: record) ? nil : .running
        }
        guard let health = await health(of: cluster, target, key, for: record) else { return .running }
        guard InspectionPace.isWorthAsking(health, for: type) else { return .silent(health) }
        let hasEnded: Bool = await background.observe("\(type.rawValue) \(key)", for: record) { [self] in
            if type == .consistency {
                await compare(target, named: key, timeout: timeout, InspectionPace.order(for: inspection))
            } else {
                await gatherCheckup(target, of: cluster, named: key, timeout: timeout)
            }
        }
        return hasEnded ? nil : .running
    }

    private func compare(_ target: ClusterTarget, named key: String, timeout: Duration, _ order: ComparisonOrder) async
    {
        let start: ObservationBoard.Start = board.begin(key)
        var order: ComparisonOrder = order
        var budget: ComparisonBudget = board.prepare(&order, for: key)
        order.backups = witness.takeEvidence(of: key)
        let seen: ConsistencyObservation = await consistency.observe(
            target, named: key, timeout: timeout, order: order, budget: &budget)
        if !Task.isCancelled { board.put(seen, budget: budget, from: start, at: key) }
    }

    private func gatherCheckup(_ target: ClusterTarget, of cluster: EtcdCluster, named key: String, timeout: Duration)
        async
    {
        let start: ObservationBoard.Start = board.begin(key)
        async let counted = connections.connections(of: cluster)
        var seen: CheckupObservation = await checkup.observe(target, named: key, timeout: timeout)
        seen.connections = await counted
        guard !Task.isCancelled else { return }
        board.put(seen, from: start, at: key)
        probes.health.takeMetrics(from: seen, named: key)
        probes.trends.record(seen, of: key, begunAt: start.time)
    }

    /// The newest health observation; nil if none is ready yet.
    private func health(
        of cluster: EtcdCluster, _ target: ClusterTarget, _ key: String, for record: RecordID
    ) async -> HealthObservation? {
        let limit = EtcdCluster.evidenceLimit
        if let health = board.health(of: key, notOlderThan: limit) { return health }
        let timeout = cluster.spec.inspections.health.timeout ?? .seconds(5)
        guard await probes.observeMembers(target, named: key, timeout: timeout, for: record) else { return nil }
        return board.health(of: key, notOlderThan: limit)
    }

    /// The records of the members' hosts; a fleet in Pods has too many to list them for each cluster.
    private func hosts(of cluster: EtcdCluster?) async throws -> [EtcdHost] {
        var found: [EtcdHost] = []
        for name in Set(cluster?.status.members.map(\.hostName) ?? []).sorted() {
            if let host = try await store.find(EtcdHost.self, named: name) { found.append(host) }
        }
        return found
    }

    /// The evidence of a checkup together with the records that concern the cluster.
    private func evidence(
        _ observation: CheckupObservation, for inspection: EtcdInspection, _ cluster: EtcdCluster?
    ) async -> CheckupEvidence {
        var evidence = CheckupEvidence(observation, cluster: cluster)
        // Without these records, the checks that need them are unknown.
        evidence.backups = try? await store.list(
            EtcdBackup.self, in: inspection.metadata.namespace,
            labels: [EtcdCluster.label: inspection.spec.clusterRef.name])
        evidence.hosts = try? await hosts(of: cluster)
        if inspection.status.keyspace != nil {
            evidence.gateways = await traffic.reads(
                of: inspection.spec.clusterRef.name, in: inspection.metadata.namespace)
        }
        if let cluster, cluster.spec.provider == .local {
            let hosts = await etcd.versions(for: cluster)
            let lists = hosts.byHost.values.map { Set($0.compactMap { EtcdVersion($0) }) }
            evidence.installedVersions = lists.first.map { first in lists.reduce(first) { $0.intersection($1) }.sorted()
            }
            evidence.architectures = Set(hosts.architectures.values).subtracting([""]).sorted()
        }
        if let cluster, cluster.spec.provider == .imported,
            let target = try? await access.target(for: cluster)
        {
            evidence.secretCertificates = target.certificates
        }
        return evidence
    }

    private func cluster(of inspection: EtcdInspection) async throws -> EtcdCluster? {
        try await store.find(
            EtcdCluster.self, named: inspection.spec.clusterRef.name, in: inspection.metadata.namespace)
    }
}
