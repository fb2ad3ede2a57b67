import Etcd
package import Model

/// Finds the revision of a cluster at a time.
///
/// Only revisions order the changes. Their times come from the controller's clock, which may have been set back. Then
/// one time can belong to two states, and only a person can decide between them.
package struct RevisionAtTime {
    let time: Timestamp
    /// The last revision before the first change that was received after the time.
    package private(set) var first: Int64
    /// The last revision that was received at or before the time.
    package private(set) var last: Int64
    /// The setback of the clock because of which `first` and `last` differ; nil if the revision is certain.
    package private(set) var setback: (from: Timestamp, to: Timestamp)?
    private var reached: Int64
    private var latest: Timestamp?
    /// The changes right after `last`, if they were caught up: they happened at an unknown time before they were received.
    private var caughtUp: (notBefore: Timestamp?, received: Timestamp, through: Int64)?

    /// The time up to which no change followed the added ones; nil if that is unknown.
    var covered: Timestamp?

    /// Starts at a revision that existed at the time.
    package init(_ time: Timestamp, from base: Int64) {
        self.time = time
        first = base
        last = base
        reached = base
    }

    /// Whether a change after the time was seen.
    package var isPassed: Bool { reached > last }

    /// Whether further changes may belong to the catch-up that follows the time.
    var isCatchingUp: Bool { caughtUp?.through == reached }

    /// Why the time cannot be placed, with the revisions around it; nil if `last` is its revision.
    ///
    /// The start of one of the `backups` is a time before all changes that it lacks.
    package func doubt(besides backups: [BackupManifest]) -> String? {
        if let setback {
            return "the controller's clock was set back from \(setback.from) to \(setback.to), so \(time) can mean "
                + "revision \(first) or revision \(last)"
        }
        guard let caughtUp else { return nil }
        let starts: [Timestamp] = backups.filter { $0.content.revision <= last }.map(\.started)
        let since: Timestamp? = (starts + [caughtUp.notBefore].compactMap(\.self)).max()
        if let since, since >= time || RestoreMap.hasTime(received: caughtUp.received, notBefore: since) { return nil }
        let start: String = since.map { "from \($0)" } ?? "up"
        return "the changes \(start) to \(caughtUp.received.nextWholeSecond) were recorded later, without their "
            + "times, so \(time) can mean any state from revision \(last) to revision \(caughtUp.through)"
    }

    /// Adds a change of the log.
    package mutating func add(_ entry: LogSegment.Entry) {
        let (revision, isNext): (Int64, Bool) = (entry.change.revision, reached == last)
        guard revision > reached else { return }
        if entry.isCaughtUp, entry.time > time {
            if isNext { caughtUp = ([entry.notBefore, covered].compactMap(\.self).max(), entry.time, revision) }
            if caughtUp?.received == entry.time { caughtUp?.through = revision }
        }
        add(revision, at: entry.time)
    }

    /// Adds a change; changes come in the order of their revisions, and repeated ones are ignored.
    package mutating func add(_ revision: Int64, at received: Timestamp) {
        guard revision > reached else { return }
        (reached, covered) = (revision, nil)
        guard received <= time else {
            latest = max(latest ?? received, received)
            return
        }
        (last, caughtUp) = (revision, nil)
        // Smaller setbacks are normal corrections of a clock.
        if let latest, latest - received > RestoreMap.tolerance {
            setback = setback ?? (latest, received)
        } else if setback == nil {
            first = revision
        }
    }
}
