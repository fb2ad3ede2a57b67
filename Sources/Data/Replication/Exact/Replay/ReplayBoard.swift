import Etcd
import Synchronization

/// The state that the tasks of a replication share.
final class ReplayBoard: Sendable {
    struct State: Sendable, Equatable {
        /// The destination has every revision up to this one.
        var applied: Int64 = 0
        var recorder = SourceRecorder.Progress()
        /// When the oldest pending revision was received, in nanoseconds since 1970.
        var waitingSince: Int64?
        /// How many transactions were sent again because they arrived too early.
        var repeats = 0
        /// The part of `repeats` that belongs to the current connection.
        var repeatsOfWindow = 0
        var leases = 0
        var guessedLeases: GuessedLeases = GuessedLeases()
        /// Why the replay cannot continue; nil if there is no problem.
        var failure: String?
        /// Why the recording has to start again; nil while it runs.
        var recordingFailure: String?
        /// Whether the destination has reached its quota and has made no progress since.
        var isFull: Bool = false
        /// Whether the destination has taken a revision from this replay.
        var hasAdvanced: Bool = false

        /// Notes the revision of the destination; only a new one ends a failure or a wait.
        mutating func reach(_ revision: Int64, waitingSince since: Int64?) {
            if revision != applied {
                hasAdvanced = hasAdvanced || applied > 0
                applied = revision
                failure = nil
                waitingSince = nil
            }
            waitingSince = since ?? waitingSince
        }
    }

    private let state = Mutex(State())

    var now: State { state.withLock { $0 } }

    func change(_ body: (inout State) -> Void) { state.withLock { body(&$0) } }
}
