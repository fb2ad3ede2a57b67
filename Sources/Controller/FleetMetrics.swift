import Inspectors
public import Model
import Plans
import Report
public import Store
public import Telemetry

/// Metrics of the fleet for Prometheus, computed from the records at each scrape, so that both always agree.
public enum FleetMetrics {
    /// A collector that reads the records of a store; `findings` returns those of the report that belong to no record.
    ///
    /// Problems need all records of the fleet, so they are as old as those of notifiers: 10 seconds, or up to a minute.
    public static func collector(
        of store: RecordStore, findings: @escaping @Sendable () async -> [Finding] = { [] }
    ) -> MetricsRegistry.Collector {
        let board = ProblemBoard(store: store, isForMetrics: true, findings: findings, unknown: { [] })
        return {
            // If the store cannot be read, the readiness probe fails and these series are missing. One record that
            // cannot be read must not hide the others.
            async let readInspections: [EtcdInspection]? = try? store.readable(EtcdInspection.self).objects
            guard let clusters = try? await store.shownClusters(at: .now), let inspections = await readInspections
            else { return [] }
            async let collected: FleetProblems? = try? board.current()
            let migrations = (try? await store.readable(EtcdMigration.self).objects) ?? []
            let notifiers = (try? await store.readable(EtcdNotifier.self).objects) ?? []
            let gateways = (try? await store.readable(EtcdGateway.self).objects) ?? []
            let budget = try? await store.readable(EtcdDisruptionBudget.self).objects.first
            let fleet: Fleet = Fleet(clusters.filter { !$0.isDrill }, inspections)
            let ofRecords: [MetricFamily] = families(of: fleet, at: .now)
            let problems: [Problem] = await collected?.problems ?? []
            return ofRecords + findingFamilies(fleet, await board.reports, problems)
                + MigrationMetrics.families(migrations) + NotifierMetrics.families(notifiers)
                + TrafficBoard.families(gateways, at: .now)
                + WaveMetrics.families((try? await store.readable(EtcdRollout.self).objects) ?? [])
                + DisruptionMetrics.families(clusters, budget?.spec, at: .now)
        }
    }

    /// The metric families of a fleet at a given time.
    ///
    /// A state that was not confirmed recently is `Unknown`, as in the report.
    static func families(
        clusters: [EtcdCluster], inspections: [EtcdInspection], reports: [ClusterReport] = [],
        problems: [Problem] = [], at now: Timestamp
    ) -> [MetricFamily] {
        let fleet: Fleet = Fleet(clusters, inspections)
        return families(of: fleet, at: now) + findingFamilies(fleet, reports, problems)
    }

    private struct Fleet {
        let all: [MeasuredCluster]
        /// Nothing about clusters that are at rest or being deleted is missing or overdue, so alerts must not find them.
        let awake: [MeasuredCluster]
        private var byName: [FleetProblems.Cluster: MeasuredCluster] = [:]

        init(_ clusters: [EtcdCluster], _ inspections: [EtcdInspection]) {
            all = clusters.map { MeasuredCluster($0) }
            let judged: [MeasuredCluster] = all.filter {
                $0.record.status.phase != .hibernated && $0.record.metadata.deletionTimestamp == nil
            }
            awake = judged.filter { !$0.record.status.phase.isAtRest }
            byName.reserveCapacity(judged.count)
            for cluster in judged {
                byName[.init(namespace: cluster.record.metadata.namespace, name: cluster.record.metadata.name)] =
                    cluster
            }
            // An inspection that a user created outlives its cluster.
            for inspection in inspections {
                let cluster: MeasuredCluster? = self[inspection.metadata.namespace, inspection.spec.clusterRef.name]
                cluster?.inspections.append(inspection)
            }
        }

        /// Nil unless the cluster can have findings: it is awake or retired.
        subscript(namespace: String, name: String) -> MeasuredCluster? {
            byName[.init(namespace: namespace, name: name)]
        }
    }

