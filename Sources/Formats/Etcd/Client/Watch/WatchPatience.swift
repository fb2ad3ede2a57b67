/// How long a member may be silent before a watch stream leaves it.
///
/// A member answers nothing while it reads the changes for a watch from the past, and each new connection makes it
/// begin again. So the limit doubles when a second connection in a row ends in silence.
struct WatchPatience: Sendable {
    private static let mostDoublings: Int = 5

    private let usual: Duration
    /// How many connections have ended in silence since one has worked.
    private var silences: Int = 0

    init(usual: Duration) { self.usual = usual }

    /// The limit for the next connection.
    var limit: Duration { usual * (1 << min(max(silences - 1, 0), Self.mostDoublings)) }

    /// Whether a connection has ended in silence, and none has worked since.
    var isRetrying: Bool { silences > 0 }

    /// Notes that a member has answered, and then stayed silent for the limit.
    mutating func noteSilence() { silences += 1 }

    /// Notes a message on a connection of some age.
    ///
    /// The confirmation of a watch comes before the member's work.
    mutating func noteMessage(hasChanges: Bool, age: Duration) {
        if silences > 0, hasChanges || age > limit { silences = 0 }
    }
}
