import Model
import Testing

@testable import Plans

/// The route, the places and the status of a gateway.
struct GatewayStepTests {
    private typealias Change = (inout GatewayWorld) -> Void

    private static func serving(replicas: Int = 2) -> GatewayWorld {
        var world = GatewayWorld(replicas: replicas)
        world.settle()
        return world
    }

    private static func report(_ edit: (inout GatewayReport) -> Void) -> GatewayResult {
        var report = GatewayReport()
        (report.startTime, report.leader) = (Timestamp(secondsSinceEpoch: 1_700_000_000), "orders-a")
        report.cluster = "orders"
        edit(&report)
        return .report(report)
    }

    private static func migration(_ phase: MigrationPhase) -> EtcdMigration {
        var migration = EtcdMigration()
        migration.metadata = ObjectMeta(name: "move")
        (migration.spec.sourceRef.name, migration.spec.destinationRef.name) = ("orders", "next")
        (migration.status.phase, migration.status.sourceClusterID) = (phase, "abc")
        migration.status.freezeTime = Timestamp(secondsSinceEpoch: 1)
        return migration
    }

    @Test("Finalizer, route and instances are stored before a host is called")
    func storedFirst() {
        var world = GatewayWorld()
        world.pass()
        #expect(world.gateway.metadata.finalizers == [EtcdGateway.finalizer])
        #expect(world.gateway.status.route?.cluster == "orders" && world.places == [])
        world.pass()
        #expect(world.places == ["a", "b"] && world.calls == [] && world.gateway.status.endpoints == [])
        #expect(world.ready == "False Progressing" && world.findings == [])
        world.pass()
        #expect(world.calls == ["run orders-0", "run orders-1"] && world.ready == "True Serving")
        #expect(world.gateway.status.endpoints == ["https://10.0.0.1:24000", "https://10.0.0.2:24001"])
        let settled = world.gateway
        world.settle()
        #expect(world.gateway == settled)
    }

    @Test("A gateway is protected while it has clients, for a day after the last one, and while that is unknown")
    func protection() {
        let table: [(answer: GatewayResult, field: Bool?, reason: String?)] = [
            (Self.report { _ in }, nil, nil),
            (Self.report { _ in }, true, "it is protected"),
            (Self.report { $0.connections = 2 }, nil, "it has 2 connections of clients and is protected"),
            (Self.report { $0.connections = 2 }, false, nil),
            (
                Self.report { $0.sinceLastClient = .seconds(60) }, nil,
                "it had a client at 2027-01-15T07:59:00Z and is protected"
            ),
            (Self.report { $0.sinceLastClient = .seconds(90000) }, nil, nil),
            (.silent("no route"), nil, "orders-0 does not answer and may have clients, so it is protected"),
        ]
        for row in table {
            var world = Self.serving(replicas: 1)
            world.answers["a"] = row.answer
            world.gateway.spec.deletionProtection = row.field
            world.pass()
            #expect(world.gateway.protectionFromDeletion == row.reason)
        }
        // A new process of the instance knows nothing of the last client.
        var world = Self.serving(replicas: 1)
        world.answers["a"] = Self.report { $0.connections = 1 }
        world.pass()
        world.answers = [:]
        for (hours, isProtected) in [(23, true), (2, false)] {
            world.now = world.now + .seconds(hours * 3600)
            world.pass()
            #expect((world.gateway.protectionFromDeletion != nil) == isProtected)
        }
    }

    @Test("A gateway that is created again gets its former addresses, as far as their machines fit")
    func formerAddresses() {
        let table: [(former: [String: [Int]], endpoints: [String])] = [
            (["b": [25001], "c": [25002]], ["10.0.0.2:25001", "10.0.0.3:25002"]),
            (["c": [25003, 25002, 25001]], ["10.0.0.3:25003", "10.0.0.3:25002"]),
            (["c": [25002], "local": [25001]], ["10.0.0.3:25002", "10.0.0.1:24000"]),
        ]
        for row in table {
            var world = GatewayWorld()
            world.facts.formerPorts = row.former
            world.settle()
            #expect(world.gateway.status.endpoints == row.endpoints.map { "https://\($0)" })
        }
    }

