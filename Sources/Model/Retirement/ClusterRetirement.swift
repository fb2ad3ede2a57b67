/// What the controller does with the members of a retired cluster.
public enum RetirementState: String, Choice {
    /// The members run: others run them, or clients may still renew leases there. The controller keeps the freeze.
    case answering = "Answering"
    /// The members of a Local cluster are stopped, so that a forgotten client gets an error.
    case stopped = "Stopped"
    /// The migration needs the members for its way back or its rollback, and decides about the freeze.
    case returning = "Returning"
    /// The members start and lose their freeze; then the retirement ends.
    case releasing = "Releasing"
}

/// The state of a cluster whose clients a migration has moved to another one; it outlives that migration.
public struct ClusterRetirement: Structure {
    /// The annotation that ends a retirement whose migration is deleted; its value is the name of the successor.
    public static let release: String = "lodestone.dev/release"

    public var successor: String = ""
    public var migration: String = ""
    public var migrationUID: String = ""
    public var time: Timestamp?
    public var state: RetirementState = .answering
    /// Nil until it is known; the first revision that is seen under the freeze then counts.
    public var revision: Int64?
    public var freezeTag: String = ""
    public var freezeState: MigrationFreezeState = .pending
    public var seenRevision: Int64?
    /// Nil before the first look, and while the members are stopped.
    public var answers: Bool?
    public var lookTime: Timestamp?
    /// Nil unless clients still read or watch there.
    public var readTime: Timestamp?
    public var message: String = ""

    /// Creates the retirement of a cluster that nothing is known about.
    public init() {}

    /// Whether the cluster has changed after the last revision that its successor has.
    public var hasOwnWrites: Bool { revision.flatMap { known in seenRevision.map { $0 > known } } ?? false }

    /// Whether the cluster is out of use; one that returns or is released runs like any other.
    public var isAtRest: Bool { state == .answering || state == .stopped }

    /// The retirement in one clause.
    public var summary: String {
        "its clients were moved to \(successor) by migration \(migration)"
            + (state == .stopped ? ", and its members are stopped" : "")
    }

    /// The command that releases a cluster whose migration is deleted.
    package func releaseCommand(for cluster: ObjectMeta) -> ShellCommand {
        Self.releaseCommand(for: cluster, successor: successor)
    }

    /// The same for a caller that knows only the names.
    package static func releaseCommand(for cluster: ObjectMeta, successor: String) -> ShellCommand {
        cluster.command("annotate ec \(cluster.name) \(Self.release)=\(successor)")
    }

    public static let fields: [Field<ClusterRetirement>] = [
        Field("successor", \.successor, "The cluster that serves the clients now."),
        Field("migration", \.migration, "The name of the EtcdMigration that has moved the clients; it may be deleted."),
        Field("migrationUID", \.migrationUID, "The uid of that migration."),
        Field("time", \.time, "When the clients were moved."),
        Field("state", \.state, "The state of the members: Answering, Stopped, Returning or Releasing."),
        Field("revision", \.revision, "The last revision of this cluster whose writes are accounted for."),
        Field(
            "freezeTag", \.freezeTag,
            "The member ID of the alarm that freezes the cluster, in hexadecimal; empty if it is not to be frozen."),
        Field("freezeState", \.freezeState, "What the controller has last read about that alarm."),
        Field("seenRevision", \.seenRevision, "The revision that the cluster was last seen at."),
        Field("answers", \.answers, "Whether the last look has reached the cluster; missing while it is stopped."),
        Field("lookTime", \.lookTime, "When the controller has checked the cluster; it is stored every few minutes."),
        Field(
            "readTime", \.readTime,
            "When clients were last seen to read or watch in an Imported cluster; missing after an hour without them."),
        Field("message", \.message, "Why the cluster is not frozen, stopped or released."),
    ]
}
