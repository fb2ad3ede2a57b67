/// One of several controllers that share their records, as the others know it.
public struct ControllerState: Structure {
    public enum Part: String, Choice {
        /// It runs the clusters.
        case leader = "Leader"
        /// It serves the API.
        case follower = "Follower"
        /// It has run before, and holds no lease now.
        case missing = "Missing"
    }

    /// What keeps a controller from working, the mildest first.
    public enum Obstacle: String, Choice {
        /// It can connect to no machine.
        case machinesUnreachable = "MachinesUnreachable"
        /// The disk of its data directory is full.
        case diskFull = "DiskFull"
        /// It cannot follow the records, for example because it lacks their key.
        case recordsBehind = "RecordsBehind"
    }

    public var name: String = ""
    public var url: String = ""
    /// Its version of Lodestone; empty if it does not report one.
    public var version: String = ""
    public var role: Part = .follower
    /// What keeps it from working; nil if nothing does.
    public var obstacle: Obstacle?
    public var message: String = ""
    /// Since when it holds no lease.
    public var missingSince: Timestamp?
    /// The marks that it finds in directories with backups, by path; a directory without a mark has an empty one.
    public var directories: [String: String] = [:]

    public init() {}

    public static let fields: [Field<ControllerState>] = [
        Field("name", \.name, "The name, unique among the controllers."),
        Field("url", \.url, "The URL of its API."),
        Field("version", \.version, "Its version of Lodestone."),
        Field("role", \.role, "Its part in the elections: Leader, Follower or Missing."),
        Field("obstacle", \.obstacle, "What keeps it from working: MachinesUnreachable, DiskFull or RecordsBehind."),
        Field("message", \.message, "The cause of the obstacle."),
        Field("missingSince", \.missingSince, "Since when it holds no lease."),
        Field("directories", \.directories, "The marks that it finds in directories with backups, by path."),
    ]
}
