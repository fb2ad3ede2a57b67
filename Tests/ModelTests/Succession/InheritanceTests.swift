import Model
import Testing

struct InheritanceTests {
    /// A value for every inherited field.
    private static let full = """
        {"version": "3.5.30", "tls": {"secretRef": {"name": "certs"}},
         "auth": {"enabled": true, "secretRef": {"name": "root"},
                  "users": [{"name": "app", "secretRef": {"name": "app"}}, {"name": "kube"}]},
         "storage": {"quota": "8Gi"}, "placement": {"hostSelector": {"zone": "a"}},
         "args": {"max-request-bytes": "8000000", "max-txn-ops": "500"}, "learners": {"backups": true},
         "resources": {"memory": "1Gi"}, "tuning": {"batchLimit": 500}, "autopilot": {"mode": "Advise"},
         "backup": {"interval": "1h", "encryption": {"secretRef": {"name": "keys"}}},
         "rehearseUpgrades": true,
         "inspections": {"health": {"interval": "3s"}}, "repair": "Manual", "maintenance": {"compaction": {"keep": "2h"}},
         "holdLimit": "2s", "paused": true, "hibernated": true, "deletionPolicy": "Delete", "deletionProtection": true}
        """

    private static func cluster(_ spec: String, in namespace: String = "default") throws -> EtcdCluster {
        var (cluster, decoding) = (EtcdCluster(), Decoding())
        cluster.metadata = ObjectMeta(name: "orders", namespace: namespace)
        cluster.spec = try #require(EtcdClusterSpec.decode(try Value(json: spec), &decoding), "\(spec)")
        return cluster
    }

