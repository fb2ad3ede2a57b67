import Model
import Store
import Transport

@testable import Admission
@testable import Archive
@testable import Controller
@testable import Inspectors
@testable import Plans

/// The cases of `spec.backup` that no ``RunningChange`` has, and those of an EtcdBackup.
enum BackupFields {
    private static let now = RecordFields.now
    private static let bucket: Value = [
        "type": "S3",
        "s3": [
            "endpoint": "https://s3.example", "bucket": "first", "credentialsSecretRef": ["name": "user"],
            "caSecretRef": ["name": "user"], "lock": ["duration": "24h"],
        ],
    ]
    private static let remote: Value = ["type": "Rclone", "rclone": ["remote": "far", "path": "first"]]

    private static let cluster = FieldScene<EtcdCluster>(["version": "3.5.30", "backup": ["interval": "1h"]]) {
        ($0.status.clusterID, $0.status.incarnation, $0.status.backup) = ("7", "7", ClusterBackupStatus())
    }

    /// A backup every six hours, and before that one every 20 days.
    private static let backups: [EtcdBackup] = ((0..<12).map { $0 * 6 } + (1..<60).map { $0 * 480 }).map { hours in
        var backup = EtcdBackup()
        backup.metadata.name = "b\(hours)"
        (backup.status.phase, backup.status.incarnation, backup.status.revision) = (
            .succeeded, "7", Int64(99_999 - hours)
        )
        (backup.status.completionTime, backup.status.storage) = (
            now - .seconds(hours * 3600), BackupStorageSpec().resolved(in: "/a")
        )
        return backup
    }

    static let cases: [FieldCase] =
        schedule + storages(at: "backup.storage") + storages(at: "backup.copies.storage") + record

    private static func step(_ cluster: EtcdCluster) -> ScheduleStep {
        ScheduleStep.step(cluster, ScheduleFacts(backups, of: cluster, defaultDirectory: "/a", at: now), now: now)
    }

    /// The order of the first round of a copy.
    private static func order(_ cluster: EtcdCluster) -> CopyOrder? {
        var pass = ClusterPass(over: cluster, at: now)
        let effects = BackupCopyStage.step(cluster, BackupCopyFacts(backups, defaultDirectory: "/a"), in: &pass).effects
        guard case .copy(let order) = effects.first else { return nil }
        return order
    }

    private static func kept(_ retention: BackupRetention?) -> Int? {
        retention.map { RetentionPlan(of: backups, policy: RetentionPolicy($0), at: now).kept.count }
    }

    private static func nextDrill(_ cluster: EtcdCluster) -> Timestamp? {
        var (status, last) = (ClusterDrillStatus(), DrillResult())
        (last.verdict, last.completionTime) = (.passed, now)
        status.history = [last]
        return DrillPlan(cluster.spec.backup?.drill, status).due(newest: backups.first, at: now)
    }

    private static var schedule: [FieldCase] {
        let copy: Value = ["name": "far", "storage": ["path": "/b"], "retention": ["keepLast": 1]]
        let all: [[FieldCase]] = [
            cluster.with(["backup": ["encryption": ["secretRef": ["name": "keys"]], "storage": ["path": "/b"]]])
                .decided(["backup.copiedKey": "key-1"]) { record, _ in
                    var backup = backups[0]
                    backup.status.encryption = record.spec.backup?.encryption
                    backup.status.keyID = "key-1"
                    return ProtectionFindings(cluster: record, backups: [backup]).findings
                },
            cluster.decided(["backup.jitter": "1h"]) { record, _ in step(record).nextTime },
            cluster.with(["backup": ["interval": nil, "schedule": "0 3 * * *"]])
                .decided(["backup.schedule": "0 4 * * *"]) { record, _ in step(record).nextTime },
            cluster.with(["backup": ["retention": ["keepLast": 1]]])
                .decided(["backup.retention": nil]) { record, _ in kept(step(record).retention?.retention) },
            cluster.with(["backup": ["copies": [copy]]])
                .decided(["backup.copies.retention": nil]) { record, _ in kept(order(record)?.retention) },
            cluster.with(["backup": ["drill": ["interval": "24h"]]])
                .decided(["backup.drill.interval": "48h", "backup.drill.suspend": true]) { record, _ in
                    nextDrill(record)
                },
            cluster.with(["backup": ["drill": ["schedule": "0 3 * * *"]]])
                .decided(["backup.drill.schedule": "0 4 * * *"]) { record, _ in nextDrill(record) },
        ]
        return all.flatMap(\.self)
    }

    /// The storage that the controller opens for the next backup or copy; `JobRenewalsTests` has the jobs that keep one.
    private static func storages(at path: String) -> [FieldCase] {
        let isCopy = path.contains("copies")
        func scene(_ storage: Value) -> FieldScene<EtcdCluster> {
            cluster.with(["backup": isCopy ? ["copies": [["name": "far", "storage": storage]]] : ["storage": storage]])
        }
        @Sendable func opened(_ record: EtcdCluster, _ parts: ControllerParts) async throws -> [String] {
            let spec = isCopy ? order(record)?.route.target : BackupStep.wantedStorage(of: EtcdBackup(), record)
            var grants = StorageGrants()
            (grants.rcloneConfiguration, grants.remotes) = ("/dev/null", ["far": ["*"], "other": ["*"]])
            let archives = BackupArchives(
                defaultDirectory: "/a", scratchDirectory: "/a", writer: "", engine: parts.services.engine,
                grants: grants)
            switch try await archives.place(
                spec ?? BackupStorageSpec(), with: parts.services.access.secrets(of: record))
            {
            case .directory(let path): return [path]
            case .rclone(let place): return [place.target([])]
            case .s3(let place):
                let request = S3Request("PUT", place.name(of: try ObjectKey(["a"]))).signed(
                    for: place, at: now, S3Options())
                let way = [place.endpoint.tls?.certificateAuthority ?? "", "\(place.endpoint.proxy)"]
                return way + [request.path, place.endpoint.host, "\(place.isAppendOnly)"]
                    + (request.headers + place.creationFields(at: now)).map { $0.1 }
            }
        }
        // Each of these needs other fields beside it, so its case shows the refusal of a change by itself.
        let open: Value = [
            "type": "S3", "s3": ["endpoint": "http://s3.example", "bucket": "first", "allowInsecure": true],
        ]
        let all: [[FieldCase]] = [
            scene(bucket).decided(
                ["\(path).s3.endpoint": "https://other.example", "\(path).s3.proxy": "http://proxy.example:3128"],
                by: opened),
            scene(bucket).decided(
                ["\(path).s3": nil], except: ["endpoint", "proxy", "allowInsecure"].map { "\(path).s3.\($0)" },
                by: opened),
            scene(remote).decided(["\(path).rclone": nil], by: opened),
            scene(open).refused(["\(path).s3.allowInsecure": false]) { new, _ in new.validate() },
            scene(remote).refused(["\(path).type": nil]) { new, _ in new.validate() },
        ]
        return all.flatMap(\.self)
    }

    private static var record: [FieldCase] {
        let backup = FieldScene<EtcdBackup>(["clusterRef": ["name": "orders"]]) {
            ($0.metadata.deletionTimestamp, $0.status.incarnation) = (now, "7")
        }
        return backup.refused(["": nil], except: ["deletionPolicy"], by: RecordRules.problems(ofBackup:replacing:))
            + backup.decided(["deletionPolicy": nil]) { record, _ in
                BackupStep.step(record, .deleted(removal: .absent, nil, defaultDirectory: "/a"), now: now).effects
            }
    }
}
