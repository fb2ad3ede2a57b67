import Crypto
import Inspectors
import Model
import Store

@testable import Admission
@testable import Controller
@testable import Plans

/// The cases of inspections, migrations and releases, and what all cases share.
enum RecordFields {
    /// 8:00 in UTC.
    static let now = Timestamp(secondsSinceEpoch: 1_800_000_000)

    /// A leader with a large, partly free database, a follower and a learner; the follower is slow, and lags.
    static let health: HealthObservation = {
        func member(_ number: UInt64, applied: UInt64 = 1000, took: Duration = .milliseconds(1)) -> MemberHealth {
            let id = MemberID(number + 1)
            var member = MemberHealth(
                name: "orders-\(number)", id: id, endpoint: "http://a:\(number + 1)", isLearner: number == 2)
            let sample = StatusSample(
                clusterID: 7, memberID: id, version: "3.5.30", leader: 1, raftTerm: 1, raftIndex: 1000,
                raftAppliedIndex: applied, revision: 100, dbSize: 3 << 29, dbSizeInUse: 1 << 30, isLearner: number == 2)
            (member.connection, member.status) = (.answered(took), .answered(Timed(sample, took)))
            (member.serializableRead, member.linearizableRead) = (.answered(took), .answered(took))
            return member
        }
        var health = HealthObservation(
            takenAt: now, members: [member(0), member(1, applied: 900, took: .milliseconds(500))], quota: .gibibytes(2))
        health.learners = [member(2)]
        return health
    }()

    /// The same members, as a comparison sees them.
    private static var comparison: ConsistencyObservation {
        let members = health.members.map { seen in
            var member = ConsistencyMember(name: seen.name, id: seen.id, endpoint: seen.endpoint, isLearner: false)
            member.samples = [seen.status.answer?.answer].compactMap { $0.map(Evidence.answered) }
            return member
        }
        return ConsistencyObservation(takenAt: now, members: members)
    }

    /// Stores two Secrets with root, keys of a bucket and certificates, one with another user, and two with a key for
    /// backups.
    static func storeSecrets(in store: RecordStore) async throws {
        var all: [String: [String: String]] = ["shop": ["password": "of shop"]]
        for name in ["user", "other"] {
            let authority = try CertificateAuthority(commonName: name, lifetime: .seconds(86_400 * 3650))
            let own = try authority.issueClientCertificate(
                commonName: name, organizations: [], lifetime: .seconds(86_400 * 365))
            all[name] = [
                "username": "root", "password": "of \(name)", "accessKeyID": name, "secretAccessKey": name,
                "key": name, "url": "http://127.0.0.1:1", "ca.crt": authority.certificatePEM,
                "ca.key": authority.privateKeyPEM, "tls.crt": own.certificatePEM,
                "tls.key": own.privateKeyPEM,
            ]
        }
        for name in ["keys", "next"] {
            all[name] = ["current": "\(name)-1", "\(name)-1": String(repeating: name, count: 8)]
        }
        for (name, texts) in all {
            var secret = Secret()
            (secret.metadata, secret.data) = (ObjectMeta(name: name), texts.mapValues { Base64.encode(Array($0.utf8)) })
            try await store.create(secret)
        }
    }

    static let cases: [FieldCase] = (inspection + migration + [release]).flatMap(\.self)

    private static var inspection: [[FieldCase]] {
        let health = FieldScene<EtcdInspection>(["clusterRef": ["name": "orders"], "type": "Health"]) { inspection in
            for (second, verdict) in [Verdict.healthy, .unknown, .healthy, .unknown].enumerated() {
                inspection.status.history.record(verdict, "", at: now - .seconds(9 - second), limit: 10)
            }
            inspection.status.writes = WriteReport()
            inspection.status.writes?.time = now - .seconds(7200)
        }
        @Sendable func step(_ inspection: EtcdInspection, _ seen: InspectionFacts?) -> Step<
            EtcdInspection, InspectionEffect
        > {
            var facts = InspectionStep.Facts(jobs: [:])
            facts.run = seen.map { InspectionRun($0, of: nil, began: now, news: MemberNews(doubt: nil)) }
            return InspectionStep.step(inspection, facts, now: now)
        }
        let judged: FieldScene<EtcdInspection>.Values = [
            "interval": "7m", "historyLimit": 2, "thresholds.slowProbe": "100ms", "thresholds.quotaPercent": 60,
        ]
        return [
            health.refused(["clusterRef": nil, "type": nil], by: RecordRules.problems(ofInspection:replacing:)),
            health.decided(judged) { record, _ in step(record, .health(Self.health)).record.status },
            health.with(["type": "Consistency"]).decided(["thresholds.lag": 10]) { record, _ in
                ConsistencyInspector(thresholds: record.spec.thresholds).inspect(comparison).findings
            },
            health.decided(["timeout": "7s"]) { record, _ in step(record, .running).next },
            health.decided(["suspend": true]) { record, _ in step(record, nil).next },
            health.with(["type": "Checkup", "checks": ["requests": ["enabled": true]]])
                .decided(["checks.enabled": false, "checks.limits": ["watchMinutes": 600]]) { record, _ in
                    ReadingPlan.isReadingDue(.writes, for: record, lastFailure: nil, at: now)
                },
        ]
    }

