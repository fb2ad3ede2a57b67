/// The members of a hibernated cluster are stopped; this is what was stored before.
public struct ClusterHibernationStatus: Structure {
    public var backup = ""
    public var time: Timestamp?
    public var revision: Int64?
    /// Why the members still run; empty once they are stopped.
    public var message = ""
    public var awaitedHosts: [String] = []

    public init() {}

    public static let fields: [Field<ClusterHibernationStatus>] = [
        Field("backup", \.backup, "The verified backup that was made before the members were stopped."),
        Field("time", \.time, "When the members were stopped."),
        Field("revision", \.revision, "The last revision that was seen before the stop; later writes are possible."),
        Field("message", \.message, "Why the members still run; empty once they are stopped."),
        Field("awaitedHosts", \.awaitedHosts, "The silent machines on which members may still run."),
    ]
}
