import ControllerRuntime
import Model
import Plans
import Store

/// Sends each notifier's receiver what it is to know.
struct NotifierReconciler: Reconciler {
    /// The waits after failed attempts.
    private static let retries: Backoff = Backoff(first: .seconds(10), cap: .seconds(300))

    let problems: ProblemBoard
    /// The delivery for a notifier.
    let delivery: @Sendable (EtcdNotifier) -> NotifierDelivery
    /// Returns the URL of this controller; empty if it is unknown.
    let controllerURL: @Sendable () -> String
    let events: EventRecorder

    /// Compares the problems of the fleet with what the receiver knows, and sends the difference when it is due.
    func reconcile(_ notifier: inout EtcdNotifier) async throws -> Outcome {
        guard notifier.metadata.deletionTimestamp == nil else { return .settled }
        if notifier.status.observedGeneration != notifier.metadata.generation { notifier.status.retryTime = nil }
        notifier.status.observedGeneration = notifier.metadata.generation
        try await test(&notifier)
        guard !notifier.spec.suspend else {
            set(.unknown, "Suspended", "no messages are sent because spec.suspend is true", in: &notifier)
            // Nothing fails and nothing waits until the notifier is resumed.
            (notifier.status.failures, notifier.status.retryTime, notifier.status.waiting) = (0, nil, 0)
            return .settled
        }
        guard let fleet = try await problems.current() else {
            return .again(after: .seconds(1), because: "the problems of the fleet are being collected")
        }
        var plan = NotifierPlan(notifier.spec, notifier.status, fleet)
        let batch = plan.batch
        if !batch.isEmpty, plan.earliestTime(notifier.status) <= .now {
            try await deliver(batch, &plan, of: &notifier)
        }
        notifier.status.alerts = plan.alerts
        notifier.status.open = Int64(plan.open.count)
        notifier.status.silenced = Int64(plan.silenced.count)
        notifier.status.waiting = Int64(plan.waiting)
        let isUntried = notifier.status.deliveredTime == nil && notifier.status.failures == 0
        let ready = notifier.status.conditions[.ready]
        if ready?.reason == "Suspended" || isUntried && ready?.status ?? .unknown == .unknown {
            let period = isUntried ? "yet" : "since the notifier was resumed"
            set(
                .unknown, "NothingSent",
                "no message was sent \(period); run `lodestone notifier test \(notifier.metadata.name)`",
                in: &notifier)
        }
        return .again(after: ProblemBoard.interval, because: "the problems of the fleet are compared again")
    }

    /// Whether only the times of alerts changed that an Alertmanager gets again and again.
    func isRoutine(_ notifier: EtcdNotifier, since base: EtcdNotifier) -> Bool {
        guard notifier.spec.alertmanager != nil else { return false }
        var quiet = notifier.status
        let old = base.status
        Routine.keep(old.deliveredTime, in: &quiet.deliveredTime)
        quiet.deliveredMessage = old.deliveredMessage
        // The error of a replica that is away may contain how long it took.
        Routine.keep(wordingOf: old.conditions, in: &quiet.conditions)
        guard quiet.alerts.count == old.alerts.count else { return false }
        for index in quiet.alerts.indices {
            Routine.keep(old.alerts[index].deliveredTime, in: &quiet.alerts[index].deliveredTime)
        }
        return quiet == old
    }

    // MARK: Sending

    private func deliver(
        _ batch: NotifierPlan.Batch, _ plan: inout NotifierPlan, of notifier: inout EtcdNotifier
    ) async throws {
        var message = Notification(batch, of: notifier.metadata.name, plan.open, at: .now)
        do {
            let answer = try await send(message, by: notifier)
            plan.noteDelivery(of: batch.without(answer.unsent), toAll: answer.isFromAll)
            if let failure = answer.failure { throw failure }
            message.items.removeAll { answer.unsent.contains($0.alert.id) }
            noteSuccess(answer.text, in: &notifier)
            notifier.status.deliveredTime = .now.wholeSeconds
            notifier.status.deliveredMessage = message.subject
            if !(batch.new.isEmpty && batch.ended.isEmpty) {
                events.normal(notifier, "Notified", message.subject)
            }
        } catch  where !(error is CancellationError) {
            noteFailure(error, in: &notifier)
        }
    }

    private func send(_ message: Notification, by notifier: EtcdNotifier) async throws -> NotifierDelivery.Answer {
        var message = message
        message.dashboard = DashboardLink(for: notifier.spec, controller: controllerURL())
        return try await delivery(notifier).send(message, by: notifier.spec)
    }

    /// Sends a test message if a user asked for one.
    private func test(_ notifier: inout EtcdNotifier) async throws {
        guard let id = notifier.metadata.annotations[EtcdNotifier.testKey] else { return }
        notifier.metadata.annotations[EtcdNotifier.testKey] = nil
        var test = NotifierTest()
        test.id = id
        do {
            let message = Notification(testOf: notifier.metadata.name, at: .now)
            test.message = try await send(message, by: notifier).text
            test.isDelivered = true
            noteSuccess(test.message, in: &notifier)
        } catch  where !(error is CancellationError) {
            test.message = "\(error)"
            set(.false, "TestFailed", "the test message was not delivered: \(test.message)", in: &notifier)
        }
        test.completionTime = .now.wholeSeconds
        notifier.status.test = test
    }

    private func noteSuccess(_ answer: String, in notifier: inout EtcdNotifier) {
        if notifier.status.failures > 0 {
            events.normal(notifier, "DeliveryResumed", "messages are delivered again: \(answer)")
        }
        (notifier.status.failures, notifier.status.retryTime) = (0, nil)
        set(.true, "Delivered", answer, in: &notifier)
    }

    private func noteFailure(_ error: any Error, in notifier: inout EtcdNotifier) {
        notifier.status.failures += 1
        notifier.status.retryTime = (.now + Self.retries.delay(afterFailures: notifier.status.failures)).wholeSeconds
        let message = "\(error)"
        if notifier.status.failures == 1 { events.warning(notifier, "DeliveryFailed", message) }
        set(.false, "DeliveryFailed", "messages wait and are sent again: \(message)", in: &notifier)
    }

    private func set(
        _ status: ConditionStatus, _ reason: String, _ message: String, in notifier: inout EtcdNotifier
    ) {
        notifier.status.conditions.set(
            Condition(.ready, status, reason: reason, message: message), at: .now,
            generation: notifier.metadata.generation)
    }
}