    private static var migration: [[FieldCase]] {
        let ready = FieldScene<EtcdMigration>(["sourceRef": ["name": "orders"], "destinationRef": ["name": "next"]]) {
            var (proof, difference) = (MigrationProof(), MigrationDifference())
            difference.code = "Users"
            (proof.verdict, proof.time) = (.different, now - .seconds(20))
            (proof.differences, proof.differenceCount) = ([difference], 1)
            ($0.status.phase, $0.status.seeding, $0.status.recordedAfter, $0.status.proof) = (.ready, 1, 100, proof)
        }
        let proven = ready.with(["verification": ["accept": ["Users"]]])
        @Sendable func next(_ migration: EtcdMigration, _: ControllerParts) -> MigrationPlan.Decision {
            var (facts, restore, progress) = (MigrationFacts(), ClusterRestoreStatus(), MigrationProgress())
            (restore.phase, restore.seeding) = (.following, 1)
            (progress.isFollowing, progress.applied, progress.sourceRevision) = (true, 100, 105)
            (facts.destinationUID, facts.restore, facts.following, facts.progress) = (
                "uid", restore, .underway, progress
            )
            facts.survey.renewedLeases = 0
            facts.survey.v2Nodes = []
            return MigrationPlan.next(migration, facts, at: now)
        }
        @Sendable func completed(_ migration: EtcdMigration) -> EtcdMigration {
            var migration = migration
            (migration.status.phase, migration.status.completionTime) = (.completed, now)
            return migration
        }
        @Sendable func frozen(_ migration: EtcdMigration) -> EtcdMigration {
            var migration = migration
            (migration.status.phase, migration.status.freezeTime) = (.cutOver, now - .seconds(600))
            return migration
        }
        @Sendable func rules(_ new: EtcdMigration, _ old: EtcdMigration?) -> [FieldProblem] {
            RecordRules.problems(ofMigration: new, replacing: old)
        }
        let fixed: FieldScene<EtcdMigration>.Values = [
            "sourceRef": nil, "destinationRef": nil, "destination": nil, "method": nil, "selection": nil,
            "hiddenPaths": nil, "conflictPolicy": nil, "padRevisions": nil, "reverses": nil,
        ]
        return [
            ready.refused(fixed, by: rules),
            ready.decided(["verification.accept": ["Users"]], by: next),
            proven.decided(
                [
                    "cutover.mode": "Automatic", "cutover.approved": true, "cutover.maxLag": 1, "goal": "Cancelled",
                    "verification.interval": "10s",
                ], by: next),
            proven.with(["cutover": ["approved": true]]).decided(["paused": true], by: next),
            proven.with(["cutover": ["approved": true], "rollbackWindow": "0s"])
                .decided(["acceptedRisks": ["NoWayBack"]], by: next),
            ready.decided(["failoverRevisionBump": 7]) { record, _ in FailoverRaise.rule(for: record).amount },
            ready.with(["method": "Copy", "selection": [["prefix": "/k8s/events/"]], "cutover": ["source": "Released"]])
                .decided(["verification.kubernetesPrefix": "/k8s"]) { record, _ in
                    MigrationRisks(record.spec, seen: SourceSurvey()).all
                },
            ready.with(["goal": "FailedOver"]).decided(["failoverLosesWrites": true]) { record, _ in
                var (migration, facts) = (record, MigrationFacts())
                (migration.metadata.finalizers, facts.destinationUID) = ([EtcdMigration.finalizer], "uid")
                return MigrationStep.step(migration, facts, now: now).record.status.conditions[.sourceServes]?.reason
            },
            ready.decided(["rollbackWindow": "7h"]) { record, _ in completed(record).wayBackEnds },
            ready.decided(["cutover.maxPause": "1h"]) { next(frozen($0), $1) },
            ready.refused(["cutover.freeze": "None"]) { rules($0, $1.map(frozen)) },
            ready.refused(["wayBack": true]) { rules($0, $1.map(completed)) },
            ready.decided(["cutover.source": nil]) { record, _ in
                var migration = completed(record)
                (migration.status.freezeTime, migration.status.frozenRevision) = (now, 100)
                return MigrationPlan.next(migration, MigrationFacts(), at: now)
            },
        ]
    }

    private static var release: [FieldCase] {
        let digest = String(repeating: "0", count: 64)
        return FieldScene<EtcdRelease>([
            "version": "3.5.30", "architecture": "amd64", "sha256": .string(digest), "size": 1,
        ])
        .refused(
            ["version": "3.5.33", "architecture": "arm64", "sha256": .string("1" + digest.dropFirst()), "size": 2],
            by: ReleaseRules.problems(_:replacing:))
    }
}
