import Inspectors
import Model
import Testing

struct StoppedWorkTests {
    private let now = Timestamp(secondsSinceEpoch: 1_800_000_000)

    private func findings(_ condition: Condition, for seconds: Int, _ change: (inout EtcdCluster) -> Void = { _ in })
        -> [Finding]
    {
        var (cluster, member, settings) = (EtcdCluster(), MemberStatus(), MemberSettings())
        cluster.metadata = ObjectMeta(name: "a", namespace: "default")
        (cluster.metadata.generation, cluster.spec.version, cluster.spec.size) = (2, "3.5.30", 1)
        settings.version = "3.5.30"
        (member.settings, member.phase, member.version) = (settings, .running, "3.5.30")
        (cluster.status.phase, cluster.status.members) = (.running, [member])
        cluster.status.conditions.set(condition, at: now - .seconds(seconds), generation: 2)
        change(&cluster)
        return ClusterJudge(cluster, [], [], [], at: now).findings(besides: [])
            .filter { $0.code == .workStopped }
    }

    @Test(
        "A condition of a cluster that stays unmet is a finding, unless its reason is known to be harmless",
        arguments: [
            ("Progressing", ConditionStatus.false, "AnyNewReason", 0, true),
            ("Progressing", .false, "UpToDate", 9000, false),
            ("Progressing", .true, "NotCompared", 3599, false), ("Progressing", .true, "NotCompared", 3600, true),
            ("Progressing", .true, "WaitingForClients", 300, true),
            ("Progressing", .true, "WaitingForBudget", 9000, false),
            ("UsersReady", .false, "SecretInvalid", 299, false), ("UsersReady", .false, "SecretInvalid", 300, true),
            ("Placed", .false, "NoMachineFits", 300, true), ("Placed", .false, "MachineShared", 9000, false),
            ("BackupReady", .false, "RightsNotStored", 0, true), ("BackupReady", .false, "BackupOverdue", 300, false),
            ("AnyNewCondition", .false, "Any", 300, true),
        ] as [(String, ConditionStatus, String, Int, Bool)])
    func rule(type: String, status: ConditionStatus, reason: String, seconds: Int, isFound: Bool) {
        let condition = Condition(ConditionType(rawValue: type), status, reason: reason, message: "why")
        #expect(findings(condition, for: seconds).count == (isFound ? 1 : 0))
        #expect(findings(condition, for: seconds) { $0.spec.paused = true }.isEmpty)
    }

    @Test("The remedy takes back the flag and keeps the quota, and takes no command from a message")
    func withdrawal() {
        let condition = Condition(.progressing, .false, reason: "SettingsRefused", message: "bad value `rm -r x`")
        let found = findings(condition, for: 0) {
            ($0.spec.args, $0.spec.storage.quota) = (["bad": "1"], .gibibytes(8))
        }
        let commands = found.flatMap(\.remedySteps.commands).map(\.line)
        #expect(commands == [#"lodestone patch ec a -p '{"spec":{"args":null}}'"#, "lodestone edit ec a"])
        #expect(findings(condition, for: 0) { $0.metadata.generation = 3 }.isEmpty)
    }

