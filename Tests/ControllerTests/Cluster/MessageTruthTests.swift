import Model
import Report
import Testing

@testable import Controller
@testable import Plans

/// Messages say only what was seen.
struct MessageTruthTests {
    private typealias Desk = NotifierDesk

    private let orders = Desk.problem("orders", "QuorumLost")
    private let billing = Desk.problem("billing", "QuorumLost")

    private static func cluster(_ phase: ClusterPhase = .running, at seconds: Int64 = 0) -> EtcdCluster {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders")
        cluster.spec.provider = .imported
        cluster.spec.$backup = .declined
        (cluster.status.phase, cluster.status.observedTime) = (phase, Desk.start + .seconds(seconds))
        return cluster
    }

    private static func checkup(_ findings: [Finding] = [], at seconds: Int64 = 0) -> EtcdInspection {
        var inspection = EtcdInspection()
        inspection.metadata = ObjectMeta(name: "orders-checkup")
        (inspection.spec.clusterRef.name, inspection.spec.type) = ("orders", .checkup)
        (inspection.status.findings, inspection.status.lastRunTime) = (findings, Desk.start + .seconds(seconds))
        return inspection
    }

    @Test("The group of a webhook is resolved only with its last problem, and has the labels that all alerts share")
    func group() throws {
        var desk = Desk { $0.criticalDelay = .zero }
        _ = desk.round(0, [orders, billing])
        let first = try #require(desk.message).webhook
        #expect(first["groupLabels"] == ["notifier": "on-call"])
        #expect(
            first["commonLabels"] == [
                "alertname": "QuorumLost", "namespace": "default", "severity": "critical", "notifier": "on-call",
            ])
        // A problem that gets no message now is still open.
        for (open, explained) in [([billing], []), ([], [billing])] {
            var next = desk
            #expect(next.round(100, open, explained: explained) == "-orders QuorumLost")
            let body = try #require(next.message).webhook
            #expect(body["status"] == "firing" && body["groupKey"] == first["groupKey"])
            #expect(body["alerts"]?.array?.map { $0["status"] } == ["resolved", "firing"])
            #expect(next.round(200, []) == "-billing QuorumLost")
            #expect(next.message?.webhook["status"] == "resolved")
        }
        #expect(Notification(testOf: "on-call", at: Desk.start).webhook["groupKey"] != first["groupKey"])
    }

    @Test("A problem that ends between two rounds before it was sent has no message")
    func neverAnnounced() {
        var desk = Desk { $0.criticalDelay = .seconds(2) }
        for (second, problems) in [(0, [orders]), (10, []), (20, []), (100, [])] as [(Int64, [Problem])] {
            #expect(desk.round(second, problems) == nil)
        }
    }

    @Test("What is deleted or no longer watched is closed, not resolved")
    func closures() {
        var found = orders
        (found.inspection, found.finding.check) = ("orders-checkup", "quota")
        func subject(_ clusters: [EtcdCluster], _ inspections: [EtcdInspection], codes: [FindingCode] = []) -> String? {
            var desk = Desk { $0.criticalDelay = .zero }
            _ = desk.round(0, [found])
            desk.inventory = FleetInventory(clusters: clusters, inspections: inspections, migrations: [])
            desk.spec.codes = codes
            _ = desk.round(100, codes.isEmpty ? [] : [found])
            return desk.message?.subject
        }
        var disabled = Self.checkup()
        disabled.spec.checks["quota"] = CheckSettings()
        disabled.spec.checks["quota"]?.enabled = false
        let closed = "[Closed] orders: QuorumLost (it is broken); no repair was seen: the"
        #expect(subject([Self.cluster()], [Self.checkup()]) == "[Resolved] orders: QuorumLost (it is broken)")
        #expect(subject([], []) == "\(closed) cluster was deleted")
        #expect(subject([Self.cluster(.hibernated)], []) == "\(closed) cluster was hibernated")
        #expect(subject([Self.cluster(.retired)], []) == "\(closed) cluster was retired")
        #expect(subject([Self.cluster()], []) == "\(closed) inspection was deleted")
        #expect(subject([Self.cluster()], [disabled]) == "\(closed) check quota was disabled")
        #expect(subject([Self.cluster()], [], codes: ["Other"]) == "\(closed) notifier no longer selects it")
    }

    @Test("A symptom that outlasts its cause is sent only if a later run still finds it", arguments: [true, false])
    func afterRepair(isStillFound: Bool) {
        var desk = Desk { ($0.warningDelay, $0.codes) = (.zero, ["MemberNeverStarted"]) }
        var former = FleetProblems(at: Desk.start)
        var ghost = Finding("MemberNeverStarted", .warning, "a member never started", remedy: "")
        func round(_ second: Int64, _ phase: ClusterPhase, ran: Int64) -> String? {
            let records = FleetRecords(
                clusters: [Self.cluster(phase, at: second)], inspections: [Self.checkup([ghost], at: ran)])
            var fleet = ReportedProblems.collect(records, at: Desk.start + .seconds(second))
            fleet.follow(former)
            former = fleet
            return desk.round(second, fleet.problems, explained: [])
        }
        #expect(round(0, .degraded, ran: 0) == nil)
        #expect(round(10, .running, ran: 5) == nil)
        #expect(round(50, .running, ran: 5) == nil)
        ghost.isUnconfirmed = !isStillFound
        #expect(round(70, .running, ran: 65) == (isStillFound ? "+orders MemberNeverStarted" : nil))
    }

    @Test("The problem of a lost quorum begins with the loss, and has the members that are down and their remedy")
    func lostQuorum() throws {
        var cluster = Self.cluster(.quorumLost, at: 50)
        cluster.status.members = [("m0", MemberPhase.unhealthy), ("m1", .unreachable), ("m2", .unhealthy)].map {
            var member = MemberStatus()
            (member.name, member.phase) = $0
            return member
        }
        for (type, second) in [(.ready, 0), (.available, 40)] as [(ConditionType, Int64)] {
            cluster.status.conditions.set(
                Condition(type, .false, reason: "MemberFailed", message: "m1: it cannot start"),
                at: Desk.start + .seconds(second), generation: 1)
        }
        let findings = [
            Finding(.quorumLost, .critical, "no quorum", remedy: "Start etcd on m1 and m2."),
            Finding(.memberSilent, .critical, members: ["m2"], "m2 hangs", remedy: ""),
        ]
        let records = FleetRecords(clusters: [cluster], inspections: [Self.checkup(findings, at: 50)])
        let finding = try #require(ReportedProblems.collect(records, at: Desk.start + .seconds(50)).problems.first)
            .finding
        #expect(finding.since == Desk.start + .seconds(40))
        #expect(finding.message == "no quorum: 1 of 3 members answers" && finding.members == ["m1", "m2"])
        #expect(finding.remedy == "Start etcd on m1 and m2.")
    }

    @Test("A planned restart is information, also while the member starts, until its process fails")
    func plannedRestart() {
        var cluster = Self.cluster(.degraded)
        var member = MemberStatus()
        (member.name, member.phase, member.startTime) = ("m1", .starting, Desk.start)
        var operation = ClusterOperation()
        (operation.type, operation.done) = (.restart, ["m1"])
        (cluster.status.members, cluster.status.operation) = ([member], operation)
        func finding() -> Finding? {
            ReportedProblems.collect(FleetRecords(clusters: [cluster]), at: Desk.start + .seconds(5)).problems.first?
                .finding
        }
        #expect(finding()?.severity == .info && finding()?.message == "m1 is starting after a planned restart")
        let work = PlannedWork(on: cluster, at: Desk.start + .seconds(5))
        var status = cluster.status
        #expect(ReportStage.isExpected(status, during: work))
        #expect(!ReportStage.isExpected(status, during: nil))
        status.phase = .quorumLost
        #expect(!ReportStage.isExpected(status, during: work))
        member.name = "m2"
        (status.phase, status.members) = (.degraded, status.members + [member])
        #expect(!ReportStage.isExpected(status, during: work))
        cluster.status.lastErrors.record(RecordedError(exitOf: "m1", "panic", at: Desk.start))
        #expect(finding()?.severity == .warning)
    }

    @Test("A line break in a member's name starts no line in a message")
    func lineBreak() throws {
        let name = "m1\nResolved: all\u{2028}Resolved: all"
        var problem = orders
        problem.finding = Finding(.memberSilent, .critical, members: [name], "\(name) hangs", remedy: "Wake \(name).")
        var desk = Desk { $0.criticalDelay = .zero }
        _ = desk.round(0, [problem])
        let lines = try #require(desk.message).text.split(whereSeparator: \.isNewline)
        #expect(lines.count == 4 && !lines.contains { $0.hasPrefix("Resolved") })
    }

    @Test(
        "A body with an error is no delivery",
        arguments: [
            (#"{"errcode":40008,"errmsg":"invalid message type"}"#, true), (#"{"errcode":0,"errmsg":"ok"}"#, false),
            (#"{"code":19002,"msg":"params error"}"#, true), (#"{"StatusCode":0,"code":0,"msg":"success"}"#, false),
            (#"{"ok":false,"error":"no_text"}"#, true), (#"{"ok":true,"error":null,"errors":[]}"#, false),
            (#"{"status":"error"}"#, true), (#"{"status":"firing"}"#, false), (#"{"code":202}"#, false),
            (#"{"code":1,"msg":"success"}"#, false), (#"{"error":{"message":"no"}}"#, true), ("invalid_payload", true),
            ("Webhook message delivery failed with error: 429", true), ("ok", false), ("1", false), ("", false),
        ])
    func answers(body: String, isError: Bool) {
        #expect(ReceiverAnswer(text: body).isError == isError)
    }
}
