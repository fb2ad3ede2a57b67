package import Model

/// Decides when a notifier sends a test message or the batch of its ``NotifierPlan``, and writes its status.
package struct NotifierStep: TimedStage {
    package typealias Record = EtcdNotifier

    package struct Facts: Sendable {
        /// The problems of the fleet; nil while they are collected for the first time, or if they are not needed.
        let fleet: Result<FleetProblems?, any Error>
        /// The answer to the last effect.
        package var answer: Answer?

        package init(fleet: Result<FleetProblems?, any Error>) { self.fleet = fleet }
    }

    package enum Effect: Sendable {
        case sendTest(id: String)
        case send(NotifierPlan)
    }

    package enum Answer: Sendable {
        case tested(id: String, Result<NotifierReceipt, any Error>)
        /// The subject names only the problems that the receiver got.
        case sent(NotifierPlan, Result<NotifierReceipt, any Error>, subject: String)
    }

    /// How often the problems of the fleet are collected and compared.
    package static let interval: Duration = .seconds(10)
    /// The waits after failed attempts.
    private static let retries: Backoff = Backoff(first: .seconds(10), cap: .seconds(300))

    private var step: Step<EtcdNotifier, Effect>
    private let now: Timestamp

    private var notifier: EtcdNotifier { step.record }
    private var status: EtcdNotifierStatus {
        get { step.record.status }
        _modify { yield &step.record.status }
    }

    /// Whether the problems of the fleet must be read.
    package static func needsFleet(_ notifier: EtcdNotifier) -> Bool {
        notifier.metadata.deletionTimestamp == nil && !notifier.spec.suspend
    }

    package static func step(_ notifier: EtcdNotifier, _ facts: Facts, now: Timestamp) -> Step<EtcdNotifier, Effect> {
        var decision: NotifierStep = NotifierStep(step: Step(notifier), now: now)
        let next: Outcome? = decision.advance(by: facts)
        decision.step.next = next
        decision.step.isAskedAgain = next == nil
        return decision.step
    }

    /// Returns nil if it has asked for a message, and continues with the answer.
    private mutating func advance(by facts: Facts) -> Outcome? {
        guard notifier.metadata.deletionTimestamp == nil else { return .settled }
        if status.observedGeneration != notifier.metadata.generation { status.retryTime = nil }
        if let ready = status.conditions[.ready], ready.status == .true,
            ready.observedGeneration != notifier.metadata.generation
        {
            showUntried("since the spec changed")
        }
        status.observedGeneration = notifier.metadata.generation
        if let id = notifier.metadata.annotations[EtcdNotifier.testKey] {
            step.record.metadata.annotations[EtcdNotifier.testKey] = nil
            step.effects.append(.sendTest(id: id))
            return nil
        }
        switch facts.answer {
        case .tested(let id, let result): noteTest(id, result)
        case .sent(var plan, let result, let subject):
            noteDelivery(of: &plan, result, subject: subject)
            return show(plan)
        case nil: break
        }
        guard !notifier.spec.suspend else { return suspend() }
        switch facts.fleet {
        case .failure(let error):
            step.failure = error
            return .settled
        case .success(nil): return .again(after: .seconds(1), because: "the problems of the fleet are being collected")
        case .success(let fleet?):
            let plan: NotifierPlan = NotifierPlan(notifier.spec, status, fleet)
            guard !plan.batch.isEmpty, plan.earliestTime(status) <= now else { return show(plan) }
            step.effects.append(.send(plan))
            return nil
        }
    }

    private mutating func showUntried(_ period: String) {
        set(
            .unknown, "NothingSent",
            "no message was sent \(period); run `lodestone notifier test \(shell: notifier.metadata.name)`")
    }

    /// Nothing fails and nothing waits until the notifier is resumed.
    private mutating func suspend() -> Outcome {
        set(.unknown, "Suspended", "no messages are sent because spec.suspend is true")
        status.failures = 0
        status.retryTime = nil
        status.waiting = 0
        return .settled
    }

    private mutating func show(_ plan: NotifierPlan) -> Outcome {
        status.alerts = plan.alerts
        status.open = Int64(plan.open.count)
        status.silenced = Int64(plan.silenced.count)
        status.waiting = Int64(plan.waiting)
        let isUntried: Bool = status.deliveredTime == nil && status.failures == 0
        let ready: Condition? = status.conditions[.ready]
        if ready?.reason == "Suspended" || isUntried && ready?.status ?? .unknown == .unknown {
            showUntried(isUntried ? "yet" : "since the notifier was resumed")
        }
        return .again(after: Self.interval, because: "the problems of the fleet are compared again")
    }

    // MARK: Answers

    private mutating func noteTest(_ id: String, _ result: Result<NotifierReceipt, any Error>) {
        var test: NotifierTest = NotifierTest()
        test.id = id
        test.completionTime = now.wholeSeconds
        switch result {
        case .success(let receipt):
            test.message = receipt.text
            test.isDelivered = true
            noteSuccess(receipt.text)
        case .failure(let error):
            test.message = "\(error)"
            status.retryTime = advisedTime(after: error) ?? status.retryTime
            set(.false, "TestFailed", "the test message was not delivered: \(test.message)")
        }
        status.test = test
    }

    private mutating func noteDelivery(
        of plan: inout NotifierPlan, _ result: Result<NotifierReceipt, any Error>, subject: String
    ) {
        switch result {
        case .failure(let error): noteFailure(error)
        case .success(let receipt):
            let batch: NotifierPlan.Batch = plan.batch
            plan.noteDelivery(of: batch.without(receipt.unsent), toAll: receipt.isFromAll)
            if let failure = receipt.failure { return noteFailure(failure) }
            noteSuccess(receipt.text)
            status.deliveredTime = now.wholeSeconds
            status.deliveredMessage = subject
            if !(batch.new.isEmpty && batch.ended.isEmpty) { step.normal("Notified", subject) }
        }
    }

    private mutating func noteSuccess(_ answer: String) {
        if status.failures > 0 { step.normal("DeliveryResumed", "messages are delivered again: \(answer)") }
        status.failures = 0
        status.retryTime = nil
        set(.true, "Delivered", answer)
    }

    private mutating func noteFailure(_ error: any Error) {
        status.failures += 1
        let usual: Timestamp = (now + Self.retries.delay(afterFailures: status.failures)).wholeSeconds
        status.retryTime = max(usual, advisedTime(after: error) ?? usual)
        if status.failures == 1 { step.warning("DeliveryFailed", "\(error)") }
        set(.false, "DeliveryFailed", "messages wait and are sent again: \(error)")
    }

    /// The end of the pause that the receiver has asked for, rounded up; nil if it has asked for none.
    private func advisedTime(after error: any Error) -> Timestamp? {
        guard let pause = (error as? any RetryAdvice)?.retryAfter, pause > .zero else { return nil }
        return (now + min(pause, Backoff.longestAdvice) + .nanoseconds(999_999_999)).wholeSeconds
    }

    private mutating func set(_ ready: ConditionStatus, _ reason: String, _ message: String) {
        let generation: Int64? = notifier.metadata.generation
        step.record.status.conditions.set(
            Condition(.ready, ready, reason: reason, message: message), at: now, generation: generation)
    }
}
