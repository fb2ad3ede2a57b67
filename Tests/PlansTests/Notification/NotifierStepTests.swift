import Model
import Testing

@testable import Plans

struct NotifierStepTests {
    private typealias Pass = TimedPass<NotifierStep>

    private struct Refusal: RetryAdvice { var retryAfter: Duration? }

    /// A fleet with one problem, which is due at once.
    private static var fleet: FleetProblems {
        var fleet = FleetProblems(at: Pass.now)
        fleet.problems = [
            Problem(
                id: Problem.ID(namespace: "default", cluster: "orders", code: "QuorumLost"),
                finding: Finding("QuorumLost", .critical, "it is broken", remedy: ""))
        ]
        return fleet
    }

    private static func pass(
        fleet: Result<FleetProblems?, any Error> = .success(fleet), accepts: Bool = true, pause: Duration? = nil,
        _ change: (inout EtcdNotifier) -> Void = { _ in }
    ) -> Pass {
        var notifier = EtcdNotifier()
        notifier.spec.webhook = WebhookReceiver()
        notifier.spec.criticalDelay = .zero
        change(&notifier)
        let result: Result<NotifierReceipt, any Error> =
            accepts ? .success(NotifierReceipt(text: "accepted")) : .failure(Refusal(retryAfter: pause))
        return Pass(notifier, NotifierStep.Facts(fleet: fleet)) { effect, facts in
            switch effect {
            case .sendTest(let id): facts.answer = .tested(id: id, result)
            case .send(let plan): facts.answer = .sent(plan, result, subject: "subject")
            }
        }
    }

    @Test("A delivered message is noted in the status")
    func delivered() {
        let pass = Self.pass()
        #expect(pass.effects == ["send"])
        #expect(pass.reasons == ["Notified"])
        #expect(pass.record.status.deliveredMessage == "subject")
        #expect(pass.record.status.waiting == 0)
    }

    @Test("A refused message waits for the next attempt")
    func refused() {
        let pass = Self.pass(accepts: false)
        #expect(pass.effects == ["send"])
        #expect(pass.reasons == ["DeliveryFailed"])
        #expect(pass.record.status.waiting == 1)
        #expect(pass.record.status.retryTime == Pass.now + .seconds(10))
    }

    @Test(
        "The pause that a receiver asks for lengthens the wait, up to an hour, and is kept",
        arguments: [(1, 10), (60, 60), (1800, 1800), (86_400, 3600)])
    func retryAfter(asked: Int, waited: Int) {
        let status = Self.pass(accepts: false, pause: .seconds(asked)).record.status
        #expect(status.retryTime == Pass.now + .seconds(waited))
        #expect(Self.pass { $0.status = status }.effects == [])
    }

    @Test("A test that succeeds ends the wait after failures, and the waiting message follows in the same pass")
    func testThenMessage() {
        let pass = Self.pass {
            $0.metadata.annotations[EtcdNotifier.testKey] = "7"
            $0.status.failures = 3
            $0.status.retryTime = Pass.now + .seconds(60)
        }
        #expect(pass.effects == ["sendTest", "send"])
        #expect(pass.reasons == ["DeliveryResumed", "Notified"])
        #expect(pass.record.status.test?.id == "7")
        #expect(pass.record.metadata.annotations.isEmpty)
    }

    @Test("A delivery proves nothing about a later spec", arguments: [(2, ConditionStatus.true), (3, .unknown)])
    func edited(generation: Int, expected: ConditionStatus) {
        let pass = Self.pass(fleet: .success(FleetProblems(at: Pass.now))) {
            ($0.metadata.generation, $0.status.deliveredTime) = (Int64(generation), Pass.now)
            $0.status.conditions.set(Condition(.ready, .true, reason: "R", message: ""), at: Pass.now, generation: 2)
        }
        #expect(pass.record.status.conditions[.ready]?.status == expected)
    }

    @Test("A suspended notifier sends only tests")
    func suspended() {
        let pass = Self.pass {
            $0.metadata.annotations[EtcdNotifier.testKey] = "7"
            $0.spec.suspend = true
        }
        #expect(pass.effects == ["sendTest"])
        #expect(pass.record.status.conditions[.ready]?.reason == "Suspended")
    }

    @Test("A test is sent although the fleet cannot be read")
    func unreadableFleet() {
        let pass = Self.pass(fleet: .failure(Refusal())) { $0.metadata.annotations[EtcdNotifier.testKey] = "7" }
        #expect(pass.record.status.test?.isDelivered == true)
        #expect(pass.hasFailed)
    }
}
