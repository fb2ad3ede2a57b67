public import Model

/// Reads the figures of clusters over time.
public struct TrendSource: Sendable {
    /// Reads the trends of clusters; with `isOwn`, only those that this controller has recorded itself.
    public typealias Reading = @Sendable (_ clusters: [ObjectMeta], TrendQuery, _ isOwn: Bool) async -> [ClusterTrends]

    let read: Reading

    public init(_ read: @escaping Reading) { self.read = read }

    /// The source of a server without clusters.
    public static let nothing: TrendSource = TrendSource { _, _, _ in [] }
}
