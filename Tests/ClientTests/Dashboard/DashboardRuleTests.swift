import Etcd
import KeyText
import Model
import Observers
import TestSupport
import Testing
import Transport

@testable import Client

/// The rules that exist in Swift and in the dashboard's JavaScript give the same results.
@Suite(.timeLimit(.minutes(5)), .enabled(if: DashboardModule.canRun, "Node.js is not installed"))
struct DashboardRuleTests {
    private let rules = DashboardModule(file: "rules.js")

    private func decoded<Part: FieldValue>(_ value: Value) throws -> Part {
        var decoding = Decoding()
        let part = Part.decode(value, &decoding)
        try #require(decoding.problems.isEmpty, "\(decoding.problems)")
        return try #require(part)
    }

    @Test("Commands are quoted alike")
    func commands() async throws {
        let values = ["plain/a=1", "", "a b", "a'$(b)'", "a\nb", "`b`", #"a\x0a"#, #"'\"#, "ä", "a\u{202E}"]
        let found = try await rules.map(
            values.map { .string($0) }, "(value) => page.shell`lodestone a/${'b'} ${value} ${[]} ${['-n', value]}`")
        #expect(found == values.map { .string(("lodestone a/b \($0) -n \($0)" as ShellCommand).line) })
    }

    @Test("The same members count as hidden")
    func hiddenMembers() async throws {
        let members: [MemberStatus] = [true, nil].map { (answers: Bool?) in
            var member = MemberStatus()
            (member.phase, member.otherMemberAnswers) = (.unreachable, answers)
            return member
        }
        let found = try await DashboardModule(file: "rules.js").map(members.map(\.encoded), "page.isHidden")
        #expect(found == [true, false] && members.map(\.isHidden) == [true, false])
    }

    @Test("Only a loss that was accepted for the present cluster begins a new incarnation")
    func incarnation() async throws {
        let table: [(history: Value?, incarnation: String)] = [
            (nil, "7"),
            (["clusterID": "a1"], "7"),
            (["clusterID": "a1", "lowerRevision": 3], "7"),
            (["clusterID": "a1", "acceptedTime": "1970-01-01T00:17:10Z"], "7-accepted-1030"),
            (["clusterID": "a1", "acceptedTime": "1970-01-01T00:17:10.900Z"], "7-accepted-1030"),
            (["clusterID": "b2", "acceptedTime": "1970-01-01T00:17:10Z"], "7"),
        ]
        let clusters = try table.map { row in
            var status: Value = ["incarnation": "7", "clusterID": "a1"]
            status["history"] = row.history
            var cluster = EtcdCluster()
            cluster.status = try decoded(status)
            return cluster
        }
        #expect(clusters.map(\.acceptedIncarnation) == table.map(\.incarnation))
        let shown = try await rules.map(clusters.map(\.document), "page.acceptedIncarnation")
        #expect(shown.map(\.string) == table.map(\.incarnation))
    }

    @Test("A limit of the autopilot counts until a user edits that limit or removes the autopilot")
    func limits() async throws {
        let declared: Value = ["memory": "1Gi", "cpu": "500m"]
        let settings: Value = ["memory": "2Gi", "cpu": "1500m"]
        let table: [(spec: Value, limits: Value)] = [
            (["resources": declared, "autopilot": ["mode": "Apply"]], settings),
            (["resources": declared, "autopilot": ["mode": "Off"]], settings),
            (["resources": ["memory": "1024Mi", "cpu": "500m"], "autopilot": [:]], settings),
            (["resources": ["memory": "3Gi", "cpu": "500m"], "autopilot": [:]], ["memory": "3Gi", "cpu": "1500m"]),
            (["resources": ["memory": "1Gi", "cpu": "250m"], "autopilot": [:]], ["memory": "2Gi", "cpu": "250m"]),
            (["resources": ["memory": "1Gi"], "autopilot": [:]], ["memory": "2Gi"]),
            (["resources": declared], declared),
            (["autopilot": [:]], [:]),
        ]
        let clusters = try table.map { row in
            var cluster = EtcdCluster()
            cluster.spec = try decoded(row.spec)
            cluster.status = try decoded(["autopilot": ["settings": settings, "declared": declared]])
            return cluster
        }
        let expected: [AutopilotSettings] = try table.map { try decoded($0.limits) }
        let applied = clusters.map(\.appliedSpec.resources)
        #expect(applied.map { $0?.memory } == expected.map(\.memory))
        #expect(applied.map { $0?.cpu } == expected.map(\.cpu))
        let shown: [AutopilotSettings] = try await rules.map(clusters.map(\.document), "page.appliedResources")
            .map { try decoded($0) }
        #expect(shown == expected)
    }

    @Test("Migrations, ways back and rollouts end in the same phases")
    func ends() async throws {
        let migrations = try await rules.map(MigrationPhase.allCases.map(\.encoded), "page.isMigrationOver")
        #expect(migrations == MigrationPhase.allCases.map(\.isOver.encoded))
        let rollouts = try await rules.map(FleetRolloutPhase.allCases.map(\.encoded), "page.isRolloutOver")
        #expect(rollouts == FleetRolloutPhase.allCases.map(\.isFinal.encoded))
        let ways: [MigrationWayBack] = try MigrationWayBackState.allCases.map { try decoded(["state": $0.encoded]) }
        let active = try await rules.map(ways.map { ["wayBack": $0.encoded] }, "page.hasWayBack")
        #expect(active == ways.map(\.isActive.encoded))
    }

    @Test("The same risks are open, and the same rollbacks are refused")
    func risks() async throws {
        let table: [(accepted: Value, loss: Value, open: Int, isRefused: Bool)] = [
            ([], ["writes": 3], 1, true), ([], ["cause": "no answer"], 1, true), ([], ["writes": 0], 1, false),
            (["LostWrites"], ["writes": 3], 1, false), (["NoWayBack"], ["writes": 3], 0, true),
        ]
        let migrations = try table.map { row in
            var migration = EtcdMigration()
            migration.spec.goal = .rolledBack
            migration.spec.acceptedRisks = try decoded(row.accepted)
            migration.status = try decoded(
                ["phase": "Completed", "risks": [["type": "NoWayBack"]], "rollbackLoss": row.loss])
            return migration
        }
        #expect(migrations.map(\.openRisks.count) == table.map(\.open))
        #expect(migrations.map(\.isRollbackRefused) == table.map(\.isRefused))
        let documents = migrations.map(\.document)
        #expect(try await rules.map(documents, "page.openRisks").map(\.array?.count) == table.map(\.open))
        #expect(try await rules.map(documents, "page.isRollbackRefused") == table.map(\.isRefused.encoded))
    }

    @Test("A gateway serves the cluster of its route, and its status is stale after three minutes")
    func gateways() async throws {
        let now = Timestamp(secondsSinceEpoch: 1000)
        let table: [(status: Value, cluster: String, isStale: Bool)] = [
            ([:], "old", false),
            (["observedTime": (now - .seconds(180)).encoded, "route": ["cluster": "new"]], "new", false),
            (["observedTime": (now - .seconds(181)).encoded], "old", true),
        ]
        let gateways = try table.map { row in
            var gateway = EtcdGateway()
            gateway.spec.clusterRef = LocalReference(name: "old")
            gateway.status = try decoded(row.status)
            return gateway
        }
        #expect(gateways.map(\.clusterName) == table.map(\.cluster))
        #expect(gateways.map { $0.isStale(at: now) } == table.map(\.isStale))
        let documents = gateways.map(\.document)
        #expect(try await rules.map(documents, "page.servedCluster").map(\.string) == table.map(\.cluster))
        let stale = try await rules.map(documents, "(gateway) => page.isGatewayStale(gateway, 1000e3)")
        #expect(stale == table.map(\.isStale.encoded))
    }

    @Test("Sizes and durations are read as the API writes them")
    func quantities() async throws {
        let sizes: [Int64] = [0, 1000, 3272 << 10, 5 << 20, 2_000_000_000, 8 << 30, 1 << 40]
        let read = try await DashboardModule(file: "parts.js").map(sizes.map { ByteCount($0).encoded }, "page.size")
        #expect(read.map(\.integer) == sizes)
        let milliseconds: [Int64] = [0, 250, 1500, 90_000, 3_600_000, 90_061_000]
        let durations = milliseconds.map { Duration.milliseconds($0).encoded }
        #expect(
            try await DashboardModule(file: "time.js").map(durations, "page.duration").map(\.integer) == milliseconds)
    }

