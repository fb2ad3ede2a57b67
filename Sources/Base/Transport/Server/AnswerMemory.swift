import Synchronization

/// Counts the large answers in memory that clients have not received completely.
final class AnswerMemory: Sendable {
    /// The size in bytes above which answers are counted; the connection limit bounds smaller ones.
    static let threshold = 64 * 1_024

    private struct State {
        var held = 0
        var hasRefused = false
    }

    private let limit: Int
    private let state = Mutex(State())

    init(limit: Int) {
        self.limit = limit
    }

    /// Adds an answer; false if it does not fit.
    ///
    /// One answer always fits, whatever its size.
    func hold(_ size: Int, mustFit: Bool = false) -> Bool {
        state.withLock { state in
            guard state.held == 0 || mustFit || state.held + size <= limit else {
                state.hasRefused = true
                return false
            }
            state.held += size
            return true
        }
    }

    /// Removes an answer.
    func release(_ size: Int) {
        state.withLock { $0.held -= size }
    }

    /// Whether an answer was refused since the last call.
    func takeRefusal() -> Bool {
        state.withLock { state in
            defer { state.hasRefused = false }
            return state.hasRefused
        }
    }
}

/// How far a client has read a large answer.
struct AnswerProgress {
    private var left = -1
    private var unread = -1
    private var since = ContinuousClock.now

    /// Notes how far the client has read, and returns how long it has read nothing.
    ///
    /// `left` is the number of bytes that the system has not taken yet, `unread` the number of bytes in the system's
    /// buffer that the client has not acknowledged.
    mutating func pause(left: Int, unread: Int, at now: ContinuousClock.Instant) -> Duration {
        if (left, unread) != (self.left, self.unread) {
            (self.left, self.unread, since) = (left, unread, now)
        }
        return now - since
    }
}
