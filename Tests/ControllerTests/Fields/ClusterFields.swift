import Inspectors
import Model
import Observers
import Report

@testable import Admission
@testable import Controller
@testable import Plans

/// The cases of an EtcdCluster that no ``RunningChange`` has, apart from ``BackupFields``.
enum ClusterFields {
    private static let now = RecordFields.now

    private static let local = FieldScene<EtcdCluster>(["version": "3.5.30", "size": 1]) { cluster in
        var member = MemberStatus(0, of: cluster, on: "a", at: "10.0.0.1", ports: [1, 2])
        (member.phase, member.id) = (.running, "1")
        (cluster.status.members, cluster.status.clusterID, cluster.status.incarnation) = ([member], "7", "7")
        cluster.status.maintenance = ClusterMaintenanceStatus()
        cluster.status.maintenance?.revisions = [RevisionSample(5, at: now - .seconds(1800))]
        cluster.status.autopilot = ClusterAutopilotStatus()
        cluster.status.autopilot?.editTime = now
        cluster.status.conditions.set(
            Condition(.learnersReady, .false, reason: "", message: ""), at: now - .seconds(300), generation: nil)
    }

    static let cases: [FieldCase] = [connections, members, placement, upkeep, restore].flatMap { $0.flatMap(\.self) }

    /// What the controller and its lasting jobs connect with.
    private static var connections: [[FieldCase]] {
        let imported = FieldScene<EtcdCluster>([
            "provider": "Imported", "endpoints": ["https://a.example:2379"], "tls": ["serverName": "a.example"],
            "endpointMap": [["advertised": "https://b.example:2379", "reachable": "https://c.example:2379"]],
        ])
        let url: Value = "https://d.example:2379"
        return [
            imported.with(["tls": ["secretRef": ["name": "user"]]]).decided(
                ["endpoints": [url], "endpointMap": url, "tls": nil], except: ["tls.automatic"]
            ) { record, parts in JobInputs.Way(to: record, try await parts.services.access.target(for: record)) },
            imported.decided(["holdLimit": "7s"]) { record, _ in
                HoldRule(of: record).allows(.watch(revisionsBehind: 100_000))
            },
            imported.decided(["metricsURLs": [url]]) { try await $1.services.access.target(for: $0) },
        ]
    }

    /// The settings towards which the members are restarted or replaced.
    private static var members: [[FieldCase]] {
        [
            local.decided([
                "version": "3.5.33", "tuning.compactionPause": "50ms", "resources": nil, "storage.walPath": "/wal",
            ]) { record, _ in MemberSettings(of: record.spec) },
            local.with(["backup": ["interval": "1h"]]).decided(["storage.medium": "Memory"]) { record, _ in
                MemberSettings(of: record.spec)
            },
            local.with(["storage": ["medium": "Memory"], "backup": ["interval": "1h"]])
                .decided(["storage.acceptDataLoss": true, "repair": "Manual"]) { record, _ in afterLossOfMemory(record)
                },
            local.decided(["downgradeFrom": "3.5.30"]) { record, _ in
                var (stored, lower) = (record, record)
                (stored.spec.downgradeFrom, lower.spec.version) = (nil, "3.5.16")
                return Downgrade(lower, replacing: stored)?.objection
            },
            local.decided(["rehearseUpgrades": true]) { record, _ in
                var change = ClusterRolloutStatus()
                (change.from, change.next) = ("3.5.30", "3.6.14")
                return record.spec.rehearses(change)
            },
            local.with(["acceptedFindings": [["code": "NoBackup", "reason": "a test", "until": "2200-01-01"]]]).decided(
                [
                    "acceptedFindings.code": "KeyHot", "acceptedFindings.reason": "another",
                    "acceptedFindings.until": "2001-01-01",
                ]) { record, _ in AcceptanceRule(of: record, at: now).extents(of: []) },
            local.decided(["inspections": nil], except: ["inspections.checkup.checks.limits"], by: ownedInspections),
            local.decided(["inspections.checkup.checks.limits": ["warningHours": 7]], by: ownedInspections),
        ]
    }

    @Sendable private static func ownedInspections(_ cluster: EtcdCluster, _: ControllerParts) -> [OwnedInspectionStage
        .Effect]
    {
        var pass = ClusterPass(over: cluster, at: now)
        return OwnedInspectionStage.step(cluster, [:], in: &pass).effects
    }

