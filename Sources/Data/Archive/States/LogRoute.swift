/// The part of a change log that a state needs after its backup.
package struct LogRoute: Sendable, Equatable {
    /// The segments with its changes, in order.
    package private(set) var segments: [LogSegmentName] = []
    /// The next segment, which notes a lease that was granted just before; the state does not fail without it.
    private(set) var following: LogSegmentName?

    /// The route of a state that is exactly its backup.
    init() {}

    /// Finds the route from the revision of a backup to another one; nil if the log has a gap between them.
    package init?(from base: Int64, to revision: Int64, in index: SegmentIndex) {
        guard let chain = index.chain(from: base, through: revision) else { return nil }
        (segments, following) = (chain, chain.last.flatMap { index.holder(of: $0.through + 1) })
    }
}
