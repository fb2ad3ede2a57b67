import Members
import Model
import Store
import Telemetry
import Testing

@testable import Controller
@testable import Plans

/// What notifiers and metrics read from the store.
@Suite("Collection of problems", .timeLimit(.minutes(10)))
struct ProblemBoardTests {
    /// Stores a cluster with a status and a good health inspection; nothing connects to it.
    private static func store(_ name: String, _ phase: ClusterPhase, in parts: ControllerParts) async throws {
        var cluster = try await parts.importCluster(name, at: ["http://127.0.0.1:1"])
        cluster.status.phase = phase
        cluster.status.observedTime = Timestamp.now
        try await parts.store.updateStatus(cluster)
        var health = try await parts.inspect(cluster, .health)
        health.status.verdict = .healthy
        health.status.lastRunTime = Timestamp.now
        try await parts.store.updateStatus(health)
    }

    @Test("A record that cannot be read hides no problem of others, and nothing of its own cluster has ended")
    func unreadable() async throws {
        try await ControllerParts.run { parts in
            try await Self.store("orders", .quorumLost, in: parts)
            try await Self.store("billing", .running, in: parts)
            var wrong = EtcdInspection()
            wrong.metadata = ObjectMeta(name: "billing-consistency")
            var document = wrong.document
            document["spec"] = ["clusterRef": ["name": "billing"], "interval": "often"]
            _ = try await parts.store.create(document, kind: EtcdInspection.kind)

            let collected = try await parts.services.makeProblemBoard().current()
            let fleet = try #require(collected)
            #expect(fleet.problems.contains { $0.id.cluster == "orders" && $0.id.code == .clusterQuorumLost })
            #expect(fleet.uncertain.contains(FleetProblems.Cluster(namespace: "default", name: "billing")))
            #expect(!fleet.uncertain.contains(FleetProblems.Cluster(namespace: "default", name: "orders")))
            let metrics = await FleetMetrics.collector(of: parts.store)()
            #expect(metrics.contains { $0.name == "lodestone_cluster_phase" })
        }
    }

    @Test("The log and the notifiers share a collection, which news replaces at once")
    func shared() async throws {
        try await ControllerParts.run { parts in
            let board = parts.services.makeProblemBoard()
            #expect(try await board.current()?.problems == [])
            try await Self.store("orders", .quorumLost, in: parts)
            for fleet in [try await board.logged(hasNews: true), try await board.current()] {
                #expect(fleet?.problems.contains { $0.id.code == .clusterQuorumLost } == true)
            }
        }
    }

    @Test("After a start, problems of machines have not ended until the machines were asked")
    func start() async throws {
        try await ControllerParts.run { parts in
            let early = try await parts.services.makeProblemBoard().current()
            #expect(early?.isUncertain(Problem.ID(code: .orphanMembers)) == true)
            _ = parts.services.orphans.put([OrphanBoard.Search(host: "local", homes: [])])
            let between = try await parts.services.makeProblemBoard().current()
            #expect(between?.unknown == [Problem.ID(code: .orphanGateways)])
            try await parts.services.gatewayOrphans.search()
            let late = try await parts.services.makeProblemBoard().current()
            #expect(late?.unknown == [])
        }
    }

    @Test("Each silent machine is a problem, and so is what only the API knows")
    func controller() async throws {
        try await ControllerParts.run(machines: ["b", "c"]) { parts in
            for name in ["b", "c"] {
                var record = EtcdHost()
                record.metadata = ObjectMeta(name: name)
                _ = try parts.services.local.hosts.connect(record)
                parts.services.local.hosts.put(record, silence: "no answer")
            }
            let own = try await parts.services.makeProblemBoard().current()
            #expect(own?.problems.map(\.id.title) == ["HostSilent b", "HostSilent c"])
            var services = parts.services
            services.reportFindings = { [Finding(.auditLogIncomplete, .critical, "the disk is full", remedy: "")] }
            let all = try await services.makeProblemBoard().current()
            #expect(all?.problems.map(\.id.title) == ["AuditLogIncomplete"])
        }
    }

    @Test("A migration that cannot be read has not ended its problem")
    func unreadableMigration() async throws {
        try await ControllerParts.run { parts in
            var wrong = EtcdMigration()
            wrong.metadata = ObjectMeta(name: "move")
            var document = wrong.document
            document["spec"] = ["sourceRef": ["name": "orders"], "destinationRef": ["name": "new"], "method": "Magic"]
            _ = try await parts.store.create(document, kind: EtcdMigration.kind)
            let fleet = try await parts.services.makeProblemBoard().current()
            let id = Problem.ID(namespace: "default", cluster: "orders", code: .migrationProblem, object: "move")
            #expect(fleet?.isUncertain(id) == true)
        }
    }

    @Test("A notifier that was resumed does not say that it is suspended, and a suspended one has no failures")
    func resumed() async throws {
        try await ControllerParts.run { parts in
            let reconciler = parts.services.makeNotifierReconciler()
            var notifier = EtcdNotifier()
            notifier.metadata = ObjectMeta(name: "on-call", namespace: "")
            notifier.spec.webhook = WebhookReceiver()
            notifier.spec.suspend = true
            notifier.status.deliveredTime = Timestamp.now
            (notifier.status.failures, notifier.status.retryTime, notifier.status.waiting) = (3, Timestamp.now, 2)
            _ = try await reconciler.reconcile(&notifier)
            #expect(notifier.status.conditions[.ready]?.reason == "Suspended")
            #expect(notifier.status.failures == 0 && notifier.status.retryTime == nil && notifier.status.waiting == 0)
            notifier.spec.suspend = false
            _ = try await reconciler.reconcile(&notifier)
            #expect(notifier.status.conditions[.ready]?.reason == "NothingSent")
        }
    }

    @Test("Alerts that an Alertmanager gets again are no news, however long a replica that is away took")
    func repetition() async throws {
        /// The notifier after another message.
        func delivered(_ notifier: EtcdNotifier, _ seconds: Int64, _ answer: String) -> EtcdNotifier {
            var next = notifier
            let time = NotifierDesk.start + .seconds(seconds)
            next.status.deliveredTime = time
            next.status.alerts[0].deliveredTime = time
            next.status.conditions.set(
                Condition(.ready, .true, reason: "Delivered", message: answer), at: time, generation: 1)
            return next
        }
        var notifier = EtcdNotifier()
        notifier.spec.alertmanager = AlertmanagerReceiver()
        notifier.status.alerts = [
            NotifierAlert(NotifierDesk.problem("orders", "QuorumLost"), at: NotifierDesk.start)
        ]
        let first = delivered(notifier, 0, "1 of 2 accepted; no answer after 15.002 s")
        try await ControllerParts.run { parts in
            let reconciler = parts.services.makeNotifierReconciler()
            let second = delivered(first, 60, "1 of 2 accepted; no answer after 15.013 s")
            #expect(reconciler.isRoutine(second, since: first))
            #expect(!reconciler.isRoutine(delivered(first, 60, "2 of 2 accepted"), since: first))
        }
    }
}
