import Model
import Testing

struct ResolvedRecordTests {
    private static let off: Value = ["enabled": false]
    private static let bucket: Value = [
        "type": "S3",
        "s3": ["endpoint": "https://s3.example", "bucket": "far", "lock": ["duration": "24h", "mode": "Compliance"]],
    ]
    private static let root: Value = ["enabled": true, "secretRef": ["name": "root"], "users": [["name": "shop"]]]
    private static let restore: Value = ["backupRef": ["name": "b"]]

    private static func document(_ spec: Value) -> Value {
        let version: Value = spec["provider"] == "Imported" ? ["endpoints": ["http://a:1"]] : ["version": "3.5.30"]
        return ["metadata": ["name": "orders"], "spec": version.merging(patch: spec)]
    }

    /// The record after these manifests, and the fields that the last one omits.
    private static func applied(_ specs: Value...) throws -> (cluster: EtcdCluster, kept: [String]) {
        var stored: Value?
        var kept: [String] = []
        for spec in specs {
            let resolved = EtcdCluster.resolved(document(spec), replacing: stored)
            #expect(resolved.problems.isEmpty)
            stored = try EtcdCluster(document: resolved.document).document
            kept = resolved.kept.map(\.path.description)
        }
        return (try EtcdCluster(document: try #require(stored)), kept)
    }

    @Test("The shortest manifest gets TLS, backups, the change log, trial restores and a week of retention")
    func shortest() throws {
        let spec = try Self.applied([:]).cluster.spec
        let backup = try #require(spec.backup)
        #expect(spec.tls?.automatic == true && spec.auth == nil)
        #expect(backup.interval == .seconds(3600) && backup.drill?.interval == .seconds(86_400))
        #expect(backup.log?.interval == .seconds(5) && backup.log?.retention == .seconds(7 * 86_400))
        #expect(backup.retention.keepLast == 24 && backup.retention.daily == 7)
        #expect(try Self.applied([:], [:]).cluster.spec == spec)
        #expect(try Self.applied([:], [:]).kept == ["spec.tls", "spec.backup"])
    }

    @Test("An Imported cluster gets nothing unasked, and the safe values with its backups")
    func imported() throws {
        let plain = try Self.applied(["provider": "Imported"]).cluster.spec
        #expect(plain.$tls.isAbsent && plain.$backup.isAbsent)
        let saved = try Self.applied(["provider": "Imported"], ["provider": "Imported", "backup": [:]]).cluster.spec
        #expect(saved.backup == BackupPolicy.safe)
    }

    @Test("A record of an earlier release gets no protection that its manifest does not name")
    func earlier() throws {
        for spec in [[:], ["backup": ["interval": "1h"]]] as [Value] {
            let stored = try EtcdCluster(document: Self.document(spec)).document
            let resolved = EtcdCluster.resolved(Self.document(spec), replacing: stored)
            #expect(try EtcdCluster(document: resolved.document).document == stored)
        }
    }

    @Test("What a manifest omits stays, and is named with the value that lowers it")
    func omitted() throws {
        let whole: Value = [
            "backup": [
                "storage": Self.bucket, "encryption": ["secretRef": ["name": "keys"]], "retention": ["weekly": 4],
                "copies": [["name": "a", "storage": ["path": "/a"]], ["name": "b", "storage": ["path": "/b"]]],
            ], "deletionProtection": true,
        ]
        let less: Value = [
            "backup": [
                "storage": ["type": "S3", "s3": ["endpoint": "https://s3.example", "bucket": "far"]],
                "retention": ["keepLast": 24], "copies": [["name": "a", "storage": ["path": "/a"]]],
            ]
        ]
        let (cluster, kept) = try Self.applied(whole, less)
        #expect(try cluster.spec == Self.applied(whole).cluster.spec)
        let fields = [
            "storage.s3.lock", "encryption", "retention.daily", "retention.weekly", "copies[1]", "log", "drill",
        ]
        #expect(kept == ["spec.tls"] + fields.map { "spec.backup.\($0)" } + ["spec.deletionProtection"])
        let notices = EtcdCluster.resolved(Self.document(less), replacing: cluster.document).kept.map { $0.notice() }
        #expect(notices[0].hasSuffix("spec.tls, although it is omitted; to lower it, set spec.tls.enabled: false"))
        #expect(notices[5].hasSuffix("set {name: b, enabled: false} in spec.backup.copies"))
    }

    @Test("An explicit value lowers protection, and stays when it is omitted")
    func declined() throws {
        let off: Value = ["tls": Self.off, "auth": Self.off, "backup": ["enabled": false, "interval": "2h"]]
        let (cluster, kept) = try Self.applied(["auth": Self.root], off, [:])
        #expect(cluster.spec.tls == nil && cluster.spec.auth == nil && cluster.spec.backup == nil && kept.isEmpty)
        #expect(cluster.document[path: "spec", "backup"] == off["backup"])
        let again = try Self.applied(off, ["tls": ["enabled": true], "backup": ["enabled": true]]).cluster
        #expect(try again.spec.tls?.automatic == true && again.spec.backup == Self.applied([:]).cluster.spec.backup)
        #expect(again.document[path: "spec", "tls", "enabled"] == true)
    }

    @Test("Settings that a patch adds to a declined part are refused")
    func addedInVain() throws {
        let stored = try Self.applied(["tls": Self.off]).cluster.document
        let patched = stored.merging(patch: ["spec": ["tls": ["automatic": true]]])
        #expect(EtcdCluster.resolved(patched, replacing: stored).problems.map(\.path) == ["spec.tls.automatic"])
    }

    @Test(
        "A declined part is validated too",
        arguments: [["enabled": false, "intervall": "1h"], ["enabled": "no"]] as [Value])
    func invalid(backup: Value) {
        #expect(throws: InvalidRecord.self) { try Self.applied(["backup": backup]) }
    }

    @Test(
        "Authentication stays, but users who leave the manifest go",
        arguments: [nil, ["secretRef": ["name": "root"]]] as [Value])
    func users(auth: Value) throws {
        let kept = try #require(try Self.applied(["auth": Self.root], ["auth": auth]).cluster.spec.auth)
        #expect(kept.enabled && kept.secretRef.name == "root" && kept.users.isEmpty)
    }

    @Test("A patch with a schedule or an own certificate replaces the safe value")
    func alternatives() throws {
        let stored = try Self.applied([:]).cluster.document
        let patch: Value = ["backup": ["schedule": "0 3 * * *"], "tls": ["secretRef": ["name": "own"]]]
        let resolved = EtcdCluster.resolved(stored.merging(patch: ["spec": patch]), replacing: stored)
        let spec = try EtcdCluster(document: resolved.document).spec
        #expect(spec.backup?.interval == nil && spec.tls?.automatic == false)
        #expect(try Self.applied(patch, ["backup": [:], "tls": [:]]).cluster.spec == Self.applied(patch).cluster.spec)
    }

    @Test("A change log that the manifest omits reaches as far back as the daily backups")
    func logFollows() throws {
        let spec = try Self.applied([:], ["backup": ["retention": ["daily": 30]]]).cluster.spec
        #expect(spec.backup?.log?.retention == .seconds(30 * 86_400))
        let named = try Self.applied(["backup": ["log": ["interval": "1s"]]]).cluster.spec
        #expect(named.backup?.log?.retention == .seconds(7 * 86_400))
        let later = try Self.applied(["backup": ["log": Self.off]], ["backup": ["log": [:]]]).cluster.spec
        #expect(later.backup?.log?.retention == .seconds(7 * 86_400))
        let own = try Self.applied(["backup": ["log": ["retention": "900h"]]], ["backup": ["log": ["interval": "1s"]]])
        #expect(own.cluster.spec.backup?.log?.retention == .seconds(900 * 3600))
    }

    @Test("A copy inherits first, then gets what a new cluster gets, and keeps both")
    func copy() throws {
        var (copy, _) = try Self.applied(["restore": Self.restore])
        #expect(copy.spec.restore?.inherit == true && copy.spec.$tls.isAbsent && copy.spec.$backup.isAbsent)
        let source = try Self.applied([
            "tls": Self.off, "auth": Self.root, "storage": ["quota": "4Gi"], "repair": "Manual",
        ])
        copy.succeed(source.cluster)
        copy.protectLikeNew(without: [])
        #expect(copy.spec.tls?.automatic == true && copy.spec.auth?.users.count == 1)
        for manifest in [["restore": Self.restore], [:]] as [Value] {
            let resolved = EtcdCluster.resolved(Self.document(manifest), replacing: copy.document)
            #expect(try EtcdCluster(document: resolved.document).spec == copy.spec)
        }
        let open = try Self.applied(["restore": Self.restore.merging(patch: ["without": ["tls"]])]).cluster.spec
        #expect(open.$tls.isDeclined)
        let own = try Self.applied(["restore": Self.restore.merging(patch: ["inherit": false])]).cluster.spec
        #expect(own.tls != nil && own.backup != nil)
    }

    @Test("A former spec undoes the protections that were added since")
    func undoing() throws {
        let former = try EtcdCluster(document: Self.document([:])).spec
        let undone = try former.replacing(Self.applied(["auth": Self.root]).cluster.spec)
        #expect(undone.$tls.isDeclined && undone.$auth.isDeclined && undone.$backup.isDeclined)
    }

    /// The fields whose omission lowers no protection, with all fields below them.
    private static let plain: Set<String> = [
        "provider", "version", "size", "endpoints", "endpointMap", "metricsURLs", "storage", "resources", "tuning",
        "placement", "learners", "args", "inspections", "holdLimit", "repair", "rehearseUpgrades", "maintenance",
        "autopilot", "hibernated", "paused", "deletionPolicy", "downgradeFrom", "acceptedFindings",
        "tls.serverName", "tls.insecureSkipVerify",
        "backup.jitter", "backup.compression", "backup.suspend", "backup.drill.suspend",
        // These say where the data is; a write that omits one names another place, or is invalid.
        "backup.copies.name", "storage.type", "storage.path", "storage.rclone", "s3.endpoint", "s3.bucket", "s3.prefix",
        "s3.region", "s3.pathStyle", "s3.proxy", "s3.allowInsecure", "s3.credentialsSecretRef", "s3.caSecretRef",
        "secretRef.name",
    ]

    @Test("Each field of the spec either protects, grants access, or is known to do neither")
    func classified() {
        func unclassified(_ schema: Schema, at path: String) -> [String] {
            var fields = schema.properties
            if case .array(let element) = schema.shape { fields = element.properties }
            return fields.flatMap { field -> [String] in
                let own = path.isEmpty ? field.name : "\(path).\(field.name)"
                let inner = unclassified(field.schema, at: own)
                // The source of a restore cannot change, and `enabled` is part of each field that can be declined.
                if own == "restore" || field.name == "enabled" || field.schema.grantsAccess { return [] }
                if field.schema.protection != nil || ["s3", "storage"].contains(field.name) && !path.isEmpty {
                    return inner
                }
                return Self.plain.contains { own == $0 || $0.contains(".") && own.hasSuffix(".\($0)") } ? [] : [own]
            }
        }
        #expect(unclassified(EtcdClusterSpec.schema, at: "") == [])
    }
}
