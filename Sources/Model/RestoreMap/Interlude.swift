/// A period in which another cluster served the clients, and this one got their writes through a way back.
///
/// Its change log has the times at which the writes were copied, which can be hours after they were made.
public struct Interlude: Structure {
    public var servedBy: String = ""
    public var afterRevision: Int64 = 0
    public var throughRevision: Int64?
    public var from: Timestamp = Timestamp(secondsSinceEpoch: 0)
    public var to: Timestamp?

    public init() {}

    public static let fields: [Field<Interlude>] = [
        Field("servedBy", \.servedBy, "The cluster that served the clients."),
        Field("afterRevision", \.afterRevision, "The revision of the cut-over."),
        Field("throughRevision", \.throughRevision, "The last revision that was seen before its end."),
        Field("from", \.from, "The last time before it that a restore accepts."),
        Field("to", \.to, "The first time after it that a restore accepts; missing while it lasts."),
    ]

    /// Whether a restore must refuse a time.
    package func contains(_ time: Timestamp) -> Bool { from < time && (to.map { time < $0 } ?? true) }

    /// Why its times are refused.
    package var reason: String { "\(servedBy) served the clients then, and only its backups have these times" }
}
