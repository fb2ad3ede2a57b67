package import Model

/// Finds the revision of a cluster at a time.
///
/// Only revisions order the changes. Their times come from the controller's clock, which may have been set back. Then
/// one time can belong to two states, and only a person can decide between them.
package struct RevisionAtTime {
    /// Smaller setbacks are normal corrections of a clock.
    private static let tolerance = Duration.seconds(1)

    private let time: Timestamp
    /// The last revision before the first change that was received after the time.
    package private(set) var first: Int64
    /// The last revision that was received at or before the time.
    package private(set) var last: Int64
    /// The setback of the clock because of which `first` and `last` differ; nil if the revision is certain.
    package private(set) var setback: (from: Timestamp, to: Timestamp)?
    private var reached: Int64
    private var latest: Timestamp?

    /// Starts at a revision that existed at the time.
    package init(_ time: Timestamp, from base: Int64) {
        self.time = time
        first = base
        last = base
        reached = base
    }

    /// Adds a change; changes come in the order of their revisions, and repeated ones are ignored.
    package mutating func add(_ revision: Int64, at received: Timestamp) {
        guard revision > reached else { return }
        reached = revision
        guard received <= time else {
            latest = max(latest ?? received, received)
            return
        }
        last = revision
        if let latest, latest - received > Self.tolerance {
            setback = setback ?? (latest, received)
        } else if setback == nil {
            first = revision
        }
    }
}
