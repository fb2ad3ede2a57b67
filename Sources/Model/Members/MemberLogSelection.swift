/// The part of the members' logs that a client reads.
public struct MemberLogSelection: Sendable, Equatable {
    public var namespace = ""
    public var cluster = ""
    /// The name of the member; nil for all members.
    public var member: String?
    /// The name of a gateway of the cluster, whose instances take the place of the members; nil for the members.
    public var gateway: String?
    /// The time from which on lines are read; nil for all.
    public var since: Timestamp?
    /// How many of the newest lines are read; nil for all.
    public var lines: Int?
    /// Whether new lines follow until the client leaves.
    public var follows = false

    /// Selects everything.
    public init() {}
}

public enum MemberLogAnswer: Sendable {
    /// Writes the lines with a function that returns false once the client has left.
    case lines(@Sendable (_ write: @Sendable ([UInt8]) async -> Bool) async -> Void)
    /// The cluster or the member does not exist.
    case unknown(String)
    /// The controller does not have the logs, or too many clients read logs.
    case refused(String)
}
