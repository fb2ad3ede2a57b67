import Model

/// Remembers when the members of a cluster have last changed.
///
/// Changes come in a series: a member is removed and added again, or several join one after the other.
struct MemberRoster: Sendable {
    /// How long a further change is likely.
    private static let series: Duration = .seconds(300)

    private var ids: Set<MemberID>?
    private var changedAt: ContinuousClock.Instant?

    /// Takes the members of a new list; the first list is no change.
    mutating func take(_ listed: [MemberID], at now: ContinuousClock.Instant) {
        if let ids, ids != Set(listed) { changedAt = now }
        ids = Set(listed)
    }

    func expectsChange(at now: ContinuousClock.Instant) -> Bool { changedAt.map { now - $0 < Self.series } ?? false }
}