    /// The next step of a cluster whose only member has lost its data, after the search for other data.
    private static func afterLossOfMemory(_ record: EtcdCluster) -> MemoryReturn.Move? {
        var (cluster, survey) = (record, ClusterOperation())
        (survey.automatic, survey.type, survey.state, survey.completionTime) = (true, .survey, .succeeded, now)
        (cluster.status.operation, cluster.status.recovery) = (survey, ClusterRecoveryStatus())
        cluster.status.recovery?.phase = .waiting
        let lost = ProcessView(phase: .failed, newRestarts: 0, message: "", trouble: .dataLost)
        let placement = Placement(for: cluster, on: [HostView(name: "a")])
        return MemoryReturn(of: cluster, ["orders-0": lost], placement, at: now)?.move
    }

    private static var placement: [[FieldCase]] {
        let learners = local.with(["version": "3.6.5", "args": ["max-learners": "3"], "learners": ["count": 1]])
        return [
            local.with(["placement": ["replaceAfter": "1h"]]).decided(["placement.replaceAfter": "2h"]) { record, _ in
                ClusterSituation(spec: record.spec, status: record.status, now: now).replacementLimit
            },
            learners.decided(["placement.pool": nil, "learners.pool": nil]) { record, _ in
                PoolUser(record, of: "other").demand
            },
            learners.decided(["learners.hostSelector": nil]) { record, _ in
                Placement(for: record, on: []).learnerSelector
            },
            learners.decided(["learners.count": 2, "learners.maxLag": "1h"]) { record, _ in
                HealthInspector(thresholds: InspectionThresholds(), cluster: record).inspect(RecordFields.health)
                    .findings
            },
            learners.decided(["learners.backups": true]) { record, _ in
                BackupSource.learner(of: record, in: RecordFields.health, by: MemberVerdict())?.member
            },
        ]
    }

    private static var upkeep: [[FieldCase]] {
        @Sendable func next(_ cluster: EtcdCluster, _: ControllerParts) -> ClusterPlan.Decision? {
            let situation = ClusterSituation(
                spec: cluster.spec, status: cluster.status, health: RecordFields.health, now: now)
            return MaintenancePlan(situation: situation).next
        }
        // It is 8:00, and the member uses 1Gi of its 1.5Gi.
        let closed: Value = [["schedule": "0 6 * * *", "duration": "1h"]]
        let bounds: Value = ["mode": "Apply", "maxQuota": "4Gi", "maxMemory": "4Gi", "maxCPU": 4]
        return [
            local.with(["maintenance": ["defragmentation": ["freePercent": 10]]])
                .decided(
                    ["maintenance.defragmentation.freePercent": 90, "maintenance.defragmentation.freeSize": "1Gi"],
                    by: next),
            local.with(["maintenance": ["compaction": ["keep": "1h"]]]).decided(
                ["maintenance.compaction.keep": "7m"], by: next),
            local.with(["maintenance": ["windows": closed, "compaction": ["keep": "7m"]]]).decided(
                [
                    "maintenance.windows.schedule": "30 7 * * *", "maintenance.windows.duration": "3h",
                    "maintenance.compaction.emergencyPercent": 60,
                ], by: next),
            local.with(["resources": ["cpu": 1, "memory": "1Gi"], "autopilot": bounds])
                .decided(["autopilot": nil], except: ["autopilot.mode", "autopilot.coolDown"]) { record, _ in
                    let room = AutopilotRoom(cluster: record, hosts: [])
                    return [.quota, .memory, .cpu].flatMap {
                        [room.bounds(of: $0)?.least, room.ceiling(of: $0)?.amount]
                    }
                },
            local.with(["autopilot": ["mode": "Advise"]]).decided(["autopilot.coolDown": "1h"]) { record, _ in
                record.coolDownEnd
            },
        ]
    }

    private static var restore: [[FieldCase]] {
        let copy = local.with(["restore": ["backupRef": ["name": "first"]]])
        let open = ["restore.inherit", "restore.without"]
        return [
            local.refused(["provider": nil], by: RecordRules.problems(ofCluster:replacing:)),
            local.with(["backup": ["interval": "1h"]]).decided(["bootstrap": "Empty"]) { record, _ in
                var pass = ClusterPass(over: record, at: now)
                return BootstrapStage.step(record, BootstrapFacts(), in: &pass).effects
            },
            copy.refused(["restore": nil], except: open, by: RecordRules.problems(ofCluster:replacing:)),
            copy.decided(["restore.inherit": true]) { record, _ in
                SuccessionStep.takesAuthority(record.spec, without: [], isLate: true)
            },
            copy.decided(["restore.without": ["tls"]]) { record, _ in
                var source = SourceProtection()
                source.tls = true
                return source.shortfalls(of: record)
            },
        ]
    }
}