    @Test("A machine that misses the request for former ports is asked again, unless it stays silent or does not fit")
    func unknownAddresses() {
        let since: Timestamp = GatewayWorld().now
        let table: [(waits: Bool, change: (inout HostView) -> Void)] = [
            (true, { _ in }),
            (true, { ($0.silentSince, $0.isExpected) = (since, true) }),
            (false, { $0.silentSince = since }),
            (false, { $0.isCordoned = true }),
        ]
        for row in table {
            var world: GatewayWorld = GatewayWorld(replicas: 1)
            world.facts.unanswered = ["c"]
            world.change(host: "c", row.change)
            world.settle()
            #expect(world.places == (row.waits ? [] : ["a"]))
            guard row.waits else { continue }
            world.change(host: "c") { ($0.silentSince, $0.isExpected) = (nil, false) }
            world.facts.unanswered = []
            world.facts.formerPorts = ["c": [25002]]
            world.settle()
            #expect(world.gateway.status.endpoints == ["https://10.0.0.3:25002"])
        }
    }

    @Test("New instances go where clients and members reach them")
    func placing() {
        func onLoopback(_ world: inout GatewayWorld, provider: Provider) {
            world.facts.clusters["orders"] = GatewayWorld.cluster("orders", members: ["local": "http://127.0.0.1:2379"])
            world.facts.clusters["orders"]?.spec.provider = provider
            world.facts.front = GatewayFront(hasTLS: false, verifiesClients: false)
            world.change(host: "local") { $0.address = "10.0.0.9" }
        }
        let table: [(what: String, addresses: [String], refusal: String, change: Change)] = [
            ("zones", ["10.0.0.1", "10.0.0.3"], "", { $0.change(host: "c") { $0.zone = "west" } }),
            ("cordoned", ["10.0.0.2", "10.0.0.3"], "", { $0.change(host: "a") { $0.isCordoned = true } }),
            ("silent", ["10.0.0.1", "10.0.0.3"], "", { $0.silence("b") }),
            ("port in use", ["10.0.0.2", "10.0.0.3"], "", { $0.facts.objections["a"] = "is in use" }),
            ("no free port", [], "a is in use", { $0.facts.objections = ["a": "is in use", "b": "x", "c": "x"] }),
            ("shared", ["10.0.0.1", "10.0.0.1"], "", { $0.facts.hosts.removeLast(2) }),
            (
                "one port", ["10.0.0.1"], "a already has an instance at port 2379",
                {
                    $0.facts.hosts.removeLast(2)
                    $0.gateway.spec.port = 2379
                }
            ),
            ("no agent", ["127.0.0.1", "127.0.0.1"], "", { $0.facts.hosts.removeLast(3) }),
            (
                "several controllers", [], "local is one of several controllers",
                {
                    $0.facts.hosts.removeLast(3)
                    $0.facts.hosts[0].isTemporary = true
                }
            ),
            (
                "selector", [], "a does not have the label rack=9",
                {
                    $0.gateway.spec.placement = GatewayPlacement()
                    $0.gateway.spec.placement?.hostSelector = ["rack": "9"]
                }
            ),
            ("Local on loopback", ["127.0.0.1", "127.0.0.1"], "", { onLoopback(&$0, provider: .local) }),
            ("Imported on loopback", ["127.0.0.1", "127.0.0.1"], "", { onLoopback(&$0, provider: .imported) }),
        ]
        for row in table {
            var world = GatewayWorld()
            row.change(&world)
            world.settle()
            #expect(world.gateway.status.instances.map(\.address) == row.addresses, "\(row.what)")
            #expect(world.ready == (row.refusal.isEmpty ? "True Serving" : "False NoMachineFits"), "\(row.what)")
            #expect(row.refusal.isEmpty || world.message.contains(row.refusal), "\(row.what): \(world.message)")
        }
    }

