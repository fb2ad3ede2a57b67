import Model
import TestSupport
import Testing

@testable import ControllerRuntime

struct WorkQueueStateTests {
    private typealias State = WorkQueueState<String, ManualClock.Instant>

    private static func moment(_ seconds: Int) -> ManualClock.Instant {
        ManualClock.Instant(offset: .seconds(seconds))
    }

    @Test("New keys run only up to their limit, delay no other key, and leave their line when they change")
    func newKeys() {
        var state = State()
        func next() -> String? { state.next(at: Self.moment(0), newLimit: 1) }
        for key in ["a", "b", "c"] { state.add(key, .new) }
        state.add("old", .routine)
        let first = [next(), next(), next()]
        #expect(first == ["a", "old", nil])
        state.noteWaiting(at: Self.moment(1))
        state.noteWaiting(at: Self.moment(2))
        #expect(state.newCount == 2 && state.waitingSince.new == Self.moment(1) && state.waitingSince.known == nil)
        state.add("c", .urgent)
        state.finish("a", .rest)
        let second = [next(), next(), next()]
        #expect(second == ["b", "c", nil])
        state.noteWaiting(at: Self.moment(3))
        #expect(state.newCount == 0 && state.waitingCount == 0 && state.waitingSince.new == nil)
    }

    @Test("While a client creates hundreds of keys, four begin each second, and all of them afterwards")
    func filling() {
        var state = State()
        func at(_ milliseconds: Int) -> ManualClock.Instant { ManualClock.Instant(offset: .milliseconds(milliseconds)) }
        func next(_ milliseconds: Int) -> String? { state.next(at: at(milliseconds)) }
        for index in 0..<200 { state.add("\(index)", .new) }
        state.add("old", .routine)
        state.lastArrival = at(0)
        let during = [next(0), next(0), next(249), next(250), next(250)]
        #expect(during == ["0", "old", nil, "1", nil])
        #expect(state.nextCheck(after: at(250)) == at(500))
        let afterwards = [next(1000), next(1000)]
        #expect(afterwards == ["2", "3"])
        #expect(state.nextCheck(after: at(1000)) == nil)
    }

    /// One operation on a queue, or one expectation.
    enum Step: Sendable, CustomTestStringConvertible {
        case add(String)
        case routine(String)
        case at(String, Int)
        case next(Int, String?)
        case rest(String)
        case again(String, Int)
        case retry(String, Int)
        case forget(String)
        case failures(String, Int)
        case due(Int?)
        case counts(Int, Int, Int)

        var testDescription: String { "\(self)" }
    }

    @Test(
        "A queue returns the right keys in the right order",
        arguments: [
            (
                "a key added often is handed out once",
                [.add("a"), .add("a"), .routine("a"), .next(0, "a"), .next(0, nil)]
            ),
            ("first in, first out", [.add("b"), .add("a"), .next(0, "b"), .next(0, "a")]),
            (
                "a key is not handed out twice at once, but once more afterwards",
                [
                    .add("a"), .next(0, "a"), .add("a"), .add("a"), .next(0, nil), .rest("a"), .next(0, "a"),
                    .rest("a"),
                    .next(0, nil), .counts(0, 0, 0),
                ]
            ),
            ("urgent keys go first", [.routine("r"), .add("u"), .next(0, "u"), .next(0, "r")]),
            (
                "a routine key that becomes urgent changes lines",
                [
                    .routine("r"), .routine("a"), .add("a"), .counts(2, 0, 0), .next(0, "a"), .next(0, "r"),
                    .next(0, nil),
                ]
            ),
            (
                "a key that became urgent and then routine again is returned once",
                [
                    .routine("a"), .add("a"), .next(0, "a"), .rest("a"), .routine("a"), .next(0, "a"), .rest("a"),
                    .next(0, nil),
                ]
            ),
            (
                "a timer hands out its key when it is due, in the order of time",
                [
                    .at("b", 20), .at("a", 10), .due(10), .next(9, nil), .next(10, "a"), .next(19, nil), .next(20, "b"),
                    .due(nil),
                ]
            ),
            (
                "the earlier of two timers counts",
                [.at("a", 20), .at("a", 10), .at("a", 30), .due(10), .counts(0, 0, 1)]
            ),
            (
                "a pass clears the timer, whatever caused it",
                [.at("a", 10), .add("a"), .next(0, "a"), .rest("a"), .due(nil), .next(10, nil)]
            ),
            (
                "the end of a pass sets the timer, unless an earlier one was set meanwhile",
                [
                    .add("a"), .next(0, "a"), .at("a", 5), .again("a", 10), .due(5), .next(5, "a"), .at("a", 20),
                    .again("a", 10), .due(10),
                ]
            ),
            (
                "failures in a row are counted, success forgets them",
                [
                    .add("a"), .next(0, "a"), .retry("a", 1), .failures("a", 1), .next(1, "a"), .retry("a", 2),
                    .failures("a", 2), .next(2, "a"), .again("a", 3), .failures("a", 0), .next(3, "a"), .rest("a"),
                    .counts(0, 0, 0),
                ]
            ),
            (
                "a key that is gone leaves nothing",
                [.add("a"), .next(0, "a"), .at("a", 5), .forget("a"), .due(nil), .counts(0, 0, 0)]
            ),
            (
                "a key that is gone but was added meanwhile comes again",
                [.add("a"), .next(0, "a"), .add("a"), .forget("a"), .next(0, "a"), .rest("a"), .next(0, nil)]
            ),
        ] as [(String, [Step])])
    func steps(name: String, steps: [Step]) {
        var state = State()
        for (index, step) in steps.enumerated() {
            let place: Comment = "\(name), step \(index): \(step)"
            switch step {
            case .add(let key): state.add(key, .urgent)
            case .routine(let key): state.add(key, .routine)
            case .at(let key, let seconds): state.add(key, at: Self.moment(seconds))
            case .next(let seconds, let expected): #expect(state.next(at: Self.moment(seconds)) == expected, place)
            case .rest(let key): state.finish(key, .rest)
            case .again(let key, let seconds): state.finish(key, .again(at: Self.moment(seconds)))
            case .retry(let key, let seconds): state.finish(key, .retry(at: Self.moment(seconds)))
            case .forget(let key): state.finish(key, .forget)
            case .failures(let key, let expected): #expect(state.failures(of: key) == expected, place)
            case .due(let seconds): #expect(state.nextDue == seconds.map(Self.moment), place)
            case .counts(let waiting, let running, let timed):
                #expect(state.waitingCount == waiting, place)
                #expect(state.runningCount == running, place)
                #expect(state.timerCount == timed, place)
            }
        }
    }

