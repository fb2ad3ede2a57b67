package import Model

/// What a record may do in a folder.
package struct FolderStanding: Sendable {
    package enum State: Sendable, Equatable {
        /// The folder has no backup; the first record that claims it gets it.
        case empty(isClaimed: Bool)
        case own
        /// It is the record's own, but backups of another writer could not be compared; nothing is deleted.
        case unchecked(String)
        /// Another cluster has written to it too; the record only adds backups, each of which is whole by itself.
        case shared(String)
        /// It is not the record's own; nothing is written or deleted.
        case taken(String)
        /// The cluster continues the incarnation that began with a loss which a user accepted at this time.
        case succeeded(Timestamp)
    }

    package var state: State
    /// What the record writes into its objects.
    package var stamp: WriterStamp
    /// The backups that need no further comparison.
    var judged: Set<String> = []
    /// The revision after which each segment of this record has its stamp; nil if that is not known yet.
    var stampedAfter: Int64?

    /// Whether the record was found to be a writer of the folder.
    var isWriter: Bool {
        switch state {
        case .own, .unchecked, .shared: true
        case .empty, .taken, .succeeded: false
        }
    }

    /// Whether it holds until the next listing; an empty folder can get its owner at any time.
    package var isSettled: Bool {
        switch state {
        case .own, .shared, .taken: true
        case .empty, .unchecked, .succeeded: false
        }
    }

    /// Whether a segment may be of another cluster.
    package func suspects(_ segment: LogSegment) -> Bool {
        guard state == .own, !stamp.covers(segment.stamp, through: segment.name.through) else { return false }
        return segment.stamp != nil || segment.name.through > stampedAfter ?? .max
    }
}