    private static func families(of fleet: Fleet, at now: Timestamp) -> [MetricFamily] {
        let awake: [MeasuredCluster] = fleet.awake
        let parts: [[MetricFamily]] = [
            [phaseFamily(fleet.all, at: now)], clusterFamilies(awake), servingFamilies(awake, at: now),
            MemberDataMetrics.families(awake, at: now), backupFamilies(awake), drillFamilies(awake),
            inspectionFamilies(awake, at: now),
            LearnerMetrics.families(awake.map { $0.record }, at: now), [certificateFamily(awake), quotaFamily(awake)],
        ]
        return Array(parts.joined())
    }

    private static func phaseFamily(_ clusters: [MeasuredCluster], at now: Timestamp) -> MetricFamily {
        MetricFamily(
            "lodestone_cluster_phase", "The phase of a cluster: 1 for the current phase.",
            samples: clusters.map {
                MetricSample(
                    1, of: $0.labels,
                    ["phase": phase(of: $0.record, at: now).rawValue, "provider": $0.record.spec.provider.rawValue])
            })
    }

    private static func phase(of cluster: EtcdCluster, at now: Timestamp) -> ClusterPhase {
        if cluster.metadata.deletionTimestamp != nil { return .deleting }
        return cluster.isStale(at: now) ? .unknown : cluster.status.shownPhase
    }

    private static func clusterFamilies(_ clusters: [MeasuredCluster]) -> [MetricFamily] {
        [
            perCluster("lodestone_cluster_members", "Voting members of a cluster.", clusters) { cluster in
                Double(cluster.status.members.count(where: \.isVoter))
            },
            perCluster("lodestone_cluster_revision", "The newest revision observed.", clusters) {
                $0.status.revision.map { Double($0) }
            },
            perCluster(
                "lodestone_cluster_raft_term", "The raft term of a cluster; each election increases it.", clusters
            ) { $0.status.members.compactMap(\.raftTerm).max().map { Double($0) } },
            perCluster(
                "lodestone_cluster_change_stopped", "Whether a person must act before the members can follow the spec.",
                clusters
            ) { cluster in
                cluster.status.conditions[.progressing].map { $0.status == .false && $0.reason != "UpToDate" ? 1 : 0 }
            },
            perCluster(
                "lodestone_cluster_resources_enforced", "Whether the kernel enforces spec.resources for all members.",
                clusters
            ) {
                $0.status.conditions[.resourcesEnforced].flatMap {
                    $0.status == .unknown ? nil : $0.status == .true ? 1 : 0
                }
            },
            // Only the cgroup of a member shows why the kernel has killed it.
            perCluster(
                "lodestone_cluster_memory_kills", "How often the kernel has killed members for lack of memory.",
                clusters
            ) { cluster in
                let isCounted = cluster.status.conditions[.resourcesEnforced]?.status == .true
                return cluster.status.memoryKills.map { Double($0.count) } ?? (isCounted ? 0 : nil)
            },
            perMember("lodestone_member_db_size_bytes", "The size of a member's database file.", clusters) {
                $0.dbSize.map { Double($0.bytes) }
            },
            perMember(
                "lodestone_member_db_in_use_bytes", "The part of a member's database file that is in use.", clusters
            ) { $0.dbSizeInUse.map { Double($0.bytes) } },
            perMember(
                "lodestone_member_last_defragmentation_timestamp_seconds",
                "When Lodestone last defragmented a member's database.", clusters
            ) { $0.defragmentationTime.map { Double($0.secondsSinceEpoch) } },
            perMember(
                "lodestone_member_lag_entries",
                "Raft entries that a member has not applied yet, but the newest one has.", in: clusters
            ) { cluster, member in
                // A member that does not serve has no present lag.
                guard member.phase == .running, let index = member.raftAppliedIndex else { return nil }
                return Double(max(0, (cluster.record.status.members.compactMap(\.raftIndex).max() ?? 0) - index))
            },
            perMember(
                "lodestone_member_restarts", "Restarts of a member after its process ended unexpectedly.", clusters
            ) { $0.settings == nil ? nil : Double($0.restarts) },
        ]
    }

