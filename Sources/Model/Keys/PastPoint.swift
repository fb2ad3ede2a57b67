/// A state of a cluster that is read from its backups and its change log.
///
/// Without a time, a revision and a backup it is the end of the change log.
public struct PastPoint: Sendable, Hashable {
    /// The time of the state, by the controller's clock.
    public var time: Timestamp?
    public var revision: Int64?
    /// The backup to start from; nil for the newest one that fits.
    public var backup: String?
    /// The incarnation of the cluster; nil for the present one.
    public var incarnation: String?

    public init(time: Timestamp? = nil, revision: Int64? = nil, backup: String? = nil, incarnation: String? = nil) {
        (self.time, self.revision, self.backup, self.incarnation) = (time, revision, backup, incarnation)
    }
}

/// The state from which an answer about the past was read.
public struct PastSource: Structure {
    public var backup: String = ""
    public var incarnation: String = ""
    public var revision: Int64 = 0
    /// A time at which the cluster had this state; nil if none is known.
    public var time: Timestamp?
    /// Why the data is in doubt and what the state leaves out, one sentence each; empty if all is well.
    public var warnings: [String] = []

    public init() {}

    /// The point that names exactly this state again.
    public var point: PastPoint {
        PastPoint(revision: revision, backup: backup.isEmpty ? nil : backup, incarnation: incarnation)
    }

    public static let fields: [Field<PastSource>] = [
        Field("backup", \.backup, "The backup from which the state is built."),
        Field("incarnation", \.incarnation, "The incarnation of the cluster."),
        Field("revision", \.revision, "The revision of the state."),
        Field("time", \.time, "A time at which the cluster had this state."),
        Field("warnings", \.warnings, "Why the data is in doubt, and what the state leaves out."),
    ]
}
