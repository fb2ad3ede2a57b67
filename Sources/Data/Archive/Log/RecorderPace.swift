/// How long a recorder waits for members, and so how long its log can pause while a majority serves.
///
/// Before each segment, a recorder asks for the revision, then waits for its watch and reads its notes, and then may
/// confirm the history. Each of these three steps ends at its limit, however many members are silent.
package enum RecorderPace {
    /// How long one member may take before the others get the same question.
    static let headStart: Duration = .milliseconds(500)
    /// The time limit of a call that any member can answer.
    static let call: Duration = .milliseconds(2500)
    /// How long a watch may bring nothing of what another member has, before it moves to that member.
    static let silence: Duration = .seconds(1)
    /// The time for the move of the watch, and for the notes of leases and members.
    static let gathering: Duration = .seconds(3)

    /// The longest time without a segment while a serving majority has changes that the log lacks.
    ///
    /// The time that the storage takes is not included. Neither is the start of a recorder, or a catch-up that needs more
    /// than `gathering`, such as one from a snapshot.
    package static func longestPause(at interval: Duration) -> Duration {
        let question: Duration = headStart + call
        // A round that has just missed the first change must end before the next one begins.
        return max(interval, gathering) + question + gathering + question
    }
}