    /// The quotas with which members were started, or for an Imported cluster the one that its members show.
    private static func quotaFamily(_ clusters: [MeasuredCluster]) -> MetricFamily {
        perMember(
            "lodestone_member_quota_bytes", "The database size at which a member rejects writes.", in: clusters
        ) { cluster, member in
            guard cluster.record.spec.provider == .imported else {
                return member.settings.map { Double(($0.quota ?? .gibibytes(2)).bytes) }
            }
            return cluster.inspections.quota(of: cluster.record).map { Double($0.bytes) }
        }
    }

    /// What is known about members that serve; nothing about clusters that were not observed recently.
    private static func servingFamilies(_ clusters: [MeasuredCluster], at now: Timestamp) -> [MetricFamily] {
        let seen = clusters.filter { !$0.record.isStale(at: now) }
        return [
            perCluster("lodestone_cluster_members_ready", "Voting members that serve linearizable reads.", seen) {
                Double($0.status.readyMembers)
            },
            perMember("lodestone_member_up", "Whether a member serves.", seen) { $0.phase == .running ? 1 : 0 },
        ]
    }

    private static func perMember(
        _ name: String, _ help: String, _ clusters: [MeasuredCluster], _ figure: (MemberStatus) -> Double?
    ) -> MetricFamily {
        perMember(name, help, in: clusters) { _, member in figure(member) }
    }

    private static func perMember(
        _ name: String, _ help: String, in clusters: [MeasuredCluster],
        _ figure: (MeasuredCluster, MemberStatus) -> Double?
    ) -> MetricFamily {
        var samples: [MetricSample] = []
        for cluster in clusters {
            let members: [MemberStatus] = cluster.record.status.members
            for index in members.indices {
                guard let value = figure(cluster, members[index]) else { continue }
                samples.append(MetricSample(value, of: cluster.members[index]))
            }
        }
        return MetricFamily(name, help, samples: samples)
    }

    private static func backupFamilies(_ clusters: [MeasuredCluster]) -> [MetricFamily] {
        [
            perCluster(
                "lodestone_backup_last_success_timestamp_seconds", "When the last good backup was completed.", clusters
            ) { $0.status.backup?.lastSuccessTime.map { Double($0.secondsSinceEpoch) } },
            perCluster("lodestone_backup_size_bytes", "The size of the last good backup.", clusters) {
                $0.status.backup?.size.map { Double($0.bytes) }
            },
            perCluster("lodestone_backup_revision", "The revision of the last good backup.", clusters) {
                $0.status.backup?.revision.map { Double($0) }
            },
            perCluster(
                "lodestone_backup_recoverable_to_timestamp_seconds", "The latest point in time that can be restored.",
                clusters
            ) { cluster in
                // Backups that the next leader may not find promise no restore.
                guard UnsharedBackups(of: cluster) == nil else { return nil }
                return cluster.status.backup?.recoverableTo.map { Double($0.secondsSinceEpoch) }
            },
            perCluster("lodestone_backup_failures", "Failed backups since the last good one.", clusters) {
                $0.status.backup.map { Double($0.failures) }
            },
        ]
    }

    private static func drillFamilies(_ clusters: [MeasuredCluster]) -> [MetricFamily] {
        [
            perCluster(
                "lodestone_backup_drill_last_success_timestamp_seconds",
                "When the last successful trial restore of a backup was completed.", clusters
            ) { $0.status.drill?.lastSuccess?.completionTime.map { Double($0.secondsSinceEpoch) } },
            perCluster(
                "lodestone_backup_drill_recovery_seconds",
                "The duration of that trial restore, including all verification.", clusters
            ) { $0.status.drill?.lastSuccess?.recoveryTime.map(\.seconds) },
            perCluster(
                "lodestone_backup_drill_failed",
                "Whether the last trial restore failed; those without a result are ignored.", clusters
            ) { $0.status.drill?.proof.map { $0.verdict == .failed ? 1 : 0 } },
        ]
    }

