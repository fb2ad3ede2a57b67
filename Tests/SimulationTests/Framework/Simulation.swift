import Glibc
import Model
import TestSupport
import Testing

/// A kind of life: a world, the faults that happen in it, and the real steps that deal with them.
protocol Scenario: SendableMetatype {
    /// What must occur in some life of a run, so that no fault and no kind of effect drops out unnoticed.
    ///
    /// Name only what occurs at least 15 times in a short run; it then occurs with every seed.
    static var expected: [String] { get }

    /// Lives one life, and ends soon after it has failed.
    static func live(_ life: Life)
}

/// Runs many lives of a scenario on all cores.
///
/// `LODESTONE_LIFE=N` runs only life N and prints its whole history. `LODESTONE_LIVES=N` runs N lives and prints the counts.
struct Simulation<Story: Scenario>: Sendable {
    /// What a number of lives have shown.
    struct Result: Sendable {
        var counts: [String: Int] = [:]
        var failures: [(life: Int, violation: Violation)] = []
    }

    /// How many lines of its history a failure shows.
    static var shownLines: Int { 60 }

    /// The suite that runs the scenario, for the command in a failure.
    let suite: String

    /// Runs the lives, and records an issue for each invariant that fails and for everything that never occurred.
    static func check(lives: Int, long: Int, file: String = #fileID, at place: SourceLocation = #_sourceLocation) async
    {
        let simulation = Simulation(suite: String(file.split(separator: "/").last?.dropLast(".swift".count) ?? ""))
        if let number = setting("LODESTONE_LIFE") {
            let life = simulation.live(number, isNarrated: true)
            print(simulation.lines(of: life).joined(separator: "\n"))
            #expect(life.violation == nil, sourceLocation: place)
        } else {
            let count = setting("LODESTONE_LIVES") ?? Soak.rounds(lives, long: long)
            let result = await simulation.run(lives: count)
            for text in simulation.problems(in: result) { Issue.record("\(text)", sourceLocation: place) }
            guard setting("LODESTONE_LIVES") != nil else { return }
            print(result.counts.sorted { $0.key < $1.key }.map { "\($0.key) \($0.value)" }.joined(separator: "; "))
            print(
                "failed:",
                result.failures.prefix(40).map { "\($0.life) \($0.violation.detail)" }.joined(separator: "\n"))
        }
    }

    func run(lives: Int) async -> Result {
        let workers = max(1, Int(sysconf(Int32(_SC_NPROCESSORS_ONLN))))
        return await withTaskGroup(of: Result.self) { group in
            for worker in 0..<workers {
                group.addTask {
                    var result = Result()
                    for number in stride(from: worker, to: lives, by: workers) {
                        add(number, to: &result)
                        await Task.yield()  // Other suites use the same threads.
                    }
                    return result
                }
            }
            var all = Result()
            for await result in group {
                all.counts.merge(result.counts, uniquingKeysWith: +)
                all.failures += result.failures
            }
            all.failures.sort { $0.life < $1.life }
            return all
        }
    }

    /// The first failure of each invariant with its history, and what never occurred.
    func problems(in result: Result) -> [String] {
        var problems: [String] = []
        var seen: Set<Invariant> = []
        for (number, violation) in result.failures where seen.insert(violation.invariant).inserted {
            let again = live(number, isNarrated: true)
            let (lines, seed) = (lines(of: again), Self.setting("LODESTONE_SEED") ?? 1)
            let times = result.failures.count { $0.violation.invariant == violation.invariant }
            var text = [
                "\(violation.invariant.rawValue): \(violation.detail)",
                "in life \(number) of seed \(seed), and in \(times - 1) more; its whole history:",
                "LODESTONE_LIFE=\(number) scripts/test --seed \(seed) --filter \(suite)",
            ]
            if again.violation != violation { text.append("this life does not follow from its seed alone") }
            if lines.count > Self.shownLines { text.append("(\(lines.count - Self.shownLines) lines before)") }
            problems.append((text + lines.suffix(Self.shownLines)).joined(separator: "\n"))
        }
        let missing = Story.expected.filter { result.counts[$0] == nil }
        return problems + (missing.isEmpty ? [] : ["in no life: \(missing.joined(separator: ", "))"])
    }

    private func add(_ number: Int, to result: inout Result) {
        let life = live(number, isNarrated: false)
        result.counts.merge(life.counts, uniquingKeysWith: +)
        if let violation = life.violation { result.failures.append((number, violation)) }
    }

    private func live(_ number: Int, isNarrated: Bool) -> Life {
        let life = Life(seed: TestSeed.of("life \(number) of \(Story.self)"), isNarrated: isNarrated)
        life.index = number
        Story.live(life)
        return life
    }

    /// The history with the seconds since the start; a line that repeats is shown three times.
    private func lines(of life: Life) -> [String] {
        var lines: [String] = []
        var times: [String: Int] = [:]
        for (time, text) in life.history where times[text, default: 0] < 3 {
            lines.append("\((time - Life.start).components.seconds)s \(text)")
            times[text, default: 0] += 1
        }
        return lines
    }

    private static func setting(_ name: String) -> Int? { getenv(name).flatMap { Int(String(cString: $0)) } }
}
