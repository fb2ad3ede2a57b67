/// The leases after a move, which the controller keeps alive in both clusters while a client renews them in one.
public struct MigrationLeases: Structure {
    public var from: String = ""
    public var to: String = ""
    /// Missing until the clients can arrive.
    public var arrivalEnd: Timestamp?
    public var carried: Int64?
    public var renewedAtSource: Int64?
    public var renewedIDs: [String] = []
    public var ended: Int64 = 0

    public init() {}

    public static let fields: [Field<MigrationLeases>] = [
        Field("from", \.from, "The cluster that the clients leave: the source, or the destination after a rollback."),
        Field("to", \.to, "The cluster that serves the clients now."),
        Field("arrivalEnd", \.arrivalEnd, "Until when no moved lease expires, so that its holder has time to arrive."),
        Field("carried", \.carried, "How many leases the controller renews for their holders; missing if unknown."),
        Field(
            "renewedAtSource", \.renewedAtSource,
            "How many leases clients still renew at the cluster that they should leave; missing if unknown."),
        Field("renewedIDs", \.renewedIDs, "The IDs of up to 100 of those leases as last seen, in hexadecimal."),
        Field("ended", \.ended, "How many leases the move is known to have ended."),
    ]
}
