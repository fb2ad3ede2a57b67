/// An order of the controller for one instance of a gateway.
///
/// Every order can be repeated, and is answered with a report.
public struct GatewayOrder: Structure {
    public enum Action: String, Choice {
        /// Changes nothing.
        case report = "Report"
        /// Changes nothing; the report includes the analysis of the traffic.
        case traffic = "Traffic"
        /// Adds `reads` to the record of the last reads; the report includes that record.
        case reads = "Reads"
        /// Changes nothing; the report includes the leases that clients have renewed since the first such order.
        case leases = "Leases"
        /// Stores and uses `configuration`, without dropping a connection.
        ///
        /// A cluster with a higher epoch ends a hold and its seal, and gets all calls and streams.
        case configure = "Configure"
        /// Moves calls and streams away from `members`, until `release` or the end of `duration`.
        case drain = "Drain"
        /// Connects to `cluster` without using it; refused if it has no member that serves.
        case prepare = "Prepare"
        /// Lets writes wait, until `release` or the end of `duration`.
        ///
        /// A hold that has ended is never begun again under the same `id`. A sealed hold is not replaced by another.
        case hold = "Hold"
        /// Lets all calls and streams wait, if the hold `id` is unbroken.
        ///
        /// They wait for `release` or for a configuration with a higher epoch, also after a restart.
        case seal = "Seal"
        /// Ends the drain or the hold `id`.
        case release = "Release"
    }

    public var action: Action = .report
    public var id: String = ""
    public var duration: Duration?
    public var patience: Duration = .seconds(5)
    public var members: [String] = []
    /// Whether writes wait during a drain, as they must while the leader changes.
    public var holdsWrites: Bool = false
    public var configuration: GatewayConfiguration?
    public var reads: TrafficReads?
    public var cluster: GatewayCluster?

    /// Creates the order for a report.
    public init() {}

    /// Whether the order only asks for a report.
    package var isQuestion: Bool { [.report, .traffic, .reads, .leases].contains(action) }

    public init(_ action: Action, id: String = "") { (self.action, self.id) = (action, id) }

    public static let fields: [Field<GatewayOrder>] = [
        Field("action", \.action, "What the instance does.", required: true),
        Field("id", \.id, "Names a drain or a hold."),
        Field("duration", \.duration, "The time after which a drain or a hold ends by itself."),
        Field("patience", \.patience, "The longest time that the answer waits until a drain or a hold is complete."),
        Field("members", \.members, "The members of a drain."),
        Field("holdsWrites", \.holdsWrites, "Whether writes wait during a drain."),
        Field("configuration", \.configuration, "The new configuration."),
        Field("reads", \.reads, "The reads that an earlier process or other instances have seen."),
        Field("cluster", \.cluster, "The cluster that follows after a cut-over."),
    ]
}