    @Test("An instance keeps its address unless the spec allows a move or its machine is given up")
    func moving() {
        let table: [(what: String, moves: Bool, places: [String], ready: String, change: Change)] = [
            ("drained", false, ["a", "b"], "True Serving", { $0.change(host: "a") { $0.isDrained = true } }),
            ("drained", true, ["b", "c"], "True Serving", { $0.change(host: "a") { $0.isDrained = true } }),
            ("lost", false, ["a", "b"], "Unknown HostSilent", { $0.silence("a", for: 9000) }),
            ("away", true, ["a", "b"], "Unknown HostSilent", { $0.silence("a", for: 10) }),
            // The instance may still serve, so it stays listed, and a cut-over waits for it.
            ("lost", true, ["a", "b", "c"], "Unknown HostSilent", { $0.silence("a", for: 9000) }),
            (
                "given up", false, ["b", "c"], "True Serving",
                {
                    $0.facts.hosts.remove(at: 1)
                    $0.answers["a"] = .hostGone
                }
            ),
            (
                "nowhere to go", true, ["a", "b"], "False NoMachineFits",
                { world in for name in ["a", "b", "c"] { world.change(host: name) { $0.isDrained = true } } }
            ),
            ("fewer", false, ["a"], "True Serving", { $0.gateway.spec.replicas = 1 }),
            ("more", false, ["a", "b", "c"], "True Serving", { $0.gateway.spec.replicas = 3 }),
        ]
        for row in table {
            var world = Self.serving()
            let kept = world.gateway.status.instances[row.places.contains("b") ? 1 : 0].endpoint
            if row.moves {
                world.gateway.spec.placement = GatewayPlacement()
                world.gateway.spec.placement?.replaceAfter = .seconds(60)
            }
            row.change(&world)
            world.settle()
            #expect(world.places == row.places && world.ready == row.ready, "\(row.what): \(world.message)")
            #expect(world.gateway.status.endpoints.contains(kept), "\(row.what)")
        }
    }

    @Test("An instance ends only after its successor serves and clients have its address")
    func succession() {
        var world = Self.serving(replicas: 1)
        world.gateway.spec.port = 2379
        world.pass()
        world.answers["a"] = .failed("the port is in use")
        world.settle()
        #expect(!world.calls.contains("remove orders-0"))
        #expect(world.gateway.status.endpoints == ["https://10.0.0.1:24000"])
        world.answers = [:]
        world.pass()
        #expect(!world.calls.contains("remove orders-0") && world.gateway.status.endpoints == ["https://10.0.0.1:2379"])
        world.settle()
        #expect(world.gateway.status.instances.map(\.port) == [2379] && world.ready == "True Serving")
    }

    @Test("Only a gateway whose instances all answer and reach the leader is ready")
    func verdicts() {
        let leaderless = Self.report { ($0.leader, $0.reachable, $0.problems) = ("", ["m"], ["m": "it has no leader"]) }
        let loggedOut = Self.report { ($0.leader, $0.reachable) = ("", ["m"]) }
        let table: [(ready: String, available: ConditionStatus, findings: [String], change: Change)] = [
            ("Unknown HostSilent", .true, ["Warning GatewayUnknown"], { $0.silence("a") }),
            (
                "Unknown HostSilent", .unknown, ["Critical GatewayUnknown"],
                { world in for name in ["a", "b"] { world.silence(name) } }
            ),
            ("False InstanceFailed", .true, ["Warning GatewayDegraded"], { $0.answers["a"] = .failed("no process") }),
            (
                "False InstanceFailed", .true, ["Warning GatewayDegraded"],
                { $0.answers["a"] = Self.report { $0.refusal = "bad key" } }
            ),
            ("False NoLeader", .false, ["Critical GatewayDown"], { $0.answers = ["a": leaderless, "b": leaderless] }),
            (
                "False ClusterHibernated", .false, [],
                {
                    $0.answers = ["a": leaderless, "b": leaderless]
                    $0.facts.clusters["orders"]?.status.phase = .hibernated
                }
            ),
            (
                "False NoLeader", .true, ["Warning GatewayDegraded"],
                { $0.answers["a"] = Self.report { $0.leader = "" } }
            ),
            ("True Serving", .true, [], { $0.answers = ["a": loggedOut, "b": loggedOut] }),
            ("False ClusterMissing", .true, ["Warning GatewayDegraded"], { $0.facts.clusters = [:] }),
            (
                "False SecretMissing", .true, ["Warning GatewayDegraded"],
                { $0.facts.problem = AccessProblem(reason: "SecretMissing", description: "create it") }
            ),
            (
                "True Serving", .true, ["Critical GatewayCertificateExpires"],
                { $0.facts.certificateExpires = $0.now + .seconds(3600) }
            ),
        ]
        for row in table {
            var world = Self.serving()
            let endpoints = world.gateway.status.endpoints
            row.change(&world)
            world.settle()
            #expect(world.ready == row.ready && world.findings == row.findings, "\(world.message)")
            #expect(world.gateway.status.conditions[.available]?.status == row.available, "\(world.message)")
            #expect(world.gateway.status.endpoints == endpoints, "\(world.message)")
        }
    }

