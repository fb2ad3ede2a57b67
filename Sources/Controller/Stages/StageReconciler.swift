import ControllerRuntime
import Model
import Plans

/// The worker of a loop whose pass is one stage.
protocol StageReconciler: Reconciler, StageWorker where Decider: TimedStage, Decider.Record == Object {
    var events: EventRecorder { get }
}

extension StageReconciler {
    func reconcile(_ record: inout Object) async throws -> Outcome { try await runStage(&record) }

    /// Takes a record through the stage; each step gets the time at which it is asked.
    func runStage(_ record: inout Object) async throws -> Outcome {
        var now: Timestamp = .now
        return try await run(&record, in: &now, events: events, beforeEachTurn: { $0 = .now }) ?? .settled
    }
}
