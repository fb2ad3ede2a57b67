import Inspectors
import Model
import Observers
import Plans
import Store

/// How an inspection obtains observations of its cluster.
extension InspectionReconciler {
    /// An observation, judged by the inspection's thresholds.
    struct JudgedObservation {
        var judgement: Judgement
        var began: Timestamp
        var ended: Timestamp
        /// When the members computed the hashes that were compared; nil for other types of inspections.
        var comparedAt: Timestamp?
        /// Whether the next run should come soon, because most checks could not judge now.
        var isPaused = false
        /// Whether differing keys are being read, which a requested run waits for.
        var isReading = false
    }

    /// The result of trying to observe a cluster.
    enum Attempt {
        /// The cluster cannot be observed, or no member answers.
        case impossible(Judgement)
        /// The observation is on the board.
        case finished
        /// The observation is running; its end wakes the inspection.
        case running
    }

    /// The newest observation of the cluster, judged, if this inspection has not judged it yet.
    func newResult(for inspection: EtcdInspection, _ key: String) async -> JudgedObservation? {
        let (board, reader) = (services.observations, inspection.metadata.uid)
        let thresholds = inspection.spec.thresholds
        var result: JudgedObservation
        let cluster: EtcdCluster?
        switch inspection.spec.type {
        case .health:
            guard let seen = board.newHealth(of: key, by: reader) else { return nil }
            cluster = await self.cluster(of: inspection)
            let judgement = HealthInspector(
                thresholds: thresholds, cluster: cluster, earlier: inspection.status.findings
            ).inspect(seen.observation)
            result = JudgedObservation(
                judgement: judgement, began: seen.start.time, ended: seen.observation.takenAt)
        case .consistency:
            guard let seen = board.newComparison(of: key, by: reader) else { return nil }
            cluster = await self.cluster(of: inspection)
            let judgement = ConsistencyInspector(thresholds: thresholds, cluster: cluster).inspect(seen.observation)
            result = JudgedObservation(
                judgement: judgement, began: seen.start.time, ended: seen.observation.takenAt,
                comparedAt: seen.observation.comparedAt)
            if judgement.verdict == .diverged {
                result.isReading = await compareKeys(for: inspection, key, judgement, cluster)
            }
        case .checkup:
            guard let seen = board.newCheckup(of: key, by: reader) else { return nil }
            cluster = await self.cluster(of: inspection)
            result = await judge(seen.observation, for: inspection, cluster, key)
            result.began = seen.start.time
        }
        if cluster?.isStarting(at: result.ended) ?? false { result.judgement = result.judgement.whileStarting }
        return result
    }

    /// Judges the evidence of a checkup together with the records that concern the cluster.
    private func judge(
        _ observation: CheckupObservation, for inspection: EtcdInspection, _ cluster: EtcdCluster?, _ key: String
    ) async -> JudgedObservation {
        var evidence = CheckupEvidence(observation, cluster: cluster)
        // Without these records, the checks that need them are unknown.
        evidence.backups = try? await services.store.list(
            EtcdBackup.self, in: inspection.metadata.namespace,
            labels: [ControllerServices.clusterLabel: inspection.spec.clusterRef.name])
        evidence.hosts = try? await services.store.list(EtcdHost.self)
        if let cluster, cluster.spec.provider == .imported,
            let target = try? await services.access.target(for: cluster)
        {
            evidence.secretCertificates = target.certificates
        }
        evidence.keyspace = self.evidence(inspection.status.keyspace, .keyspace, for: inspection, key)
        evidence.writes = self.evidence(inspection.status.writes, .writes, for: inspection, key)
        await startDueReadings(for: inspection, key, evidence.backups)
        let (board, reader) = (services.observations, inspection.metadata.uid)
        var memory = board.memory(of: key, for: reader)
        let judgement = CheckupInspector(settings: inspection.spec.checks).inspect(
            evidence, &memory, earlier: inspection.status.findings,
            isRequested: inspection.metadata.annotations[EtcdInspection.requestKey] != nil)
        board.put(memory, for: reader, at: key)
        return JudgedObservation(
            judgement: judgement, began: observation.takenAt, ended: observation.takenAt, isPaused: memory.isPaused)
    }