    @Test("A routine key gets its turn despite any number of urgent ones")
    func fairness() {
        var state = State()
        state.add("routine", .routine)
        for index in 0..<100 { state.add("urgent\(index)", .urgent) }
        var turns = 0
        while let key = state.next(at: Self.moment(0)), key != "routine" { turns += 1 }
        #expect(turns == 8)
    }

    @Test("Under random use no key runs twice at once and no added key is lost", arguments: 0..<20)
    func randomUse(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        var state = State()
        var wanted: Set<String> = []
        var running: Set<String> = []
        var now = 0
        for _ in 0..<5000 {
            let key = "k\(Int.random(in: 0..<12, using: &random))"
            switch Int.random(in: 0..<10, using: &random) {
            case 0...1:
                state.add(key, .urgent)
                wanted.insert(key)
            case 2:
                state.add(key, .routine)
                wanted.insert(key)
            case 3: state.add(key, at: Self.moment(now + Int.random(in: 0..<20, using: &random)))
            case 4...6:
                if let next = state.next(at: Self.moment(now)) {
                    #expect(running.insert(next).inserted, "\(next) is worked on twice")
                    wanted.remove(next)
                } else {
                    #expect(wanted.isSubset(of: running), "\(wanted.subtracting(running)) are forgotten")
                }
            case 7...8:
                guard let done = running.randomElement(using: &random) else { continue }
                running.remove(done)
                let later = Self.moment(now + Int.random(in: 0..<30, using: &random))
                let dispositions: [State.Disposition] = [.rest, .again(at: later), .retry(at: later), .forget]
                state.finish(done, dispositions[Int.random(in: 0..<4, using: &random)])
            default: now += 1
            }
            #expect(state.runningCount == running.count)
        }
        // At the end every requested key was returned.
        for key in running { state.finish(key, .rest) }
        while let next = state.next(at: Self.moment(now + 100)) {
            wanted.remove(next)
            state.finish(next, .rest)
        }
        #expect(wanted.isEmpty)
        #expect(state.waitingCount == 0 && state.timerCount == 0)
    }

    @Test(
        "The delay doubles with every failure up to its maximum",
        arguments: [(1, 0.5), (2, 1), (3, 2), (8, 64), (9, 120), (1000, 120), (Int.max, 120)]
            as [(Int, Double)])
    func backoff(failures: Int, seconds: Double) {
        #expect(LoopOptions().backoff.delay(afterFailures: failures) == .seconds(seconds))
    }

    @Test("Jitter stays within its share and keeps the mean")
    func jitter() {
        var random = SeededRandom(seed: 7)
        let spans = (0..<10_000).map { _ in Jitter(0.1).applied(to: .seconds(10), using: &random) / .seconds(1) }
        #expect(spans.allSatisfy { (9...11).contains($0) })
        #expect(abs(spans.reduce(0, +) / 10_000 - 10) < 0.02)
        #expect((spans.max() ?? 0) - (spans.min() ?? 0) > 1.9)
    }
}
