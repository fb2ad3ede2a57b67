import Model
import Plans
import Report
import Testing

@testable import Controller
@testable import Services
@testable import Telemetry

struct FleetMetricsTests {
    private static let now = Timestamp(secondsSinceEpoch: 1_795_237_200)

    /// The value of each series with one of these label values, by the name of its family.
    private static func series(_ label: String, of name: String, age: Int64) -> [String] {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders")
        cluster.spec.backup = BackupPolicy()
        cluster.spec.backup?.interval = .seconds(3600)
        (cluster.status.phase, cluster.status.readyMembers) = (.running, 3)
        cluster.status.observedTime = now - .seconds(age)
        cluster.status.conditions.set(
            Condition(.backupReady, .false, reason: "BackupOverdue", message: "it is old"), at: now, generation: 1)
        var inspection = EtcdInspection()
        inspection.metadata = ObjectMeta(name: "orders-health")
        (inspection.spec.type, inspection.spec.clusterRef.name) = (.health, "orders")
        inspection.applyDefaults()
        (inspection.status.verdict, inspection.status.lastRunTime) = (.healthy, now - .seconds(age))
        let report = ReportBuilder(at: now).report([cluster], inspections: [inspection], backups: [])
        let families = FleetMetrics.families(
            clusters: [cluster], inspections: [inspection], reports: report.clusters, at: now)
        let samples = families.first { $0.name == name }?.samples ?? []
        return samples.compactMap { sample in sample.labels.first { $0.name == label }?.value }
    }

    @Test("A state that was not confirmed recently is Unknown, and no member counts as serving")
    func staleness() {
        #expect(Self.series("phase", of: "lodestone_cluster_phase", age: 5) == ["Running"])
        #expect(Self.series("phase", of: "lodestone_cluster_phase", age: 600) == ["Unknown"])
        #expect(Self.series("verdict", of: "lodestone_inspection_verdict", age: 5) == ["Healthy"])
        #expect(Self.series("verdict", of: "lodestone_inspection_verdict", age: 600) == ["Unknown"])
        #expect(Self.series("cluster", of: "lodestone_cluster_members_ready", age: 5) == ["orders"])
        #expect(Self.series("cluster", of: "lodestone_cluster_members_ready", age: 600).isEmpty)
    }

    @Test("Key counts are compared at one revision only, and an old one has no sample")
    func keyCounts() {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders")
        let counts: [(keys: Int64, revision: Int64, age: Int64)] = [
            (7, 9, 5), (7, 9, 5), (6, 9, 5), (5, 8, 5), (4, 9, 61),
        ]
        cluster.status.members = counts.map { count in
            var member = MemberStatus()
            member.keyCount = KeyCount(count.keys, at: count.revision, time: Self.now - .seconds(count.age))
            return member
        }
        let families = FleetMetrics.families(clusters: [cluster], inspections: [], at: Self.now)
        #expect(families.first { $0.name == "lodestone_member_keys" }?.samples.map(\.value) == [7, 7, 6, 5])
        #expect(families.first { $0.name == "lodestone_member_keys_differ" }?.samples.map(\.value) == [0, 0, 1])
    }

