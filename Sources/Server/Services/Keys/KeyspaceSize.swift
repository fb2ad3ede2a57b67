import Model

/// What is known about the size of a cluster's data, and how many keys a request may therefore ask for.
struct KeyspaceSize: Sendable {
    /// The bytes that a member loads for one request; it loads the values even if it sends only keys.
    private static let requestBytes: Int64 = 4 << 20
    /// The most keys in one request, because some values can be far larger than the average.
    private static let requestKeys: Int64 = 2500

    /// The bytes of the database that are in use.
    let bytes: Int64
    /// The number of keys; nil if they were not counted.
    var keys: Int64?

    /// Whether a member may load all values at once.
    var isSmall: Bool { bytes <= 4 * Self.requestBytes }
    /// The number of keys, or a bound that the size of the database gives.
    var mostKeys: Int64 { min(keys ?? .max, CostlyCall.mostKeys(inBytes: bytes)) }

    /// The number of keys in one request, by their average size.
    var step: Int {
        guard !isSmall else { return Int(Self.requestKeys) }
        return keys == nil ? 200 : Int(min(max(Self.requestBytes * mostKeys / bytes, 8), Self.requestKeys))
    }
}
