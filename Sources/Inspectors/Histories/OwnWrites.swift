/// Whether one copy has writes that another copy lacks; `DataChoice` defines the terms.
package enum OwnWrites: Sendable, Equatable {
    /// A comparison has found each write in the other copy.
    case disproven
    /// The revisions or the origins of the copies speak against such writes.
    case unlikely
    /// Nothing shows the answer.
    case unknown
    /// The revisions or the origins of the copies speak for such writes.
    case likely
    /// A comparison has found a write that the other copy never had.
    case proven

    /// How a copy is related to the other one, as far as their origins show.
    package enum Kinship: Sendable, Equatable {
        /// Both are of one cluster, and nothing shows that it has forked.
        case sameHistory
        /// The other copy is of a cluster that was restored from this one's, and has replaced it.
        case source
        /// This copy is of a cluster that was restored from the other one's.
        case successor
        /// The copies are of unrelated clusters or of two sides of a fork, or their origin is unknown.
        case unknown
    }

    /// The revision of a cluster in which no key was ever written.
    private static let blankRevision: Int64 = 1

    /// Compares two copies: by their writes, and where these give no answer, by their origins and revisions.
    ///
    /// - Parameters:
    ///   - measured: The result of a comparison write by write; `unknown` if damage or a compaction hides it, or if
    ///     none was made.
    ///   - kinship: How this copy is related to the other one.
    ///   - revision: The revision of this copy; nil if it is unknown.
    ///   - otherRevision: The revision of the other copy; nil if it is unknown.
    package init(measured: OwnWrites = .unknown, kinship: Kinship, revision: Int64?, otherRevision: Int64?) {
        switch (measured, kinship, revision, otherRevision) {
        case (.proven, _, _, _), (.disproven, _, _, _): self = measured
        case (_, _, Self.blankRevision?, _), (_, .source, _, _): self = .unlikely
        case (_, .successor, _, _): self = .likely
        case (_, .sameHistory, let own?, let other?): self = own > other ? .likely : .unlikely
        case (_, .sameHistory, _, _), (_, .unknown, _, _): self = .unknown
        }
    }

    /// Whether it may lose a write to keep only the other copy.
    package var mayExist: Bool { self != .disproven && self != .unlikely }
}
