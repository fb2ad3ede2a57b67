import Members
import Model

extension ControllerServices {
    /// Creates the reconciler of notifiers, with the one collection of problems that they share.
    func makeNotifierReconciler() -> NotifierReconciler {
        NotifierReconciler(
            problems: makeProblemBoard(),
            delivery: { [store, secretUsers, engine] in
                NotifierDelivery(store: store, secretUsers: secretUsers, engine: engine, notifier: $0)
            },
            events: events)
    }

    func makeProblemBoard() -> ProblemBoard {
        ProblemBoard(store: store) {
            await reportFindings?() ?? findings
        } unknown: {
            // After a start, silent hosts and members without a record are not known yet.
            (local.hosts.expectsAnswers ? [.hostSilent] : []) + (orphans.metrics.isEmpty ? [.orphanMembers] : [])
        }
    }
}
