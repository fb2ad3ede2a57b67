import Plans
import Testing

struct ControllerFenceTests {
    private static let duties: [(ControllerFence, Int64?, [ControllerFence.Duty])] = [
        (ControllerFence(), 0, [.announce(generation: 0)]),
        (ControllerFence(generations: [0, 1]), 1, []),
        (ControllerFence(generations: [0, 1]), 0, [.stop]),
        // An answer of a replaced controller would prevent the restore of its lost successor.
        (ControllerFence(generations: [2], questions: [7]), 0, [.stop]),
        // A restore with --read-only has left no signal.
        (ControllerFence(generations: [0], questions: [7]), 1, [.announce(generation: 1), .answer(question: 7)]),
        (ControllerFence(generations: [0], questions: [7, 8], answers: [6, 7]), 0, [.answer(question: 8)]),
        (ControllerFence(generations: [3], questions: [7]), nil, [.answer(question: 7)]),
        (ControllerFence(), nil, []),
    ]

    @Test("A controller stops only for a later generation, and otherwise answers each question once", arguments: duties)
    func running(fence: ControllerFence, generation: Int64?, expected: [ControllerFence.Duty]) {
        #expect(fence.duties(ofGeneration: generation) == expected)
    }

    private static let generations: [(Set<Int64>, [Int64], Int64)] = [
        ([], [0], 1), ([0], [0], 1), ([0, 1, 2], [0], 3), ([], [0, 2], 3), ([0], [4], 5),
    ]

    @Test("A restore begins a generation after those of all signals and backups", arguments: generations)
    func generation(signals: Set<Int64>, backups: [Int64], expected: Int64) {
        #expect(ControllerFence(generations: signals).generation(afterBackups: backups) == expected)
    }

    private static let hearings: [(Set<Int64>, Int, ControllerFence.Hearing)] = [
        ([], 31, .open), ([], 32, .silent), ([7], 1, .answered), ([7], 99, .answered), ([6], 1, .open),
        ([6], 32, .silent),
    ]

    @Test("Only a listing that begins after two of the longest intervals proves silence", arguments: hearings)
    func hearing(answers: Set<Int64>, seconds: Int, expected: ControllerFence.Hearing) {
        let limit = ControllerFence.timeToAnswer(checkIntervals: [.seconds(2), .seconds(15)])
        let fence = ControllerFence(questions: [7], answers: answers)
        #expect(fence.hearing(of: 7, age: .seconds(seconds), limit: limit) == expected)
    }
}
