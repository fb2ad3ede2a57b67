import Model
import Testing

@testable import Controller
@testable import Plans

/// What a receiver gets, round by round.
@Suite("Plans of notifiers")
struct NotifierPlanTests {
    private typealias Desk = NotifierDesk

    private let lost = Desk.problem("orders", "QuorumLost")
    private let old = Desk.problem("orders", "BackupOverdue", .warning)

    @Test("A problem is sent after its delay, again after the interval, and its end once")
    func life() {
        var desk = Desk()
        #expect(desk.round(0, [lost]) == nil)
        #expect(desk.round(20, [lost]) == nil)
        #expect(desk.round(30, [lost]) == "+orders QuorumLost")
        #expect(desk.round(40, [lost]) == nil)
        #expect(desk.round(4 * 3600 + 29, [lost]) == nil)
        #expect(desk.round(4 * 3600 + 30, [lost]) == "~orders QuorumLost")
        #expect(desk.round(5 * 3600, []) == nil)
        #expect(desk.round(5 * 3600 + 30, []) == "-orders QuorumLost")
        #expect(desk.status.alerts.isEmpty)
        #expect(desk.round(5 * 3600 + 100, []) == nil)
    }

    @Test("A problem that ends before its delay or returns at once causes no message")
    func flapping() {
        var desk = Desk()
        for second in stride(from: Int64(0), to: 600, by: 40) {
            #expect(desk.round(second, [lost]) == nil)
            #expect(desk.round(second + 20, []) == nil)
        }
        _ = desk.round(1000, [lost])
        #expect(desk.round(1030, [lost]) == "+orders QuorumLost")
        #expect(desk.round(1100, []) == nil)
        #expect(desk.round(1110, [lost]) == nil)
        #expect(desk.round(1200, [lost]) == nil)
    }

    @Test("A problem that returns at once is not sent again, also if no ends are sent")
    func returnWithoutEnds() {
        var desk = Desk { $0.sendResolved = false }
        _ = desk.round(0, [lost])
        #expect(desk.round(30, [lost]) == "+orders QuorumLost")
        #expect(desk.round(100, []) == nil)
        #expect(desk.status.waiting == 0)
        #expect(desk.round(110, [lost]) == nil)
        #expect(desk.round(200, [lost]) == nil)
        #expect(desk.round(300, []) == nil)
        #expect(desk.round(330, []) == nil)
        #expect(desk.status.alerts.isEmpty)
    }

    @Test("Problems of one cluster, and those of one minute, are one message")
    func grouping() {
        var desk = Desk()
        let other = Desk.problem("billing", "QuorumLost")
        _ = desk.round(0, [lost, old])
        #expect(desk.round(30, [lost, old, other]) == "+orders BackupOverdue, +orders QuorumLost")
        #expect(desk.round(70, [lost, old, other]) == nil)
        #expect(desk.round(90, [lost, old, other]) == "+billing QuorumLost")
    }