    /// The inspections of one type of a cluster have the same series: users can add further ones.
    private static func inspectionFamilies(_ clusters: [MeasuredCluster], at now: Timestamp) -> [MetricFamily] {
        var (verdicts, runs, findings): ([MetricSample], [MetricSample], [MetricSample]) = ([], [], [])
        for type in InspectionType.allCases {
            let ofType: SharedLabels = SharedLabels(["type": type.rawValue])
            let ofVerdicts: [(Verdict, SharedLabels)] = Verdict.allCases.map {
                ($0, SharedLabels(["type": type.rawValue, "verdict": $0.rawValue]))
            }
            let ofSeverities: [(Severity, SharedLabels)] = Severity.allCases.map {
                ($0, SharedLabels(["type": type.rawValue, "severity": $0.rawValue]))
            }
            for cluster in clusters {
                var (found, severities, last): ([Verdict], [Severity], Timestamp?) = ([], [], nil)
                for inspection in cluster.inspections where inspection.spec.type == type {
                    found.append(verdict(of: inspection, at: now))
                    for finding in inspection.status.findings { severities.append(finding.severity) }
                    if let time = inspection.status.lastRunTime { last = max(time, last ?? time) }
                }
                guard !found.isEmpty else { continue }
                for index in ofVerdicts.indices where found.contains(ofVerdicts[index].0) {
                    verdicts.append(MetricSample(1, of: cluster.labels, and: ofVerdicts[index].1))
                }
                if let last {
                    runs.append(MetricSample(Double(last.secondsSinceEpoch), of: cluster.labels, and: ofType))
                }
                for (severity, labels) in ofSeverities {
                    let count: Int = severities.count { $0 == severity }
                    findings.append(MetricSample(Double(count), of: cluster.labels, and: labels))
                }
            }
        }
        return [
            MetricFamily(
                "lodestone_inspection_verdict", "The verdict of an inspection: 1 for the current verdict.",
                samples: verdicts),
            MetricFamily(
                "lodestone_inspection_last_run_timestamp_seconds", "When an inspection last ran.", samples: runs),
            MetricFamily("lodestone_inspection_findings", "Open findings by severity.", samples: findings),
        ]
    }

    /// The certificates that members serve, as the newest checkup of each cluster saw them.
    private static func certificateFamily(_ clusters: [MeasuredCluster]) -> MetricFamily {
        func lastRun(_ inspection: EtcdInspection) -> Int64 { inspection.status.lastRunTime?.secondsSinceEpoch ?? 0 }
        return MetricFamily(
            "lodestone_member_certificate_not_after_timestamp_seconds",
            "When the first certificate expires that a member serves.",
            samples: clusters.flatMap { cluster -> [MetricSample] in
                let checkups: [EtcdInspection] = cluster.inspections.filter { $0.spec.type == .checkup }
                guard let checkup = checkups.max(by: { lastRun($0) < lastRun($1) }) else { return [] }
                let ends = checkup.status.evidence.compactMap { evidence -> (String, Timestamp)? in
                    evidence.figures["certificateExpires"].flatMap { Timestamp($0) }.map { (evidence.member, $0) }
                }
                return Dictionary(ends) { min($0, $1) }.sorted { $0.key < $1.key }.map { member, end in
                    MetricSample(Double(end.secondsSinceEpoch), of: cluster.labels, ["member": member])
                }
            })
    }