    @Test("A key has the same text in a page, in a command and in a request")
    func keys() async throws {
        let texts = ["/app/limits", "größe", #"a\x41"#, #"a\b"#, "line\n", "\u{200B}hidden", "\u{FEFF}mark", "???>>>"]
        let keys = texts.map { EtcdKey(Array($0.utf8)) } + [EtcdKey([0x2F, 0xFF, 0x5C, 0x00])]
        let module = DashboardModule(file: "keytext.js")
        let bytes = keys.map { Value.array($0.bytes.map { .integer(Int64($0)) }) }
        let shown = try await module.map(bytes, "(bytes) => page.keyText(Uint8Array.from(bytes))")
        #expect(shown.map(\.string) == keys.map(\.argument))
        let sent = try await module.map(shown, "(text) => page.encodeKey(page.keyBytes(text))")
        #expect(sent.map(\.string) == keys.map(\.text))
    }

    /// One import, as the values of the form and as what the options of the command give.
    private struct Import {
        var form: Value.Members
        var target = ClusterTarget(endpoints: ["http://10.0.0.5:2379"])
        var protection = ProtectionOptions()
    }

    private var imports: [Import] {
        var secure = Import(form: [
            "endpoints": "10.0.0.5:2379, https://10.0.0.6:2379/", "metrics": "http://10.0.0.5:2381", "ca": "CA",
            "certificate": "CERTIFICATE", "key": "KEY",
        ])
        secure.target.endpoints = ["https://10.0.0.5:2379", "https://10.0.0.6:2379"]
        secure.target.metricsURLs = ["http://10.0.0.5:2381"]
        secure.target.tls = TLSOptions(
            certificateAuthority: "CA\n", clientCertificate: "CERTIFICATE\n", clientKey: "KEY\n")

        var user = Import(form: ["user": "root", "password": "pear", "storage": "directory", "path": "/srv/backups"])
        user.target.credentials = EtcdCredentials(user: "root", password: "pear")
        user.protection.storage.path = "/srv/backups"

        var bucket = Import(form: [
            "storage": "s3", "s3Endpoint": "https://s3.example.com", "s3Bucket": "etcd", "s3Region": "north",
            "s3Secret": "s3", "encryption": "key",
        ])
        bucket.protection.storage.endpoint = "https://s3.example.com"
        bucket.protection.storage.bucket = "etcd"
        bucket.protection.storage.region = "north"
        bucket.protection.storage.credentials = "s3"
        bucket.protection.encryptionSecret = "key"

        var bare = Import(form: ["interval": "6h", "log": false, "drill": false])
        bare.protection.interval = .seconds(6 * 3600)
        bare.protection.logsChanges = false
        bare.protection.drills = false
        return [Import(form: [:]), secure, user, bucket, bare]
    }

    @Test("The form of an import writes the records that the command writes")
    func importedRecords() async throws {
        let forms = imports.map { one in
            var form: Value = [
                "name": "prod", "namespace": "shop", "endpoints": "10.0.0.5:2379", "metrics": "", "interval": "1h",
                "log": true, "drill": true,
            ]
            for (field, value) in one.form { form[field] = value }
            return form
        }
        let written = try await DashboardModule(file: "manifests.js").map(forms, "page.imported")
        try #require(written.count == imports.count)
        for (one, records) in zip(imports, written) {
            let plan = ImportPlan(
                metadata: ObjectMeta(name: "prod", namespace: "shop"), target: one.target, clusterID: "")
            var cluster = EtcdCluster()
            cluster.metadata = plan.metadata
            plan.connect(&cluster)
            cluster.spec.backup = one.protection.policy(changing: nil, given: [])
            let sent = try #require(records["cluster"])
            #expect(try EtcdCluster(document: sent) == EtcdCluster(document: cluster.manifest))

            var secret: Secret?
            if let values = records[path: "secret", "stringData"]?.members {
                secret = Secret()
                secret?.metadata = try decoded(try #require(records[path: "secret", "metadata"]))
                for (entry, value) in values {
                    secret?.data[entry] = value.string.map { Base64.encode(Array($0.utf8)) }
                }
            }
            #expect(secret == plan.secret)
        }
    }
}
