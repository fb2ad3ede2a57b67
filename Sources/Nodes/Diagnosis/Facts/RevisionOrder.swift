/// How one revision relates to another one.
///
/// A member hides its revision if it wants a user or has no leader, and a damaged disk has none. Each rule that compares
/// revisions therefore says what follows from `unknown`.
package enum RevisionOrder: Sendable {
    case behind
    case level
    case ahead
    case unknown

    package init(of revision: Int64?, to other: Int64?) {
        guard let revision, let other else {
            self = .unknown
            return
        }
        self = revision < other ? .behind : revision > other ? .ahead : .level
    }

    /// Whether both revisions are known, and the first one is at least the other one.
    package var hasReached: Bool { self == .level || self == .ahead }
    /// Whether nothing excludes that the first revision is higher.
    package var mayBeAhead: Bool { self == .ahead || self == .unknown }
}