    @Test("A receiver that is down gets everything later, also what has ended meanwhile")
    func outage() {
        var desk = Desk()
        _ = desk.round(0, [lost])
        #expect(desk.round(30, [lost], accepts: false) == "refused")
        #expect(desk.round(600, [], accepts: false) == nil)
        #expect(desk.round(700, [], accepts: false) == "refused")
        #expect(desk.status.alerts.count == 1)
        #expect(desk.round(800, []) == "-orders QuorumLost")
        #expect(
            desk.message?.subject
                == "[Missed] orders: QuorumLost (it is broken); it ended before a message could be delivered")
        #expect(desk.status.alerts.isEmpty)
    }

    @Test("A message about a machine waits for its receiver also while a new controller has not asked the machine yet")
    func restart() {
        var desk = Desk()
        _ = desk.round(0, Desk.silent("a"))
        #expect(desk.round(600, Desk.silent("a"), accepts: false) == "refused")
        #expect(desk.round(700, [], unknown: [Problem.ID(code: .hostSilent)]) == nil)
        #expect(desk.round(710, []) == nil)
        #expect(desk.round(740, []) == "- HostSilent a")
    }

    @Test("While the state of a cluster is unknown, its problems have not ended")
    func unknown() {
        var desk = Desk()
        _ = desk.round(0, [lost])
        _ = desk.round(30, [lost])
        #expect(desk.round(100, [], uncertain: ["orders"]) == nil)
        #expect(desk.round(900, [], uncertain: ["orders"]) == nil)
        #expect(desk.round(1000, []) == nil)
        #expect(desk.round(1030, []) == "-orders QuorumLost")
    }

    @Test("While the state of a cluster is unknown, a message has only problems that are still seen")
    func unseen() {
        var desk = Desk()
        let degraded = Desk.problem("orders", "ClusterDegraded", .warning)
        _ = desk.round(0, [degraded])
        #expect(desk.round(300, [lost], uncertain: ["orders"]) == nil)
        #expect(desk.round(330, [lost], uncertain: ["orders"]) == "+orders QuorumLost")
        #expect(desk.round(900, [lost], uncertain: ["orders"]) == nil)
        #expect(desk.status.waiting == 0)
        #expect(desk.round(1000, [lost, degraded]) == "+orders ClusterDegraded")
    }

    @Test("A problem that a worse one explains has not ended")
    func explained() {
        var desk = Desk { $0.warningDelay = .zero }
        let degraded = Desk.problem("orders", "ClusterDegraded", .warning)
        #expect(desk.round(0, [degraded]) == "+orders ClusterDegraded")
        #expect(desk.round(100, [lost], explained: [degraded]) == nil)
        #expect(desk.round(130, [lost], explained: [degraded]) == "+orders QuorumLost")
        #expect(desk.round(400, [degraded]) == nil)
        #expect(desk.round(430, [degraded]) == "-orders QuorumLost")
        #expect(desk.round(500, []) == nil)
        #expect(desk.round(530, []) == "-orders ClusterDegraded")
    }

    @Test("A problem that a worse one explained until now is sent only if it lasts")
    func remainder() {
        var degraded = Desk.problem("orders", "ClusterDegraded", .warning)
        degraded.finding.since = Desk.start - .seconds(3600)
        var (lasting, passing) = (Desk(), Desk())
        #expect(lasting.round(0, [degraded]) == nil)
        #expect(lasting.round(30, [degraded]) == "+orders ClusterDegraded")
        #expect(passing.round(0, [degraded]) == nil)
        #expect(passing.round(10, []) == nil)
        #expect(passing.status.alerts.isEmpty)
    }

    @Test("A problem that becomes critical is sent again at once")
    func escalation() {
        var desk = Desk { $0.warningDelay = .zero }
        #expect(desk.round(0, [old]) == "+orders BackupOverdue")
        #expect(desk.round(100, [Desk.problem("orders", "BackupOverdue")]) == "+orders BackupOverdue")
        #expect(desk.round(200, [old]) == nil)
    }

    @Test("The alert with the lower severity ends when the higher one is sent, or with the problem")
    func formerSeverity() {
        let worse = Desk.problem("orders", "BackupOverdue")
        var desk = Desk { ($0.warningDelay, $0.sendResolved) = (.zero, true) }
        _ = desk.round(0, [old])
        #expect(desk.round(100, [worse], accepts: false) == "refused")
        #expect(desk.status.alerts.map(\.severity) == [.critical])
        #expect(desk.status.alerts.map(\.formerSeverity) == [.warning])
        var (ending, explained, silenced) = (desk, desk, desk)
        #expect(desk.round(130, [worse]) == "+orders BackupOverdue")
        #expect(desk.status.alerts.map(\.formerSeverity) == [nil])
        _ = ending.round(130, [])
        #expect(ending.status.alerts.map(\.severity) == [.warning])
        #expect(ending.round(500, []) == "-orders BackupOverdue")
        // The receiver still knows the warning.
        #expect(explained.round(130, [], explained: [worse]) == nil)
        #expect(silenced.round(130, [Desk.problem("orders", "BackupOverdue", work: "maintenance")]) == nil)
        for var desk in [explained, silenced] {
            #expect(desk.status.alerts.map(\.severity) == [.warning])
            #expect(desk.round(500, []) == nil)
            #expect(desk.round(530, []) == "-orders BackupOverdue")
        }
    }

    @Test("A repeated message has the present severity, and a problem that becomes worse again is sent at once")
    func presentSeverity() {
        let worse = Desk.problem("orders", "BackupOverdue")
        var desk = Desk()
        _ = desk.round(0, [worse])
        #expect(desk.round(30, [worse]) == "+orders BackupOverdue")
        #expect(desk.round(100, [old]) == nil)
        #expect(desk.round(4 * 3600 + 30, [old]) == "~orders BackupOverdue")
        #expect(desk.status.alerts.map(\.severity) == [.warning])
        #expect(desk.round(4 * 3600 + 100, [worse]) == "+orders BackupOverdue")
        #expect(desk.status.alerts.map(\.severity) == [.critical])
    }

    @Test("A severity that the receiver never got is forgotten when the problem becomes less severe")
    func relief() {
        let worse = Desk.problem("orders", "BackupOverdue")
        var desk = Desk()
        _ = desk.round(0, [worse])
        #expect(desk.round(20, [old]) == nil)
        #expect(desk.round(40, [old]) == nil)
        #expect(desk.round(600, [old]) == "+orders BackupOverdue")
        #expect(desk.round(700, [worse], accepts: false) == "refused")
        #expect(desk.round(710, [old]) == nil)
        #expect(desk.status.alerts.map(\.severity) == [.warning])
        #expect(desk.status.alerts.map(\.formerSeverity) == [nil])
    }

    @Test("A critical problem is sent although more warnings are open than a status can hold")
    func capacity() {
        var desk = Desk { $0.warningDelay = .zero }
        let warnings = (0...NotifierPlan.capacity).map { Desk.problem("c\($0)", "BackupOverdue", .warning) }
        _ = desk.round(0, warnings)
        #expect(desk.status.alerts.count == NotifierPlan.capacity)
        #expect(desk.round(70, warnings + [lost]) == nil)
        #expect(desk.round(100, warnings + [lost]) == "+orders QuorumLost")
        #expect(desk.status.alerts.count == NotifierPlan.capacity + 1)
    }

    @Test("A clock that ran ahead and was corrected delays no message")
    func clock() {
        var desk = Desk()
        _ = desk.round(7200, [lost])
        #expect(desk.round(0, [lost]) == nil)
        #expect(desk.round(30, [lost]) == "+orders QuorumLost")
        desk.status.deliveredTime = Desk.start + .seconds(7200)
        let both = [lost, Desk.problem("billing", "QuorumLost")]
        #expect(desk.round(100, both) == nil)
        #expect(desk.round(130, both) == "+billing QuorumLost")
        // An Alertmanager refuses alerts that end before they begin.
        _ = desk.round(9000, both + [Desk.problem("stock", "QuorumLost")])
        _ = desk.round(9030, both + [Desk.problem("stock", "QuorumLost")])
        _ = desk.round(200, [])
        #expect(desk.status.alerts.count == 3)
        #expect(desk.status.alerts.allSatisfy { ($0.since ?? Desk.start) <= ($0.endTime ?? Desk.start) })
    }

    @Test("Silences delay messages, and their end is sent after the silence")
    func silence() {
        var silence = NotifierSilence()
        silence.clusters = ["orders"]
        silence.until = Desk.start + .seconds(1000)
        var desk = Desk {
            $0.silences = [silence]
            $0.sendResolved = true
        }
        let other = Desk.problem("billing", "QuorumLost")
        _ = desk.round(0, [lost, other])
        #expect(desk.round(500, [lost, other]) == "+billing QuorumLost")
        #expect(desk.round(1000, [lost, other]) == nil)
        #expect(desk.round(1030, [lost, other]) == "+orders QuorumLost")
        silence.until = Desk.start + .seconds(3000)
        desk.spec.silences = [silence]
        #expect(desk.round(2000, [other]) == nil)
        #expect(desk.round(3000, [other]) == nil)
        #expect(desk.round(3030, [other]) == "-orders QuorumLost")
    }

    @Test("Declared work explains problems as long as it lasts")
    func work() {
        var desk = Desk { $0.warningDelay = .zero }
        let disturbed = Desk.problem("orders", "ClusterDegraded", .warning, work: "the upgrade to 3.5.26")
        #expect(desk.round(0, [disturbed]) == nil)
        #expect(desk.round(100, [Desk.problem("orders", "ClusterDegraded", .warning)]) == "+orders ClusterDegraded")
        // A problem that returns during the work has not ended.
        #expect(desk.round(200, []) == nil)
        #expect(desk.round(210, [disturbed]) == nil)
        #expect(desk.round(300, [disturbed]) == nil)
        #expect(desk.round(400, []) == nil)
        #expect(desk.round(430, []) == "-orders ClusterDegraded")
    }

    @Test("Each silent machine is sent, and those of a whole site are one message")
    func machines() {
        var desk = Desk()
        _ = desk.round(0, Desk.silent("a"))
        #expect(desk.round(600, Desk.silent("a")) == "+ HostSilent a")
        #expect(desk.round(700, Desk.silent("a", "b")) == nil)
        #expect(desk.round(900, Desk.silent("a", "b", "c", "d")) == nil)
        let message = desk.round(1300, Desk.silent("a", "b", "c", "d"))
        #expect(message == "+ HostSilent b, + HostSilent c, + HostSilent d")
        #expect(desk.round(1400, Desk.silent("b", "c", "d")) == nil)
        #expect(desk.round(1430, Desk.silent("b", "c", "d")) == "- HostSilent a")
    }

    @Test("A window is a silence that recurs")
    func window() throws {
        var silence = NotifierSilence()
        var window = MaintenanceWindow()
        (window.schedule, window.duration) = ("0 3 * * *", .seconds(3600))
        silence.window = window
        let midnight = try #require(Timestamp("2026-12-22T00:00:00Z"))
        let active = (0..<24).filter { silence.isActive(at: midnight + .seconds(Int64($0) * 3600 + 60)) }
        #expect(active == [3])
    }

    @Test("The selection of clusters, severities and codes")
    func selection() {
        let gold = Desk.problem("orders", "QuorumLost", labels: ["tier": "gold"])
        let controller = Problem(
            id: Problem.ID(code: "HostSilent"), finding: Finding("HostSilent", .critical, "", remedy: ""))
        let all = [gold, Desk.problem("billing", "QuorumLost"), old, controller]
        func sent(_ change: (inout EtcdNotifierSpec) -> Void) -> String? {
            var desk = Desk {
                ($0.criticalDelay, $0.warningDelay) = (.zero, .zero)
                change(&$0)
            }
            return desk.round(0, all)
        }
        #expect(sent { $0.clusterSelector = ["tier": "gold"] } == "+orders QuorumLost")
        #expect(sent { $0.codes = ["BackupOverdue"] } == "+orders BackupOverdue")
        #expect(sent { $0.severity = .critical } == "+ HostSilent, +billing QuorumLost, +orders QuorumLost")
        #expect(sent { $0.namespaces = ["team-a"] } == nil)
    }
}
