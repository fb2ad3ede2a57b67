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
        let board = ProblemBoard(store: store, findings: findings, unknown: { [] })
        return {
            // If the store cannot be read, the readiness probe fails and these series are missing. One record that
            // cannot be read must not hide the others.
            guard let clusters = try? await store.shownClusters(at: .now),
                let inspections = try? await store.readable(EtcdInspection.self).objects
            else { return [] }
            let migrations = (try? await store.readable(EtcdMigration.self).objects) ?? []
            let notifiers = (try? await store.readable(EtcdNotifier.self).objects) ?? []
            let gateways = (try? await store.readable(EtcdGateway.self).objects) ?? []
            let budget = try? await store.readable(EtcdDisruptionBudget.self).objects.first
            let shown = clusters.filter { !$0.isDrill }
            let problems = (try? await board.current())?.problems ?? []
            let reports = await board.reports
            return families(clusters: shown, inspections: inspections, reports: reports, problems: problems, at: .now)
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
        // Nothing about clusters that are hibernated or being deleted is missing or overdue, so alerts must not find
        // them. An inspection that a user created outlives its cluster.
        let awake = clusters.filter { $0.status.phase != .hibernated && $0.metadata.deletionTimestamp == nil }
        let names = Set(awake.map { [$0.metadata.namespace, $0.metadata.name] })
        let inspected = inspections.filter { names.contains([$0.metadata.namespace, $0.spec.clusterRef.name]) }
        let reported = reports.filter { names.contains([$0.namespace, $0.name]) }
        let open = problems.filter {
            $0.id.cluster.isEmpty || $0.id.code == .migrationProblem
                || names.contains([$0.id.namespace, $0.id.cluster])
        }
        let last: [MetricFamily] = [
            quotaFamily(awake, inspected), findingFamily(inspected, reported), problemFamily(open),
        ]
        return [phaseFamily(clusters, at: now)] + clusterFamilies(awake) + servingFamilies(awake, at: now)
            + backupFamilies(awake) + drillFamilies(awake) + inspectionFamilies(inspected, at: now)
            + LearnerMetrics.families(awake, at: now) + last
    }

    private static func phaseFamily(_ clusters: [EtcdCluster], at now: Timestamp) -> MetricFamily {
        MetricFamily(
            "lodestone_cluster_phase", "The phase of a cluster: 1 for the current phase.",
            samples: clusters.map {
                MetricSample(
                    1,
                    [
                        "namespace": $0.metadata.namespace, "cluster": $0.metadata.name,
                        "phase": phase(of: $0, at: now).rawValue,
                        "provider": $0.spec.provider.rawValue,
                    ])
            })
    }

    private static func phase(of cluster: EtcdCluster, at now: Timestamp) -> ClusterPhase {
        if cluster.metadata.deletionTimestamp != nil { return .deleting }
        return cluster.isStale(at: now) ? .unknown : cluster.status.shownPhase
    }

    private static func clusterFamilies(_ clusters: [EtcdCluster]) -> [MetricFamily] {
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
                return Double(max(0, (cluster.status.members.compactMap(\.raftIndex).max() ?? 0) - index))
            },
            perMember(
                "lodestone_member_restarts", "Restarts of a member after its process ended unexpectedly.", clusters
            ) { $0.settings == nil ? nil : Double($0.restarts) },
        ]
    }

    /// The quotas with which members were started, or for an Imported cluster the one that its members show.
    private static func quotaFamily(_ clusters: [EtcdCluster], _ inspections: [EtcdInspection]) -> MetricFamily {
        let byCluster = Dictionary(grouping: inspections) { [$0.metadata.namespace, $0.spec.clusterRef.name] }
        return perMember(
            "lodestone_member_quota_bytes", "The database size at which a member rejects writes.", in: clusters
        ) { cluster, member in
            guard cluster.spec.provider == .imported else {
                return member.settings.map { Double(($0.quota ?? .gibibytes(2)).bytes) }
            }
            let own = byCluster[[cluster.metadata.namespace, cluster.metadata.name]] ?? []
            return cluster.quota(seenBy: own).map { Double($0.bytes) }
        }
    }

    /// What is known about members that serve; nothing about clusters that were not observed recently.
    private static func servingFamilies(_ clusters: [EtcdCluster], at now: Timestamp) -> [MetricFamily] {
        let seen = clusters.filter { !$0.isStale(at: now) }
        return [
            perCluster("lodestone_cluster_members_ready", "Voting members that serve linearizable reads.", seen) {
                Double($0.status.readyMembers)
            },
            perMember("lodestone_member_up", "Whether a member serves.", seen) { $0.phase == .running ? 1 : 0 },
        ]
    }

    private static func perMember(
        _ name: String, _ help: String, _ clusters: [EtcdCluster], _ figure: (MemberStatus) -> Double?
    ) -> MetricFamily {
        perMember(name, help, in: clusters) { _, member in figure(member) }
    }

    private static func perMember(
        _ name: String, _ help: String, in clusters: [EtcdCluster], _ figure: (EtcdCluster, MemberStatus) -> Double?
    ) -> MetricFamily {
        MetricFamily(
            name, help,
            samples: clusters.flatMap { cluster in
                cluster.status.members.compactMap { member in
                    figure(cluster, member).map {
                        MetricSample(
                            $0,
                            [
                                "namespace": cluster.metadata.namespace, "cluster": cluster.metadata.name,
                                "member": member.name,
                            ])
                    }
                }
            })
    }

    private static func backupFamilies(_ clusters: [EtcdCluster]) -> [MetricFamily] {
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

    private static func drillFamilies(_ clusters: [EtcdCluster]) -> [MetricFamily] {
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

    /// A value of an inspection, with one more label where a family has several.
    private struct Figure {
        var value: Double
        var label = ""
        var labelled = ""
    }

    private static func inspectionFamilies(_ inspections: [EtcdInspection], at now: Timestamp) -> [MetricFamily] {
        let groups = groups(of: inspections)
        return [
            perInspection(
                "lodestone_inspection_verdict", "The verdict of an inspection: 1 for the current verdict.", groups
            ) { group in
                Set(group.map { verdict(of: $0, at: now).rawValue }).sorted().map {
                    Figure(value: 1, label: "verdict", labelled: $0)
                }
            },
            perInspection(
                "lodestone_inspection_last_run_timestamp_seconds", "When an inspection last ran.", groups
            ) { group in
                group.compactMap(\.status.lastRunTime).max().map { [Figure(value: Double($0.secondsSinceEpoch))] } ?? []
            },
            perInspection("lodestone_inspection_findings", "Open findings by severity.", groups) { group in
                Severity.allCases.map { severity in
                    let count = group.flatMap(\.status.findings).count { $0.severity == severity }
                    return Figure(value: Double(count), label: "severity", labelled: severity.rawValue)
                }
            },
            certificateFamily(groups),
        ]
    }

    /// The inspections of one type of each cluster, which have the same series: users can add further ones.
    private static func groups(of inspections: [EtcdInspection]) -> [[EtcdInspection]] {
        var places: [[String]: Int] = [:]
        var groups: [[EtcdInspection]] = []
        for inspection in inspections {
            let key = [inspection.metadata.namespace, inspection.spec.clusterRef.name, inspection.spec.type.rawValue]
            if let place = places[key] {
                groups[place].append(inspection)
            } else {
                places[key] = groups.count
                groups.append([inspection])
            }
        }
        return groups
    }

    /// The certificates that members serve, as the newest checkup of each cluster saw them.
    private static func certificateFamily(_ groups: [[EtcdInspection]]) -> MetricFamily {
        func lastRun(_ inspection: EtcdInspection) -> Int64 { inspection.status.lastRunTime?.secondsSinceEpoch ?? 0 }
        let checkups = groups.compactMap { group in
            group.filter { $0.spec.type == .checkup }.max { lastRun($0) < lastRun($1) }
        }
        return MetricFamily(
            "lodestone_member_certificate_not_after_timestamp_seconds",
            "When the first certificate expires that a member serves.",
            samples: checkups.flatMap { checkup -> [MetricSample] in
                let ends = checkup.status.evidence.compactMap { evidence -> (String, Timestamp)? in
                    evidence.figures["certificateExpires"].flatMap { Timestamp($0) }.map { (evidence.member, $0) }
                }
                return Dictionary(ends) { min($0, $1) }.sorted { $0.key < $1.key }.map { member, end in
                    MetricSample(
                        Double(end.secondsSinceEpoch),
                        [
                            "namespace": checkup.metadata.namespace, "cluster": checkup.spec.clusterRef.name,
                            "member": member,
                        ])
                }
            })
    }

    /// The findings of inspections, and those that the report itself makes, such as a lost backup.
    private static func findingFamily(_ inspections: [EtcdInspection], _ reports: [ClusterReport]) -> MetricFamily {
        var samples = inspections.flatMap { inspection in
            findingSamples(
                inspection.status.findings, inspection.metadata.namespace, inspection.spec.clusterRef.name,
                by: inspection.metadata.name)
        }
        for cluster in reports {
            let own = cluster.findings.filter(\.inspection.isEmpty).map(\.finding)
            samples += findingSamples(own, cluster.namespace, cluster.name, by: "")
        }
        return MetricFamily(
            "lodestone_finding",
            "Open findings of a cluster by code: 1 for information, 2 for a warning, 3 if critical.", samples: samples)
    }

    private static func findingSamples(
        _ findings: [Finding], _ namespace: String, _ cluster: String, by inspection: String
    ) -> [MetricSample] {
        // Findings with one code may concern several members, but are one series.
        Dictionary(grouping: findings, by: \.code).sorted { $0.key.rawValue < $1.key.rawValue }.map { code, findings in
            let worst = findings.map(\.severity).max() ?? .info
            return MetricSample(
                level(of: worst),
                ["namespace": namespace, "cluster": cluster, "inspection": inspection, "code": code.rawValue])
        }
    }

    /// The problems that notifiers get, with the labels of their alerts; Prometheus drops those that are empty.
    private static func problemFamily(_ problems: [Problem]) -> MetricFamily {
        MetricFamily(
            "lodestone_problem",
            "The findings of the report, without consequences: 1 for information, 2 for a warning, 3 if critical.",
            samples: problems.map { problem in
                let (id, isMigration) = (problem.id, problem.id.code == .migrationProblem)
                return MetricSample(
                    level(of: problem.finding.severity),
                    [
                        "namespace": id.namespace, "cluster": id.cluster, "code": id.code.rawValue,
                        "migration": isMigration ? id.object : "", "host": isMigration ? "" : id.object,
                        "planned": problem.work == nil ? "" : "true",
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
        _ name: String, _ help: String, _ clusters: [EtcdCluster], _ figure: (EtcdCluster) -> Double?
    ) -> MetricFamily {
        MetricFamily(
            name, help,
            samples: clusters.compactMap { cluster in
                figure(cluster).map {
                    MetricSample($0, ["namespace": cluster.metadata.namespace, "cluster": cluster.metadata.name])
                }
            })
    }

    private static func perInspection(
        _ name: String, _ help: String, _ groups: [[EtcdInspection]], _ figures: ([EtcdInspection]) -> [Figure]
    ) -> MetricFamily {
        var samples: [MetricSample] = []
        for group in groups {
            guard let inspection = group.first else { continue }
            let (namespace, cluster) = (inspection.metadata.namespace, inspection.spec.clusterRef.name)
            let type = inspection.spec.type.rawValue
            for figure in figures(group) {
                if figure.label.isEmpty {
                    samples.append(
                        MetricSample(figure.value, ["namespace": namespace, "cluster": cluster, "type": type]))
                } else {
                    samples.append(
                        MetricSample(
                            figure.value,
                            [
                                "namespace": namespace, "cluster": cluster, "type": type,
                                figure.label: figure.labelled,
                            ]))
                }
            }
        }
        return MetricFamily(name, help, samples: samples)
    }
}
