import Synchronization
import System
import Testing

@Suite(.timeLimit(.minutes(5)))
struct LimiterTests {
    @Test(
        "Turns are taken (+ gets one, ! does not), kept (=) and released (-) by name",
        arguments: [
            (1, "+a +a !b -a +b !a"), (2, "+a +b !c -b +c"), (1, "+a =b -a !c -b +c"), (1, "+a -b -b !c"),
            (1, "=a =a -a +b"),
        ])
    func names(limit: Int, script: String) {
        let limiter = Limiter(limit: limit)
        for word in script.split(separator: " ") {
            let name = String(word.dropFirst())
            switch word.first {
            case "=": limiter.keep(name)
            case "-": limiter.release(name)
            default: #expect(limiter.take(name) == word.hasPrefix("+"), "\(word)")
            }
        }
    }

    @Test(
        "No more tasks work at once than there are turns and names",
        arguments: [(3, [nil], 3), (Int.max, ["a"], 1), (Int.max, ["a", "b"], 2), (1, ["a", "b", nil], 1)]
            as [(Int, [String?], Int)])
    func concurrency(limit: Int, names: [String?], most: Int) async throws {
        let limiter = Limiter(limit: limit)
        let tally = Tally()
        try await withThrowingTaskGroup(of: Void.self) { group in
            for number in 0..<60 {
                group.addTask { try await limiter.run(names[number % names.count]) { await tally.work() } }
            }
            try await group.waitForAll()
        }
        #expect(tally.counts.withLock { $0.done } == 60)
        #expect(tally.counts.withLock { $0.most } <= most)
    }

    @Test("Tasks beyond the queue of a name are refused; the waiting ones get their turns")
    func queue() async {
        let limiter = Limiter(waiting: 2)
        #expect(await limiter.wait("a"))
        #expect(await limiter.wait("b"))
        let answers = await withTaskGroup(of: Bool.self) { group in
            for _ in 0..<5 { group.addTask { await limiter.wait("a") } }
            var answers: [Bool] = []
            for await answer in group {
                answers.append(answer)
                if answers.count >= 3 { limiter.release("a") }
            }
            return answers
        }
        #expect(answers == [false, false, false, true, true])
    }

    @Test("A cancelled task stops waiting and takes no turn")
    func cancellation() async {
        let limiter = Limiter(limit: 1)
        limiter.keep("a")
        let waiting = Task { try await limiter.run("b") {} }
        await Task.yield()
        waiting.cancel()
        await #expect(throws: CancellationError.self) { try await waiting.value }
        limiter.release("a")
        #expect(limiter.take("c"))
    }
}

private final class Tally: Sendable {
    let counts = Mutex((working: 0, most: 0, done: 0))

    func work() async {
        counts.withLock { $0 = ($0.working + 1, max($0.most, $0.working + 1), $0.done) }
        await Task.yield()
        counts.withLock { $0 = ($0.working - 1, $0.most, $0.done + 1) }
    }
}
