import ControllerRuntime
import Model
import Plans

/// Sends each notifier's receiver what it is to know.
struct NotifierReconciler: StageReconciler {
    typealias Decider = NotifierStep
    typealias Object = EtcdNotifier

    let problems: ProblemBoard
    let delivery: @Sendable (EtcdNotifier) -> NotifierDelivery
    /// Returns the URL of this controller; empty if it is unknown.
    let controllerURL: @Sendable () -> String
    let events: EventRecorder

    func facts(of notifier: EtcdNotifier, in _: Timestamp) async -> NotifierStep.Facts {
        guard NotifierStep.needsFleet(notifier) else { return NotifierStep.Facts(fleet: .success(nil)) }
        do {
            return NotifierStep.Facts(fleet: .success(try await problems.current()))
        } catch {
            // A test message is sent all the same.
            return NotifierStep.Facts(fleet: .failure(error))
        }
    }

    func perform(
        _ effect: NotifierStep.Effect, for notifier: EtcdNotifier, noting facts: inout NotifierStep.Facts
    ) async throws {
        let name: String = notifier.metadata.name
        switch effect {
        case .sendTest(let id):
            facts.answer = .tested(id: id, try await send(Notification(testOf: name, at: .now), by: notifier))
        case .send(let plan):
            var message: Notification = Notification(plan.batch, of: name, plan.open, at: .now)
            let result: Result<NotifierReceipt, any Error> = try await send(message, by: notifier)
            if case .success(let receipt) = result { message.items.removeAll { receipt.unsent.contains($0.alert.id) } }
            facts.answer = .sent(plan, result, subject: message.subject)
        }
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

    /// Throws only if the pass is cancelled, which is no failure of the receiver.
    private func send(
        _ message: Notification, by notifier: EtcdNotifier
    ) async throws -> Result<NotifierReceipt, any Error> {
        var message: Notification = message
        message.dashboard = DashboardLink(for: notifier.spec, controller: controllerURL())
        do {
            return .success(try await delivery(notifier).send(message, by: notifier.spec))
        } catch  where !(error is CancellationError) {
            return .failure(error)
        }
    }
}