    /// The record of the inspected cluster, which remedies name; without it they are less specific.
    private func cluster(of inspection: EtcdInspection) async -> EtcdCluster? {
        try? await services.store.find(
            EtcdCluster.self, named: inspection.spec.clusterRef.name, in: inspection.metadata.namespace)
    }

    /// Observes the cluster, or joins a running observation.
    func observe(_ inspection: EtcdInspection, _ key: String) async -> Attempt {
        let cluster: EtcdCluster
        let target: ClusterTarget
        do {
            cluster = try await services.store.get(
                EtcdCluster.self, named: inspection.spec.clusterRef.name, in: inspection.metadata.namespace)
            target = try await services.access.target(for: cluster)
        } catch StoreError.notFound {
            return .impossible(
                .unobserved(
                    "EtcdCluster \"\(inspection.spec.clusterRef.name)\" does not exist in namespace "
                        + "\"\(inspection.metadata.namespace)\"",
                    remedy:
                        "Create the EtcdCluster, or run "
                        + "\(inspection.metadata.command("delete ei \(inspection.metadata.name)"))."))
        } catch {
            return .impossible(
                .unobserved("\(error)", remedy: "Correct the record or the Secret named in the message."))
        }
        if target.endpoints.isEmpty, target.knownMembers.isEmpty {
            let judgement = Judgement.unobserved(
                "the cluster has no members yet", remedy: "Wait until the controller has started the members.")
            return .impossible(cluster.isStarting(at: .now) ? judgement.whileStarting : judgement)
        }
        let timeout = inspection.spec.timeout ?? .seconds(5)
        let record = RecordID(of: inspection)
        switch inspection.spec.type {
        case .health:
            return await services.observing.observeMembers(target, named: key, timeout: timeout, for: record)
                ? .finished : .running
        case .consistency:
            guard let health = await health(of: cluster, target, key, for: record) else { return .running }
            if let silence = unreachableMembers(in: health) {
                let judgement = ConsistencyInspector(thresholds: inspection.spec.thresholds, cluster: cluster)
                    .inspect(silence)
                return .impossible(cluster.isStarting(at: .now) ? judgement.whileStarting : judgement)
            }
            return await services.observing.compareMembers(
                target, named: key, timeout: timeout, for: record, pace(of: inspection, key).effort)
                ? .finished : .running
        case .checkup:
            guard let health = await health(of: cluster, target, key, for: record) else { return .running }
            // A member that refuses access may show why, such as an expired certificate.
            let isRefused = health.members.contains { $0.status.failure?.failureClass == .refused }
            guard isRefused || unreachableMembers(in: health) == nil else {
                // The health inspection reports members that do not answer; open findings stay as they are.
                return .impossible(
                    Judgement(
                        verdict: .unknown, message: "no member answers", findings: inspection.status.findings,
                        evidence: [], checks: inspection.status.checks))
            }
            return await services.observing.gatherEvidence(target, named: key, timeout: timeout, for: record)
                ? .finished : .running
        }
    }

    /// The newest health observation; nil if none is ready yet.
    private func health(
        of cluster: EtcdCluster, _ target: ClusterTarget, _ key: String, for record: RecordID
    ) async -> HealthObservation? {
        let limit = EtcdCluster.evidenceLimit
        if let health = services.observations.health(of: key, notOlderThan: limit) { return health }
        let timeout = cluster.spec.inspections.health.timeout ?? .seconds(5)
        guard await services.observing.observeMembers(target, named: key, timeout: timeout, for: record) else {
            return nil
        }
        return services.observations.health(of: key, notOlderThan: limit)
    }

    /// The comparison to judge if no member answers; requests to each of them would only take time.
    private func unreachableMembers(in health: HealthObservation) -> ConsistencyObservation? {
        guard !health.members.contains(where: { $0.status.answer != nil }) else { return nil }
        func failure(_ member: MemberHealth) -> EvidenceFailure {
            member.connection.failure ?? member.status.failure ?? EvidenceFailure(.other, "no connection was made")
        }
        let members = health.members.map { member in
            var silent = ConsistencyMember(
                name: member.name, id: member.id, endpoint: member.endpoint, isLearner: member.isLearner)
            silent.samples = [.failed(failure(member))]
            return silent
        }
        return ConsistencyObservation(
            takenAt: health.takenAt, members: members,
            membershipProblem: health.members.first.map(failure) ?? health.membershipProblem)
    }
}