    @Test("Every field of the spec has exactly one row in the table")
    func everyField() {
        #expect(
            Inheritance.table.map(\.field).sorted() == EtcdClusterSpec.fields.map(\.name).sorted(),
            "decide in Inheritance.table whether a copy inherits the new field")
    }

    @Test(
        "A copy gets the inherited fields and no others, from the record and from a manifest", arguments: [true, false])
    func inherits(hasRecord: Bool) throws {
        let source = try Self.cluster(Self.full)
        let stored = try Value(json: try #require(SourceSettings(of: source).document).json)
        var copy = EtcdCluster()
        copy.succeed(hasRecord ? SourceSettings(of: source) : SourceSettings(document: stored), without: [])
        let (old, new, blank) = (source.spec.encoded, copy.spec.encoded, EtcdClusterSpec().encoded)
        for field in Inheritance.table.map(\.field) {
            let isInherited = Inheritance.fields.contains(field)
            #expect(new[field] == (isInherited ? old : blank)[field], "\(field)")
            #expect(!isInherited || old[field] != blank[field], "give \(field) a value in this test")
        }
        #expect(SourceProtection(SourceSettings(of: source), named: "orders").shortfalls(of: copy).isEmpty)
    }

    @Test("Own values and labels stay, and only named fields are dropped")
    func ownValues() throws {
        var source = try Self.cluster(Self.full)
        source.metadata.labels = ["team": "shop", "tier": "1", "lodestone.dev/drill": "true"]
        var copy = try Self.cluster(#"{"storage": {"quota": "9Gi"}, "backup": {"interval": "1m"}}"#)
        copy.metadata.labels = ["tier": "2"]
        copy.succeed(source, without: ["tls", "args.max-txn-ops"])
        #expect(copy.metadata.labels == ["team": "shop", "tier": "2"])
        #expect(copy.spec.storage.quota == .gibibytes(9) && copy.spec.backup?.interval == .seconds(60))
        #expect(copy.spec.tls == nil && copy.spec.args == ["max-request-bytes": "8000000"])
        #expect(copy.spec.auth == source.spec.auth)
    }

    @Test("Without its Secrets, TLS stays, no password is replaced and no backup loses its encryption")
    func missingSecrets() throws {
        let settings = SourceSettings(of: try Self.cluster(Self.full))
        let partial = settings.limited(to: ["root"]).spec
        #expect(partial.tls?.automatic == true && partial.tls?.secretRef == nil && partial.backup == nil)
        #expect(partial.auth?.users.map(\.name) == ["kube"])
        #expect(settings.limited(to: Set(settings.secrets)) == settings)
        var copy = try Self.cluster("{}", in: "other")
        copy.succeed(try Self.cluster(Self.full))
        #expect(copy.spec.tls?.automatic == true && copy.spec.auth == nil && copy.spec.backup == nil)
    }

    @Test("The copy of an Imported cluster has TLS if its endpoints have", arguments: ["https", "http"])
    func imported(scheme: String) throws {
        let settings = SourceSettings(
            of: try Self.cluster(
                """
                {"provider": "Imported", "endpoints": ["\(scheme)://h:1"],
                 "tls": {"secretRef": {"name": "certs"}, "serverName": "etcd"}}
                """))
        var copy = try Self.cluster(#"{"version": "3.5.30"}"#)
        copy.succeed(settings, without: [])
        #expect(copy.validate().isEmpty)
        #expect((copy.spec.tls?.automatic ?? false) == (scheme == "https"))
        #expect(settings.importedSecret == (scheme == "https" ? "certs" : nil))
    }

    @Test("A field that a later release wrote does not cost the others, nor TLS")
    func laterRelease() throws {
        let text = #"{"new": 1, "spec": {"new": 1, "tls": {"new": 1}, "storage": {"quota": "4Gi"}}}"#
        let spec = SourceSettings(document: try Value(json: text)).spec
        #expect(spec.tls?.automatic == true && spec.storage.quota == .gibibytes(4))
        #expect(SourceSettings(of: EtcdCluster()).document == nil)
    }

    @Test("Data gets a quota that holds it", arguments: [(1_000, nil), (1_700, 4), (4_710, 10)] as [(Int64, Int64?)])
    func room(mebibytes: Int64, gibibytes: Int64?) {
        var settings = SourceSettings()
        settings.makeRoom(for: mebibytes << 20)
        #expect(settings.spec.storage.quota?.bytes == gibibytes.map { $0 << 30 })
    }

    @Test("A manifest that asks for less is compared field by field, until it accepts the difference")
    func shortfalls() throws {
        let source = SourceProtection(SourceSettings(of: try Self.cluster(Self.full)), named: "orders")
        var copy = try Self.cluster(
            #"{"restore": {"backupRef": {"name": "b"}}, "backup": {"interval": "1h"}, "deletionProtection": false}"#)
        let fields = [
            "tls", "storage", "args.max-request-bytes", "args.max-txn-ops", "placement", "backup", "deletionProtection",
        ]
        #expect(source.shortfalls(of: copy).map(\.field) == fields)
        copy.spec.restore?.without = fields
        #expect(source.shortfalls(of: copy).isEmpty)
        // The backup is older than the users.
        copy.status.restore = ClusterRestoreStatus()
        copy.status.restore?.revision = 5
        #expect(source.shortfalls(of: copy).map(\.field) == ["auth"])
    }

    @Test("Only inherited fields can be dropped", arguments: [("tls", true), ("args.x", true), ("size", false)])
    func dropped(field: String, isValid: Bool) throws {
        let spec = #"{"version": "3.5.30", "restore": {"backupRef": {"name": "b"}, "without": ["\#(field)"]}}"#
        #expect(try Self.cluster(spec).validate().isEmpty == isValid)
    }

    @Test("Only V2ToV3 migrates into the source itself", arguments: MigrationMethod.allCases)
    func intoItself(method: MigrationMethod) {
        var migration = EtcdMigration()
        (migration.spec.sourceRef.name, migration.spec.destinationRef.name) = ("old", "old")
        migration.spec.method = method
        #expect(migration.validate().isEmpty == (method == .v2ToV3))
    }
}
