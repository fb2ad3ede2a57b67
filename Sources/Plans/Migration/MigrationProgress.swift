/// The progress of a replication, as it was last reported.
package struct MigrationProgress: Sendable, Equatable {
    /// Whether the first copy is complete and the destination follows the source.
    package var isFollowing = false
    /// The completed part of the first copy, from 0 to 1.
    package var part = 0.0
    /// The source's revision that the destination has reached.
    package var applied: Int64 = 0
    /// No selected key has changed after this revision and up to `applied`; nil unless the replication copies keys.
    package var lastChange: Int64?
    package var sourceRevision: Int64 = 0
    /// Whether the replication reads that revision from the source now.
    package var hearsSource: Bool = false
    /// Whether the destination's database has reached its quota.
    package var isFull: Bool = false
    /// How long ago the source made the oldest change that the destination lacks.
    package var lag: Duration?
    /// The number of revisions or keys per second.
    package var rate: Int64 = 0
    package var keys: Int64?
    /// Why the replication is waiting; nil if it is not.
    package var failure: String?
    /// The failure, once the replication has been waiting for several seconds.
    package var lastingFailure: String?
    /// The revision after which all changes are recorded, once the recording runs.
    package var recordedAfter: Int64?
    /// The last revision that is recorded on this host, so that the destination can get it without the source.
    package var recorded: Int64?

    /// Creates the progress of a replication that has done nothing.
    package init() {}

    /// Whether the recording or the replication works, which the next step of a migration waits for.
    package var hasBegun: Bool { hearsSource && (isFollowing || recordedAfter != nil) }

    /// The number of revisions that the destination lacks.
    var lagRevisions: Int64 { max(0, sourceRevision - applied) }
}
