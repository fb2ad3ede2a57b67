/// How the clients of a cluster were served before an ``EtcdRollout`` changed it.
public struct WaveClients: Structure {
    /// The share of the reads that failed, in percent; nil if it is unknown.
    public var failedReadsPercent: Int?
    /// The share of the writes that failed, in percent; nil if it is unknown.
    public var failedWritesPercent: Int?
    /// The fewest writes within `window`; nil if clients did not write regularly, or do so again since the change.
    public var writes: Int64?
    public var window: Duration?

    /// Creates a value without figures.
    public init() {}

    public static let fields: [Field<WaveClients>] = [
        Field("failedReadsPercent", \.failedReadsPercent, "The share of the reads that failed."),
        Field("failedWritesPercent", \.failedWritesPercent, "The share of the writes that failed."),
        Field(
            "writes", \.writes,
            "The fewest writes within the window, if clients wrote regularly; removed when they do so again."),
        Field("window", \.window, "A time in which the clients always wrote several times."),
    ]
}
