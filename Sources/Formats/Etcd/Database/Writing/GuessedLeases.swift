import Model

/// Leases that keys refer to, and whose time to live is not recorded.
package struct GuessedLeases: Sendable, Equatable {
    /// The time to live that they get, so that their owners can still renew them.
    package static let seconds: Int64 = 3600

    package var ids: Set<Int64>

    package init(_ ids: Set<Int64> = []) { self.ids = ids }

    /// The warning for a person; nil if no time was guessed.
    package var warning: String? {
        guard !ids.isEmpty else { return nil }
        let first: [String] = ids.sorted().prefix(3).map { LeaseID(signed: $0).description }
        return "the time to live of \(ids.count.counted("lease")) was not recorded, and is set to one hour "
            + "(\(first.joined(separator: ", "))\(ids.count > first.count ? ", ..." : "")); let their clients write "
            + "their keys again with new leases"
    }
}
