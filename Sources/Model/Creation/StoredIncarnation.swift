/// What one storage has of one incarnation of a cluster.
package struct StoredIncarnation: Sendable, Equatable {
    package let name: String
    /// When its first and its last backup were requested, by the clock of their controller.
    package let period: ClosedRange<Timestamp>
    package var backups: Int = 1
    /// The highest revision of its newest backup and its change log.
    package var revision: Int64 = 0

    /// When its first backup was stored, by the clock of the storage.
    package var firstStored: Timestamp?
    /// When the last segment of its change log was stored, by the same clock.
    package var lastSegment: Timestamp?
    /// When its last backups and segments were stored, by the same clock, oldest first.
    package var writes: [Timestamp] = []

    /// The storage, as people write it.
    package var location: String = ""
    /// The name of the storage among the copies; empty for the first storage.
    package var copy: String = ""
    /// Whether this controller has had a record of the incarnation.
    package var isKnown: Bool = false
    /// The key of its newest backup, if the Secret in the spec of the new cluster lacks it.
    package var missingKey: String?
    /// A client URL at which one of its members still answers.
    package var answering: String?
    /// Whether a migration has moved its clients to another cluster.
    package var isRetired: Bool = false

    package init(_ name: String, period: ClosedRange<Timestamp>) {
        self.name = name
        self.period = period
    }
}
