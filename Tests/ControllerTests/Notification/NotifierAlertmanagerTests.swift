import Model
import Testing

@testable import Controller
@testable import Plans

/// What the replicas of an Alertmanager get, round by round.
@Suite("Plans of notifiers for an Alertmanager")
struct NotifierAlertmanagerTests {
    private let lost = NotifierDesk.problem("orders", "QuorumLost")

    /// A notifier whose Alertmanager got a critical alert in second 30.
    private func desk(sendResolved: Bool = true) -> NotifierDesk {
        var desk = NotifierDesk {
            ($0.webhook, $0.alertmanager) = (nil, AlertmanagerReceiver())
            $0.sendResolved = sendResolved
        }
        _ = desk.round(0, [lost])
        #expect(desk.round(30, [lost]) == "+orders QuorumLost")
        return desk
    }

    @Test("An Alertmanager gets all open alerts every minute")
    func repetition() {
        var desk = desk()
        #expect(desk.round(40, [lost]) == nil)
        #expect(desk.round(90, [lost]) == "~orders QuorumLost")
        #expect(desk.round(100, []) == nil)
        #expect(desk.round(130, []) == "-orders QuorumLost")
        #expect(desk.status.alerts.isEmpty)
    }

    @Test(
        "The end is sent until all replicas have it, but not longer than they show the alert", arguments: [true, false])
    func end(sendResolved: Bool) {
        var desk = desk(sendResolved: sendResolved)
        #expect(desk.round(100, []) == nil)
        #expect(desk.status.waiting == 1)
        #expect(desk.round(130, [], toAll: false) == "-orders QuorumLost")
        #expect(desk.status.waiting == 0)
        #expect(desk.round(140, [], toAll: false) == nil)
        #expect(desk.round(190, [], toAll: false) == "~orders QuorumLost")
        var (complete, returned) = (desk, desk)
        #expect(complete.round(250, []) == "~orders QuorumLost")
        #expect(complete.status.alerts.isEmpty)
        // A problem that returns is a new one, and is sent only if it lasts.
        #expect(returned.round(200, [lost]) == nil)
        #expect(returned.round(230, [lost]) == "+orders QuorumLost")
        #expect(returned.status.alerts.map(\.endTime) == [nil])
        #expect(desk.round(200, [lost], toAll: false) == nil)
        #expect(desk.round(210, [], toAll: false) == nil)
        #expect(desk.round(230, [lost], toAll: false) == nil)
        #expect(desk.round(4 * 3600 + 99, [], toAll: false) == "~orders QuorumLost")
        #expect(desk.status.alerts.count == 1)
        #expect(desk.round(4 * 3600 + 160, [], toAll: false) == "~orders QuorumLost")
        #expect(desk.status.alerts.isEmpty)
    }

    @Test("An alert that becomes less severe is replaced within a minute, on all replicas")
    func relief() {
        let milder = NotifierDesk.problem("orders", "QuorumLost", .warning)
        var desk = desk()
        #expect(desk.round(40, [milder]) == nil)
        #expect(desk.round(90, [milder], toAll: false) == "~orders QuorumLost")
        #expect(desk.status.alerts.map(\.severity) == [.warning])
        #expect(desk.status.alerts.map(\.formerSeverity) == [.critical])
        #expect(desk.round(150, [milder]) == "~orders QuorumLost")
        #expect(desk.status.alerts.map(\.formerSeverity) == [nil])
        #expect(desk.round(160, [lost]) == "+orders QuorumLost")
        #expect(desk.status.alerts.map(\.severity) == [.critical])
    }
}