    /// The findings of inspections, and those that the report itself makes, such as a lost backup.
    private static func findingFamilies(_ fleet: Fleet, _ reports: [ClusterReport], _ problems: [Problem])
        -> [MetricFamily]
    {
        var samples: [MetricSample] = []
        var acceptedSamples: [MetricSample] = []
        var accepted: [ObjectIdentifier: [FindingCode: Severity]] = [:]
        for index in reports.indices {
            guard let cluster = fleet[reports[index].namespace, reports[index].name] else { continue }
            let own: [Finding] = reports[index].findings.compactMap {
                $0.inspection.isEmpty && !$0.isAccepted ? $0.finding : nil
            }
            samples += findingSamples(own, of: cluster, by: "")
            let codes: [FindingCode: Severity] = reports[index].acceptedCodes
            guard !codes.isEmpty else { continue }
            accepted[ObjectIdentifier(cluster)] = codes
            acceptedSamples += codes.sorted { $0.key.rawValue < $1.key.rawValue }.map { code, severity in
                MetricSample(level(of: severity), of: cluster.labels, ["code": code.rawValue])
            }
        }
        var ofInspections: [MetricSample] = []
        for cluster in fleet.awake {
            for inspection in cluster.inspections where !inspection.status.findings.isEmpty {
                let counting: [Finding] = inspection.status.findings.filter {
                    accepted[ObjectIdentifier(cluster)]?[$0.code] == nil
                }
                ofInspections += findingSamples(counting, of: cluster, by: inspection.metadata.name)
            }
        }
        return [
            MetricFamily(
                "lodestone_finding",
                "Open findings of a cluster by code: 1 for information, 2 for a warning, 3 if critical.",
                samples: ofInspections + samples),
            problemFamily(fleet, problems),
            MetricFamily(
                "lodestone_accepted_finding",
                "Findings that the spec accepts, which lodestone_finding and lodestone_problem leave out.",
                samples: acceptedSamples),
        ]
    }

    private static func findingSamples(_ findings: [Finding], of cluster: MeasuredCluster, by inspection: String)
        -> [MetricSample]
    {
        // Findings with one code may concern several members, but are one series.
        var worst: [String: Severity] = [:]
        for finding in findings {
            worst[finding.code.rawValue] = max(finding.severity, worst[finding.code.rawValue] ?? .info)
        }
        return worst.sorted { $0.key < $1.key }.map { code, severity in
            MetricSample(level(of: severity), of: cluster.labels, ["inspection": inspection, "code": code])
        }
    }

    /// The problems that notifiers get, with the labels of their alerts; Prometheus drops those that are empty.
    private static func problemFamily(_ fleet: Fleet, _ problems: [Problem]) -> MetricFamily {
        MetricFamily(
            "lodestone_problem",
            "The findings of the report, without consequences: 1 for information, 2 for a warning, 3 if critical.",
            samples: problems.compactMap { problem -> MetricSample? in
                let (id, isMigration) = (problem.id, problem.id.code == .migrationProblem)
                let ofCluster: SharedLabels? = fleet[id.namespace, id.cluster]?.labels
                guard id.cluster.isEmpty || isMigration || ofCluster != nil else { return nil }
                return MetricSample(
                    level(of: problem.finding.severity),
                    of: ofCluster ?? SharedLabels(["namespace": id.namespace, "cluster": id.cluster]),
                    [
                        "code": id.code.rawValue, "migration": isMigration ? id.object : "",
                        "host": isMigration ? "" : id.object, "planned": problem.work == nil ? "" : "true",
                    ])
            })
    }

    private static func level(of severity: Severity) -> Double {
        Double((Severity.allCases.firstIndex(of: severity) ?? 0) + 1)
    }

    /// The verdict of an inspection; if it is suspended or overdue, only a bad verdict remains valid.
    private static func verdict(of inspection: EtcdInspection, at now: Timestamp) -> Verdict {
        let verdict = inspection.status.verdict
        return (inspection.spec.suspend || inspection.isStale(at: now)) && verdict.severity == nil ? .unknown : verdict
    }

    private static func perCluster(
        _ name: String, _ help: String, _ clusters: [MeasuredCluster], _ figure: (EtcdCluster) -> Double?
    ) -> MetricFamily {
        MetricFamily(
            name, help,
            samples: clusters.compactMap { cluster in
                figure(cluster.record).map { MetricSample($0, of: cluster.labels) }
            })
    }
}
