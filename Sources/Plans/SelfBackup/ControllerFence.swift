/// Keeps a controller and the one that was restored from its backup from both running a fleet.
///
/// The value is one listing of the signals in the storage (`ControllerSignals`). Both sides decide from it.
package struct ControllerFence: Equatable, Sendable {
    /// What a running controller does.
    package enum Duty: Equatable, Sendable {
        case stop
        case announce(generation: Int64)
        case answer(question: Int64)
    }

    /// What a restore knows about the controller that it has asked.
    package enum Hearing: Equatable, Sendable {
        case open, answered, silent
    }

    private let generations: Set<Int64>
    private let questions: Set<Int64>
    private let answers: Set<Int64>

    package init(generations: Set<Int64> = [], questions: Set<Int64> = [], answers: Set<Int64> = []) {
        self.generations = generations
        self.questions = questions
        self.answers = answers
    }

    /// The duties of a controller in their order; its generation is nil while one of several has not read its term.
    package func duties(ofGeneration own: Int64?) -> [Duty] {
        let replies: [Duty] = questions.subtracting(answers).sorted().map { .answer(question: $0) }
        guard let own else { return replies }
        if generations.contains(where: { $0 > own }) { return [.stop] }
        return generations.contains(own) ? replies : [.announce(generation: own)] + replies
    }

    /// The generation of a restored controller; those of backups count too, because a storage can lose signals.
    package func generation(afterBackups known: [Int64]) -> Int64 { (generations.union(known).max() ?? 0) + 1 }

    /// How long a restore waits for controllers that list the signals at these intervals; one listing may fail.
    package static func timeToAnswer(checkIntervals: [Duration]) -> Duration {
        (checkIntervals.max() ?? .zero) * 2 + .seconds(2)
    }

    /// Judges a question by a listing that began `age` after it.
    ///
    /// A slow listing may show the storage as it was at its beginning, so its end proves nothing.
    package func hearing(of question: Int64, age: Duration, limit: Duration) -> Hearing {
        answers.contains(question) ? .answered : age >= limit ? .silent : .open
    }
}
