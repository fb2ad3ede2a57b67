/// The time limit of the calls for one revision, whose cost at the destination grows with its changes.
struct RevisionTimeout {
    /// Several times what a member needs to count and delete one key.
    private static let timePerChange: Duration = .microseconds(30)
    private static let mostDoublings: Int = 6

    private let usual: Duration
    private var revision: Int64 = 0
    private var changes: Int = 0
    /// How often a call for this revision has reached its limit.
    private var timeouts: Int = 0

    init(usual: Duration) { self.usual = usual }

    /// The limit for the present revision.
    ///
    /// Only the share of its changes doubles, so a silent member is still left soon.
    var limit: Duration { limit(forChanges: changes << min(timeouts, Self.mostDoublings)) }

    /// The limit of a call that handles so many changes.
    func limit(forChanges count: Int) -> Duration { usual + Self.timePerChange * count }

    /// Begins an attempt.
    mutating func begin(revision: Int64, changes: Int) {
        if revision != self.revision { timeouts = 0 }
        self.revision = revision
        self.changes = changes
    }

    mutating func noteTimeout() { timeouts += 1 }
}
