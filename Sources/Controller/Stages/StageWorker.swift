import ControllerRuntime
import Model
import Plans

/// Reads the facts of a stage and performs its effects; it decides nothing and changes no record of its loop.
protocol StageWorker<Decider>: Sendable {
    associatedtype Decider: Stage

    /// Reads only what the state of the record makes necessary, and changes nothing.
    func facts(of record: Decider.Record, in pass: Decider.Pass) async throws -> Decider.Facts

    /// Performs one effect or starts it as a job, and notes its answer if the step needs one.
    func perform(_ effect: Decider.Effect, for record: Decider.Record, noting facts: inout Decider.Facts) async throws
}

extension StageWorker where Decider.Facts == Void {
    func facts(of _: Decider.Record, in _: Decider.Pass) {}
}

extension StageWorker where Decider.Effect == Never {
    func perform(_: Never, for _: Decider.Record, noting _: inout Decider.Facts) {}
}

extension StageWorker {
    /// Takes a record through the stage.
    ///
    /// - Returns: The end of the pass; nil if it continues.
    /// - Throws: The error that ends the pass. The record is stored all the same.
    func run(
        _ record: inout Decider.Record, in pass: inout Decider.Pass, events: EventRecorder,
        beforeEachTurn update: (inout Decider.Pass) -> Void = { _ in }
    ) async throws -> Outcome? where Decider.Record: Resource {
        try await follow(&record, in: &pass, beforeEachTurn: update) { events.record($0, for: $1) }
    }

    /// Runs a stage whose record is not in the store, and therefore has no events.
    func runUnstored(_ record: inout Decider.Record) async throws -> Outcome where Decider: TimedStage {
        var now: Timestamp = .now
        return try await follow(&record, in: &now, beforeEachTurn: { $0 = .now }, report: { _, _ in }) ?? .settled
    }

    private func follow(
        _ record: inout Decider.Record, in pass: inout Decider.Pass,
        beforeEachTurn update: (inout Decider.Pass) -> Void, report: ([StepEvent], Decider.Record) -> Void
    ) async throws -> Outcome? {
        var driver: StageDriver<Decider> = StageDriver()
        while true {
            update(&pass)
            switch driver.next(&record, &pass) {
            case .read:
                do { driver.take(try await facts(of: record, in: pass)) } catch { driver.fail(with: error) }
            case .perform(let effect, var facts):
                do {
                    try await perform(effect, for: record, noting: &facts)
                    driver.take(facts)
                } catch {
                    driver.fail(with: error)
                }
            case .record(let decided): report(decided, record)
            case .end(let end): return try end.get()
            }
        }
    }
}
