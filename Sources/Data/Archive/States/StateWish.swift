package import Model

/// The state that one of the ways back asks a storage for.
package struct StateWish: Sendable {
    /// The time or revision, the backup and the incarnation, as far as they are named.
    package var point: PastPoint
    /// Whether a named backup is followed by all its changes.
    package var continuesBackup: Bool = false
    /// Whether only the named backup may be used; otherwise another one of its history can take its place.
    package var insists: Bool = false
    /// Whether the incarnation comes from a record and not from a person, so that an abandoned one is refused.
    package var isImplied: Bool = false

    package init(_ point: PastPoint = PastPoint()) { self.point = point }

    /// The point in the history; nil for exactly the state of the named backup.
    package var target: PointInTime? {
        if let revision = point.revision { return .revision(revision) }
        if let time = point.time { return .time(time) }
        return point.backup == nil || continuesBackup ? .latest : nil
    }

    /// Whether the choices between histories decide about the wish.
    var obeysChoices: Bool { point.backup == nil && (point.incarnation == nil || isImplied) }
}