    @Test("The remedy for an older record first keeps what runs")
    func olderRecord() {
        let found = findings(Condition(.progressing, .false, reason: "RecordOlder", message: ""), for: 0) {
            $0.spec.size = 3
        }
        #expect(
            found.flatMap(\.remedySteps.commands).map(\.line) == [
                #"lodestone patch ec a -p '{"spec":{"size":1}}'"#, "lodestone annotate ec a lodestone.dev/unconfirmed-",
            ])
    }

    @Test("Every kind with a status is judged by the rule, or has findings of its own")
    func kinds() {
        let elsewhere = [
            EtcdCluster.kind, EtcdBackup.kind, EtcdInspection.kind, EtcdGateway.kind, EtcdHost.kind,
            EtcdDisruptionBudget.kind,
        ]
        // These describe something, and no loop works on them.
        let passive = [Namespace.kind, EtcdRelease.kind, AccessToken.kind]
        let open = RegisteredKind.all.map(\.kind).filter {
            $0.hasStatus && !(StoppedWork.otherKinds + elsewhere + passive).contains($0)
        }
        #expect(open == [])
    }

    @Test("Other records are reported if they are not ready, or are not deleted", arguments: StoppedWork.otherKinds)
    func otherRecords(kind: Kind) {
        var (metadata, conditions) = (ObjectMeta(name: "x", namespace: "shop"), [Condition]())
        conditions.set(Condition(.ready, .false, reason: "Broken", message: "why"), at: now, generation: 1)
        func count(after seconds: Int) -> Int {
            let document: Value = ["metadata": metadata.encoded, "status": ["conditions": conditions.encoded]]
            return StoppedWork.findings(of: kind, document, at: now + .seconds(seconds)).count
        }
        let hasOwn = kind == EtcdMigration.kind || kind == EtcdHostPool.kind
        #expect(count(after: 299) == 0 && count(after: 300) == (hasOwn ? 0 : 1))
        metadata.deletionTimestamp = now
        #expect(count(after: 299) == 0 && count(after: 300) == 1)
    }

    @Test(
        "Users, limits and placement have a command that ends the wait",
        arguments: [
            (
                "UsersReady", "SecretInvalid", ["auth": ["failedUser": "app"]],
                #"patch secret a-app -p '{"stringData":{"username":"app"}}'"#
            ),
            ("UsersReady", "SecretIncomplete", ["auth": ["failedUser": "root"]], "delete secret a-root"),
            ("UsersReady", "RootPasswordUnknown", [:], "edit secret a-root"),
            (
                "UsersReady", "RoleMissing", ["auth": ["missingRole": "new"]],
                #"patch ec a -p '{"spec":{"auth":{"roles":[{"name":"new"}]}}}'"#
            ),
            ("ResourcesEnforced", "NotAService", [:], #"patch ec a -p '{"spec":{"resources":null}}'"#),
            ("Placed", "NoMachineFits", ["placement": ["closedHost": "c"]], "host uncordon c"),
            (
                "Placed", "NoMachineFits", ["placement": ["hostWithoutLabels": "b"]],
                #"patch ec a -p '{"spec":{"placement":{"hostSelector":null}}}'"#
            ),
            (
                "Progressing", "CertificatesMissing", ["tls": ["memberWithoutCertificate": "a-1"]],
                #"patch ec a -p '{"spec":{"size":1}}'"#
            ),
        ] as [(String, String, Value, String)])
    func remedies(type: String, reason: String, facts: Value, command: String) throws {
        var decoding = Decoding()
        let decoded = EtcdClusterStatus.decode(facts, &decoding)
        let status = try #require(decoded)
        var (auth, user, placement) = (ClusterAuth(), ClusterUser(), ClusterPlacement())
        (user.name, user.secretRef, user.roles) = ("app", LocalReference(name: "a-app"), ["old", "new"])
        (auth.enabled, auth.secretRef, auth.users) = (true, LocalReference(name: "a-root"), [user])
        placement.hostSelector = ["disk": "ssd"]
        let found = findings(
            Condition(ConditionType(rawValue: type), .false, reason: reason, message: "why"), for: 300
        ) {
            ($0.status.auth, $0.status.placement, $0.status.tls) = (status.auth, status.placement, status.tls)
            $0.spec.auth = auth
            $0.spec.placement = placement
            $0.spec.resources = ClusterResources(cpu: nil, memory: .gibibytes(1))
        }
        #expect(found.flatMap(\.remedySteps.commands).last?.line == "lodestone \(command)")
    }

    @Test("A hibernation that waits for a machine has the command that gives it up, and does not blame the controller")
    func hibernation() {
        var (cluster, member, state) = (EtcdCluster(), MemberStatus(), ClusterHibernationStatus())
        (member.host, state.time, state.message, state.awaitedHosts) = ("b", now - .seconds(600), "why", ["b"])
        (cluster.metadata, cluster.spec.hibernated) = (ObjectMeta(name: "a", namespace: "default"), true)
        (cluster.status.phase, cluster.status.members, cluster.status.hibernation) = (.unknown, [member], state)
        cluster.status.observedTime = state.time
        let found = ClusterJudge(cluster, [], [], [], at: now).findings(besides: [])
            .filter { [.notHibernated, .statusStale].contains($0.code) }
        #expect(found.map(\.code) == [.notHibernated])
        #expect(found.flatMap(\.remedySteps.commands).map(\.line) == ["lodestone host remove b --force"])
    }

    @Test(
        "Once a hibernation has stopped members, only the findings about their data remain",
        arguments: [(false, ["HashesDiffer", "MemberUnreachable"]), (true, ["HashesDiffer"])])
    func findingsBeforeAStop(hasFailed: Bool, expected: [String]) {
        let phase: ClusterPhase = hasFailed ? .unknown : .degraded
        var cluster = EtcdCluster()
        var state = ClusterHibernationStatus()
        state.time = now - .seconds(10)
        (cluster.metadata, cluster.spec.hibernated) = (ObjectMeta(name: "a", namespace: "default"), true)
        (cluster.status.phase, cluster.status.hibernation, cluster.status.observedTime) = (phase, state, state.time)
        let codes: [InspectionType: FindingCode] = [.health: .memberUnreachable, .consistency: .hashesDiffer]
        let inspections = codes.map { type, code in
            var inspection = EtcdInspection()
            inspection.metadata = ObjectMeta(name: type.rawValue, namespace: "default")
            (inspection.spec.type, inspection.spec.clusterRef.name, inspection.spec.suspend) = (type, "a", true)
            inspection.status.lastRunTime = state.time
            inspection.status.findings = [Finding(code, .warning, "found", remedy: "Look.")]
            return inspection
        }
        let found = inspections.flatMap(ClusterJudge(cluster, [], [], [], at: now).findings(of:)).map(\.code)
        #expect(found.filter(codes.values.contains).map(\.rawValue).sorted() == expected)
    }

    @Test("A deletion has a command that ends it, and none that skips the controller's own work")
    func deletions() {
        var (cluster, migration, member) = (EtcdCluster(), EtcdMigration(), MemberStatus())
        (cluster.metadata, migration.metadata) = (
            ObjectMeta(name: "a", namespace: "default"), ObjectMeta(name: "m", namespace: "default")
        )
        (cluster.metadata.deletionTimestamp, migration.metadata.uid, member.host) = (now - .seconds(300), "1234", "b")
        cluster.status.members = [member]
        func commands(_ finalizers: [String], _ awaited: [String] = []) -> [String] {
            cluster.metadata.finalizers = finalizers
            cluster.status.lastOperation = LastOperation(type: "Delete", state: "Error", description: "why", at: now)
            cluster.status.lastOperation?.awaitedHosts = awaited
            return ClusterJudge(cluster, [], [], [migration], at: now).findings(besides: [])
                .filter { $0.code == .workStopped }
                .flatMap(\.remedySteps.commands).map(\.line)
        }
        #expect(commands(["lodestone.dev/members"], ["b"]) == ["lodestone host remove b --force"])
        #expect(commands(["lodestone.dev/members", "x.io/y"]) == [])
        #expect(commands([migration.sourceHold]) == ["lodestone delete em m"])
        #expect(commands(["x.io/y"]) == [#"lodestone patch etcdcluster a -p '{"metadata":{"finalizers":null}}'"#])

        (migration.metadata.deletionTimestamp, migration.status.freezeTime) = (now - .seconds(300), now)
        migration.metadata.finalizers = [EtcdMigration.finalizer]
        let found = StoppedWork.findings(of: EtcdMigration.kind, migration.document, at: now)
        #expect(
            found.flatMap(\.remedySteps.commands).map(\.line) == [
                "lodestone annotate etcdmigration m lodestone.dev/abandon-source=true"
            ])
    }
}
