import Model
import Testing

@testable import Plans

/// The order in which a step's record, events and effects take place, and what is left after a failure.
struct StageDriverTests {
    /// Takes the steps that its pass lists; its facts are the effects that have succeeded.
    enum Scripted: Stage {
        static func step(_ record: Int, _ done: [String], in script: inout [Step<Int, String>]) -> Step<Int, String> {
            var step = script.removeFirst()
            if !done.isEmpty { step.normal("after \(done.joined(separator: ", "))", "") }
            return step
        }

        static func note(_ effect: String, in done: inout [String]) { done.append(effect) }
    }

    private static let problem = AccessProblem(reason: "Broken", description: "broken")

    private static func step(_ record: Int, _ change: (inout Step<Int, String>) -> Void = { _ in }) -> Step<Int, String>
    {
        var step = Step<Int, String>(record)
        step.effects = ["a", "b"]
        step.normal("event", "")
        change(&step)
        return step
    }

    /// The turns, each with the record at that moment.
    private static func turns(_ steps: [Step<Int, String>], failing: String? = nil) -> [String] {
        var (driver, record, script, turns) = (StageDriver<Scripted>(), 0, steps, [String]())
        while true {
            switch driver.next(&record, &script) {
            case .read: if failing == "read" { driver.fail(with: problem) } else { driver.take([]) }
            case .perform(let effect, let facts):
                turns.append("\(effect) \(record)")
                if effect == failing { driver.fail(with: problem) } else { driver.take(facts) }
            case .record(let events): turns += events.map { "\($0.reason) \(record)" }
            case .end(.success(let outcome)): return turns + ["\(outcome == nil ? "continues" : "ends") \(record)"]
            case .end(.failure): return turns + ["fails \(record)"]
            }
        }
    }

    @Test(
        "A step says whether its record counts if an effect fails",
        arguments: [
            (true, nil, ["event 1", "a 1", "b 1", "continues 1"]), (true, "a", ["event 1", "a 1", "fails 1"]),
            (false, nil, ["a 0", "b 0", "event 1", "continues 1"]), (false, "b", ["a 0", "b 0", "fails 0"]),
            (true, "read", ["fails 0"]),
        ] as [(Bool, String?, [String])])
    func order(counts: Bool, failing: String?, expected: [String]) {
        #expect(Self.turns([Self.step(1) { $0.countsIfEffectFails = counts }], failing: failing) == expected)
    }

    @Test("A step that fails keeps its record, and its effects are performed")
    func failure() {
        #expect(Self.turns([Self.step(1) { $0.failure = Self.problem }]) == ["event 1", "a 1", "b 1", "fails 1"])
    }

    @Test("A step is asked again with the effects that have succeeded, unless it ends the pass")
    func rounds() {
        var first = Self.step(1) { $0.isAskedAgain = true }
        #expect(Self.turns([first, Step(2)]) == ["event 1", "a 1", "b 1", "after a, b 2", "continues 2"])
        first.next = .settled
        #expect(Self.turns([first, Step(2)]) == ["event 1", "a 1", "b 1", "ends 1"])
    }
}