    @Test("Each new process of an instance is reported once, also within the second in which the former one started")
    func restarts() {
        let table: [(what: String, pids: (former: Int64?, next: Int64?), later: Duration, events: Int)] = [
            ("the same process", (70, 70), .zero, 0),
            ("in the same second", (70, 71), .milliseconds(400), 1),
            ("a new container", (7, 7), .seconds(5), 1),
            ("a record without the process", (nil, 70), .zero, 0),
        ]
        for row in table {
            var world = GatewayWorld(replicas: 1)
            world.answers["a"] = Self.report { $0.pid = row.pids.former }
            world.settle()
            world.answers["a"] = .failed("no process runs")
            world.pass()
            world.answers["a"] = Self.report { report in
                (report.pid, report.startTime) = (row.pids.next, report.startTime.map { $0 + row.later })
            }
            world.settle()
            #expect(world.reasons.count { $0 == "InstanceRestarted" } == row.events, "\(row.what)")
            #expect(world.gateway.status.instances.map(\.pid) == [row.pids.next], "\(row.what)")
        }
    }

    @Test("After a switch, an old manifest does not send clients back, but a rollback does")
    func switching() {
        var world = Self.serving()
        world.facts.clusters["next"] = GatewayWorld.cluster("next")
        world.gateway.point(to: "next", continuesHistory: true, cause: .migration("move"))
        let before = world.calls.count
        world.pass()
        #expect(world.calls.count == before + 2, "the instances get the switch in the first pass")
        #expect(world.gateway.status.route?.epoch == 1 && world.gateway.status.route?.continuesHistory == true)
        (world.gateway.spec.clusterRef.name, world.gateway.metadata.annotations) = ("orders", [:])
        world.settle()
        #expect(world.gateway.clusterName == "next" && world.ready == "True Serving")
        #expect(world.message.contains("spec.clusterRef is ignored"))
        world.gateway.point(to: "orders", continuesHistory: false, cause: .migration("move"))
        world.settle()
        #expect(world.gateway.status.route?.cluster == "orders" && world.gateway.status.route?.epoch == 2)
        #expect(world.gateway.status.route?.formerClusters == ["next"])
    }

    @Test("Other data behind the address makes clients read again")
    func otherData() {
        let table: [(cluster: String, epoch: Int64, ready: String, change: Change)] = [
            ("orders", 1, "True Serving", { $0.facts.clusters["orders"]?.status.incarnation = "restored" }),
            ("orders", 1, "True Serving", { $0.facts.clusters["orders"]?.status.clusterID = "def" }),
            (
                "orders", 0, "False ClusterNotReady",
                {
                    $0.facts.clusters["orders"]?.status.incarnation = "restored"
                    $0.facts.clusters["orders"]?.status.phase = .restoring
                }
            ),
            ("orders", 0, "False NotSwitched", { $0.gateway.spec.clusterRef.name = "next" }),
            (
                "next", 1, "True Serving",
                {
                    $0.gateway.spec.clusterRef.name = "next"
                    $0.facts.clusters["next"] = GatewayWorld.cluster("next")
                }
            ),
            (
                // The record store was restored from a copy that is older than a switch.
                "next", 3, "True Serving",
                { world in
                    world.facts.clusters["next"] = GatewayWorld.cluster("next")
                    let ahead = Self.report { ($0.cluster, $0.epoch) = ("next", 3) }
                    world.answers = ["a": ahead, "b": ahead]
                }
            ),
        ]
        for row in table {
            var world = Self.serving()
            row.change(&world)
            world.settle()
            let route = world.gateway.status.route
            #expect(route?.cluster == row.cluster && route?.epoch == row.epoch && route?.continuesHistory == false)
            #expect(world.ready == row.ready, "\(world.message)")
        }
    }

