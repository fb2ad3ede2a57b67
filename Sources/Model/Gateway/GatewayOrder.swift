/// What the controller tells one instance of a gateway.
///
/// Every order can be repeated, and is answered with a report.
public struct GatewayOrder: Structure {
    /// The kinds of orders.
    public enum Action: String, Choice {
        /// Changes nothing.
        case report = "Report"
        /// Changes nothing; the report includes the analysis of the traffic.
        case traffic = "Traffic"
        /// Stores and uses `configuration`, without dropping a connection.
        case configure = "Configure"
        /// Moves calls and streams away from `members`, until `release` or the end of `duration`.
        case drain = "Drain"
        /// Lets writes wait, until `release` or the end of `duration`.
        ///
        /// A hold that has ended is never begun again under the same `id`.
        case hold = "Hold"
        /// Stores `cluster` and moves reads and streams there, if the hold `id` is unbroken.
        ///
        /// Writes then wait for `release`, also after a restart.
        case `switch` = "Switch"
        /// Ends the drain or the hold `id`.
        case release = "Release"
    }

    /// What the instance does.
    public var action: Action = .report
    /// Names a drain or a hold.
    public var id: String = ""
    /// The time after which a drain or a hold ends by itself.
    public var duration: Duration?
    /// The longest time that the answer waits until a drain or a hold is complete.
    public var patience: Duration = .seconds(5)
    /// The names of the members of a drain.
    public var members: [String] = []
    /// Whether writes wait during a drain, as they must while the leader changes.
    public var holdsWrites: Bool = false
    /// The new configuration.
    public var configuration: GatewayConfiguration?
    /// The cluster of a switch.
    public var cluster: GatewayCluster?
    /// The revision up to which the cluster of a switch was verified.
    public var revision: Int64?

    /// Creates the order for a report.
    public init() {}

    /// Creates an order.
    public init(_ action: Action, id: String = "") { (self.action, self.id) = (action, id) }

    /// The fields.
    public static let fields: [Field<GatewayOrder>] = [
        Field("action", \.action, "What the instance does.", required: true),
        Field("id", \.id, "Names a drain or a hold."),
        Field("duration", \.duration, "The time after which a drain or a hold ends by itself."),
        Field("patience", \.patience, "The longest time that the answer waits until a drain or a hold is complete."),
        Field("members", \.members, "The members of a drain."),
        Field("holdsWrites", \.holdsWrites, "Whether writes wait during a drain."),
        Field("configuration", \.configuration, "The new configuration."),
        Field("cluster", \.cluster, "The cluster of a switch."),
        Field("revision", \.revision, "The revision up to which the cluster of a switch was verified."),
    ]
}