    @Test("Several inspections of one type have one value for each series")
    func furtherInspections() {
        func inspection(_ name: String, age: Int64) -> EtcdInspection {
            var inspection = EtcdInspection()
            inspection.metadata = ObjectMeta(name: name)
            (inspection.spec.type, inspection.spec.clusterRef.name) = (.health, "orders")
            inspection.applyDefaults()
            (inspection.status.verdict, inspection.status.lastRunTime) = (.degraded, Self.now - .seconds(age))
            inspection.status.findings = [Finding(.memberSilent, .warning, "it is silent", remedy: "")]
            return inspection
        }
        let inspections = [inspection("orders-health", age: 5), inspection("orders-strict-health", age: 9)]
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders")
        let families = FleetMetrics.families(clusters: [cluster], inspections: inspections, at: Self.now)
        func values(_ name: String) -> [Double] { families.first { $0.name == name }?.samples.map(\.value) ?? [] }
        #expect(values("lodestone_inspection_verdict") == [1])
        #expect(
            values("lodestone_inspection_last_run_timestamp_seconds") == [Double(Self.now.secondsSinceEpoch - 5)])
        #expect(values("lodestone_inspection_findings").reduce(0, +) == 2)
        #expect(values("lodestone_inspection_findings").count == Severity.allCases.count)
        #expect(Self.repeated(families) == [])
    }

    /// The families with two samples of one series, which make Prometheus reject the scrape.
    private static func repeated(_ families: [MetricFamily]) -> [String] {
        families.filter { family in
            let series = family.samples.map(\.labels)
            return series.enumerated().contains { index, labels in series[..<index].contains(labels) }
        }.map(\.name)
    }

    @Test("Two checkups of one cluster have one series for each certificate, which the newest run saw")
    func certificates() {
        func checkup(_ name: String, age: Int64, expires: Int64) -> EtcdInspection {
            var inspection = EtcdInspection()
            inspection.metadata = ObjectMeta(name: name)
            (inspection.spec.type, inspection.spec.clusterRef.name) = (.checkup, "orders")
            inspection.applyDefaults()
            inspection.status.lastRunTime = Self.now - .seconds(age)
            var evidence = MemberEvidence()
            evidence.member = "orders-0"
            evidence.figures["certificateExpires"] = Timestamp(secondsSinceEpoch: expires).description
            inspection.status.evidence = [evidence]
            return inspection
        }
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders")
        let inspections = [
            checkup("orders-checkup", age: 5, expires: 1_900_000_000),
            checkup("orders-strict-checkup", age: 900, expires: 1_800_000_000),
        ]
        let families = FleetMetrics.families(clusters: [cluster], inspections: inspections, at: Self.now)
        let name = "lodestone_member_certificate_not_after_timestamp_seconds"
        #expect(families.first { $0.name == name }?.samples.map(\.value) == [1_900_000_000])
        #expect(Self.repeated(families) == [])
    }

    @Test("Inspections of clusters that are deleted, or are being deleted, have no series")
    func deletedClusters() {
        var leaving = EtcdCluster()
        leaving.metadata = ObjectMeta(name: "leaving")
        leaving.metadata.deletionTimestamp = Self.now
        func inspection(of cluster: String) -> EtcdInspection {
            var inspection = EtcdInspection()
            inspection.metadata = ObjectMeta(name: "\(cluster)-strict-health")
            (inspection.spec.type, inspection.spec.clusterRef.name) = (.health, cluster)
            inspection.applyDefaults()
            (inspection.status.verdict, inspection.status.lastRunTime) = (.unknown, Self.now)
            inspection.status.findings = [Finding(.clusterUnreachable, .critical, "no member answers", remedy: "")]
            return inspection
        }
        let inspections = [inspection(of: "gone"), inspection(of: "leaving")]
        let families = FleetMetrics.families(clusters: [leaving], inspections: inspections, at: Self.now)
            .filter { !$0.samples.isEmpty }
        #expect(families.map(\.name) == ["lodestone_cluster_phase"])
        let phase = families.first?.samples.first?.labels.first { $0.name == "phase" }?.value
        #expect(phase == "Deleting")
    }

    @Test(
        "Only backups that all controllers have promise a restore",
        arguments: [([], 1), (["two"], 0)] as [([String], Int)])
    func recoverable(notSharedWith: [String], series: Int) {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders")
        var status = ClusterBackupStatus()
        (status.lastSuccessTime, status.recoverableTo, status.notSharedWith) = (Self.now, Self.now, notSharedWith)
        cluster.status.backup = status
        let families = FleetMetrics.families(clusters: [cluster], inspections: [], at: Self.now)
        func count(_ name: String) -> Int { families.first { $0.name == name }?.samples.count ?? 0 }
        #expect(count("lodestone_backup_recoverable_to_timestamp_seconds") == series)
        #expect(count("lodestone_backup_last_success_timestamp_seconds") == 1)
    }

    @Test("Each problem that notifiers get is one series, and its consequences have none")
    func problems() {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders")
        cluster.spec.$backup = .declined
        (cluster.status.phase, cluster.status.observedTime) = (.running, Self.now)
        let inspections = ["daily", "strict"].map { name -> EtcdInspection in
            var inspection = EtcdInspection()
            inspection.metadata = ObjectMeta(name: name)
            (inspection.spec.type, inspection.spec.clusterRef.name) = (.consistency, "orders")
            inspection.status.lastRunTime = Self.now
            inspection.status.findings = [FindingCode.hashesDiffer, .keyCountsDiffer, "NewCode"].map {
                Finding($0, .critical, members: ["m3"], "\($0.rawValue) by \(name)", remedy: "")
            }
            return inspection
        }
        var migration = EtcdMigration()
        migration.metadata = ObjectMeta(name: "move")
        (migration.spec.sourceRef.name, migration.status.phase) = ("orders", .failed)
        var silent = Finding(.hostSilent, .warning, "it does not answer", remedy: "")
        silent.host = "b"
        let records = FleetRecords(
            clusters: [cluster], inspections: inspections, migrations: [migration], findings: [silent])
        let families = FleetMetrics.families(
            clusters: [cluster], inspections: inspections,
            problems: ReportedProblems.collect(records, at: Self.now).problems, at: Self.now)
        let samples = families.first { $0.name == "lodestone_problem" }?.samples.filter { $0.value > 1 } ?? []
        let series = samples.map { sample in
            sample.labels.filter { !$0.value.isEmpty }.map { "\($0.name)=\($0.value) " }.joined()
                + "\(Int(sample.value))"
        }
        #expect(
            series == [
                "code=HostSilent host=b 2", "namespace=default cluster=orders code=HashesDiffer 3",
                "namespace=default cluster=orders code=NewCode 3",
                "namespace=default cluster=orders code=MigrationProblem migration=move 2",
            ])
    }

    @Test("An Imported cluster has the quota that its members showed last, and none before they did")
    func importedQuota() {
        var (cluster, member) = (EtcdCluster(), MemberStatus())
        member.name = "p1"
        cluster.metadata = ObjectMeta(name: "orders")
        cluster.spec.provider = .imported
        cluster.status.members = [member]
        func quota(_ seen: [(age: Int64, quota: String)]) -> [Double] {
            let inspections = seen.map { one -> EtcdInspection in
                var (inspection, evidence) = (EtcdInspection(), MemberEvidence())
                inspection.metadata = ObjectMeta(name: "seen-\(one.age)")
                inspection.spec.clusterRef.name = "orders"
                evidence.figures["quota"] = one.quota
                (inspection.status.evidence, inspection.status.lastRunTime) = ([evidence], Self.now - .seconds(one.age))
                return inspection
            }
            let families = FleetMetrics.families(clusters: [cluster], inspections: inspections, at: Self.now)
            return families.first { $0.name == "lodestone_member_quota_bytes" }?.samples.map(\.value) ?? []
        }
        #expect(quota([]) == [])
        #expect(quota([(300, "1Mi"), (5, "8Mi")]) == [8_388_608])
    }

    @Test("Findings of the report have series too")
    func findings() {
        #expect(Self.series("code", of: "lodestone_finding", age: 600).contains("StatusStale"))
        #expect(!Self.series("code", of: "lodestone_finding", age: 5).contains("StatusStale"))
    }
}
