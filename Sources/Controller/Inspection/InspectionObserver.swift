import Archive
import ControllerRuntime
import Inspectors
import Members
import Model
import Observers
import Plans
import Services
import Store

/// Obtains the observations of an inspection's cluster, and the records that concern it.
struct InspectionObserver: Sendable {
    let store: RecordStore
    let access: ClusterAccess
    let observer: ClusterObserver
    let traffic: TrafficReader
    let etcd: InstalledEtcd

    func news(of key: String) -> MemberNews { observer.board.news(of: key) }

    /// Takes the newest observation of the cluster, if this inspection has not judged it yet.
    func takeRun(of inspection: EtcdInspection, _ key: String) async -> InspectionRun? {
        let (board, reader) = (observer.board, inspection.metadata.uid)
        let (facts, cluster, start): (InspectionFacts, EtcdCluster?, ObservationBoard.Start)
        switch inspection.spec.type {
        case .health:
            guard let seen = board.newHealth(of: key, by: reader) else { return nil }
            (facts, cluster, start) = (
                .health(seen.observation), try? await self.cluster(of: inspection), seen.start
            )
        case .consistency:
            guard let seen = board.newComparison(of: key, by: reader) else { return nil }
            (cluster, start) = (try? await self.cluster(of: inspection), seen.start)
            let judgement = ConsistencyInspector(thresholds: inspection.spec.thresholds, cluster: cluster)
                .inspect(seen.observation)
            facts = .comparison(
                seen.observation, judgement,
                comparable: MemberComparison.pairs(in: judgement.evidence).map(\.member.member),
                board.readingFailures(at: key)[.differences])
        case .checkup:
            guard let seen = board.newCheckup(of: key, by: reader) else { return nil }
            (cluster, start) = (try? await self.cluster(of: inspection), seen.start)
            facts = .checkup(
                await evidence(seen.observation, for: inspection, cluster), board.memory(of: key, for: reader),
                board.readingFailures(at: key))
        }
        var run: InspectionRun = InspectionRun(facts, of: cluster, began: start.time, news: news(of: key))
        run.subject = start.subject ?? run.subject
        return run
    }

    /// Observes the cluster, or joins a running observation.
    func observe(_ inspection: EtcdInspection, _ key: String, at now: Timestamp) async -> InspectionRun {
        var cluster: EtcdCluster?
        var facts = InspectionFacts.noCluster
        do {
            cluster = try await self.cluster(of: inspection)
            if let cluster {
                if let obstacle = await ask(cluster, try await access.target(for: cluster), for: inspection, key) {
                    facts = obstacle
                } else if let run = await takeRun(of: inspection, key) {
                    return run
                } else {
                    facts = .discarded
                }
            }
        } catch StoreError.notFound {
            facts = .noCluster
        } catch {
            facts = .inaccessible("\(error)")
        }
        return InspectionRun(facts, of: cluster, began: now, news: news(of: key))
    }

    /// Asks the members; returns why no observation is on the board, or nil if one is.
    private func ask(
        _ cluster: EtcdCluster, _ target: ClusterTarget, for inspection: EtcdInspection, _ key: String
    ) async -> InspectionFacts? {
        if target.endpoints.isEmpty, target.knownMembers.isEmpty { return .noMembers }
        // The pass that starts the members creates the inspections before it stores the name of the client certificate.
        if cluster.isStarting(at: .now), cluster.status.tls?.clientSecret.isEmpty ?? true,
            target.knownMembers.contains(where: { $0.endpoint.hasPrefix("https://") })
        {
            return .discarded
        }
        let (type, record) = (inspection.spec.type, RecordID(of: inspection))
        let timeout = inspection.spec.timeout ?? .seconds(5)
        if type == .health, inspection.metadata.annotations[EtcdInspection.requestKey] != nil {
            observer.health.hastenNewConnections(to: key)
        }
        if type != .health {
            guard let health = await health(of: cluster, target, key, for: record) else { return .running }
            guard InspectionPace.isWorthAsking(health, for: type) else { return .silent(health) }
        }
        let hasEnded =
            switch type {
            case .health: await observer.observeMembers(target, named: key, timeout: timeout, for: record)
            case .checkup: await observer.gatherEvidence(target, of: cluster, named: key, timeout: timeout, for: record)
            case .consistency:
                await observer.compareMembers(
                    target, named: key, timeout: timeout, for: record,
                    Self.order(for: inspection))
            }
        return hasEnded ? nil : .running
    }

    private static func order(for inspection: EtcdInspection) -> ComparisonOrder {
        let pace: InspectionPace = InspectionPace(inspection: inspection, doubt: nil)
        var order: ComparisonOrder = ComparisonOrder(
            isRequested: inspection.metadata.annotations[EtcdInspection.requestKey] != nil, interval: pace.interval)
        order.isEarly = pace.isAtSlot
        order.recorded = inspection.status.evidence
        return order
    }

    /// The newest health observation; nil if none is ready yet.
    private func health(
        of cluster: EtcdCluster, _ target: ClusterTarget, _ key: String, for record: RecordID
    ) async -> HealthObservation? {
        let limit = EtcdCluster.evidenceLimit
        if let health = observer.board.health(of: key, notOlderThan: limit) { return health }
        let timeout = cluster.spec.inspections.health.timeout ?? .seconds(5)
        guard await observer.observeMembers(target, named: key, timeout: timeout, for: record) else {
            return nil
        }
        return observer.board.health(of: key, notOlderThan: limit)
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
