/// Counts the progress requests of one watch stream, to separate the answers for the client from those for the gateway.
///
/// An answer does not name its request, and etcd drops a request while a watch is behind. Times are in nanoseconds.
struct ProgressRequests {
    /// The time between two requests of the gateway.
    static let interval: Int64 = 15_000_000_000
    /// How long a request of the client is repeated, after it was made or after a move.
    static let patience: Int64 = 5_000_000_000

    /// The requests that were sent to the present member.
    private(set) var sent: Int = 0
    /// The answers of the present member.
    private(set) var answered: Int = 0
    /// The answers that the client waits for.
    private(set) var owed: Int = 0
    private var isOwnUnderWay: Bool = false
    private var lastSent: Int64 = 0
    private var repeatsUntil: Int64 = 0

    /// Starts again at another member.
    mutating func restart(now: Int64) {
        (sent, answered, owed, isOwnUnderWay) = (0, 0, min(owed, 1), false)
        (lastSent, repeatsUntil) = (now, now + Self.patience)
    }

    /// Notes a request of the client, which also gets an answer under way, because that may be too old.
    mutating func noteClients(now: Int64) {
        owed += isOwnUnderWay ? 2 : 1
        (sent, isOwnUnderWay, lastSent, repeatsUntil) = (sent + 1, false, now, now + Self.patience)
    }

    mutating func noteOwn(now: Int64) {
        (sent, isOwnUnderWay, lastSent) = (sent + 1, owed == 0, now)
    }

    mutating func noteAnswer() { (answered, isOwnUnderWay) = (answered + 1, false) }

    mutating func notePassed() { owed -= 1 }

    /// Whether the gateway sends a request now; `isReliable` allows those that the client has not asked for.
    mutating func isDue(now: Int64, isReliable: Bool) -> Bool {
        guard now - lastSent >= Self.patience / 10 else { return false }
        // Requests that etcd has dropped must not pile up.
        if now - lastSent >= Self.interval { owed = min(owed, 1) }
        return owed > 0 && now < repeatsUntil || isReliable && now - lastSent >= Self.interval
    }
}
