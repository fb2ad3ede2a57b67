import ControllerRuntime
import Model
import Plans

/// Reads the facts of a stage and performs its effects; it decides nothing and changes no record of its loop.
protocol StageWorker<Decider>: Sendable {
    associatedtype Decider: Stage where Decider.Record: Resource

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
            case .record(let decided): events.record(decided, for: record)
            case .end(let end): return try end.get()
            }
        }
    }
}