    @Test("No instance starts during a cut-over, and no new gateway serves a migrated source")
    func migrations() {
        var world = Self.serving(replicas: 1)
        world.gateway.spec.replicas = 2
        world.pass()
        world.facts.migrations = [Self.migration(.cutOver)]
        world.facts.migrations[0].status.gateways = MigrationGateways()
        world.settle()
        #expect(world.places.count == 2 && !world.calls.contains("run orders-1"))
        world.facts.migrations = []
        world.settle()
        #expect(world.ready == "True Serving")

        var late = GatewayWorld()
        late.facts.migrations = [Self.migration(.completed)]
        late.settle()
        #expect(late.ready == "False ClusterMigrated" && late.places == [])
    }

    @Test("The record stays until every instance has ended")
    func deletion() {
        var world = Self.serving()
        world.gateway.metadata.deletionTimestamp = world.now
        world.silence("b")
        world.settle()
        #expect(world.places == ["b"] && world.gateway.metadata.finalizers == [EtcdGateway.finalizer])
        #expect(world.gateway.status.endpoints == [])
        #expect(world.gateway.status.findings.first?.remedy.contains("lodestone host remove b") == true)
        world.answers["b"] = .hostGone
        world.pass()
        #expect(world.gateway.metadata.finalizers == [] && world.reasons.contains("InstanceGivenUp"))
    }

    @Test("The gateway changes to or from TLS after the members, and only if the spec asks for it")
    func encryption() {
        let (plain, encrypted) = ("http://10.0.0.1:2379", "https://10.0.0.2:2379")
        let table: [(had: Bool, members: [String], isAsked: Bool, has: Bool)] = [
            (false, [plain, encrypted], true, false), (false, [encrypted, encrypted], true, true),
            (false, [encrypted, encrypted], false, false), (true, [plain, encrypted], false, true),
            (true, [plain, plain], false, false),
        ]
        for row in table {
            var world = GatewayWorld()
            world.facts.front?.hasTLS = row.had
            world.settle()
            var cluster = GatewayWorld.cluster("orders", members: ["a": row.members[0], "b": row.members[1]])
            cluster.spec.tls = row.isAsked ? ClusterTLS() : nil
            #expect(world.gateway.followsTLS(of: cluster) == row.has, "\(row)")
        }
    }

    @Test("Clients are not sent for a certificate to a cluster that has none", arguments: ["http", "https"])
    func formerTrustRemedy(scheme: String) throws {
        var world = GatewayWorld()
        world.facts.clusters["orders"] = GatewayWorld.cluster("orders", members: ["a": "\(scheme)://10.0.0.1:2379"])
        world.facts.front?.trustsFormerCluster = true
        world.settle()
        let remedy = "\(try #require(world.gateway.status.findings.last).remedy)"
        #expect(remedy.contains(scheme == "http" ? "Turn TLS on at orders" : "a certificate of orders"))
    }

    @Test("Trust in the former cluster becomes a warning after a day, unless a migration may still roll back")
    func formerTrust() {
        var (world, migration) = (GatewayWorld(), EtcdMigration())
        (migration.spec.destinationRef.name, migration.status.rollbackUntil) = (
            "orders", world.now + .seconds(365 * 86_400)
        )
        world.facts.front?.trustsFormerCluster = true
        func severities() -> [Severity] {
            world.settle()
            return world.gateway.status.findings.map(\.severity)
        }
        #expect(severities() == [.info])
        world.now = world.now + .seconds(86_400)
        #expect(severities() == [.warning])
        world.facts.migrations = [migration]
        #expect(severities() == [.info])
    }
}
