package import Etcd
package import Model

/// Some keys of a cluster at a point in the past, with their values.
package struct PastContent: Sendable {
    /// The state that was read.
    package var source: PastSource
    /// The keys, in their order in etcd.
    package var keys: [KeyValue]

    /// The bytes with which a key counts for a limit besides its name and its value.
    private static let overhead: Int = 200
    /// The number of keys after which each counts with `fullOverhead`.
    private static let fewKeys: Int = 65_000
    /// What a key costs in the plan of a restore; beside the largest limit, the controller has room for `fewKeys` such.
    private static let fullOverhead: Int = 700

    /// The bytes with which keys count for a limit; `bytes` are those of their names and values.
    package static func size(of count: Int, bytes: Int) -> Int {
        min(count, fewKeys) * overhead + max(count - fewKeys, 0) * fullOverhead + bytes
    }

    static func refusal(of size: Int, limit: Int) -> KeyReadingError {
        KeyReadingError(
            .invalid,
            "the selected keys have \(ByteCount(Int64(size)).rounded), with \(overhead) bytes for each besides its name "
                + "and value (\(fullOverhead) after the first \(fewKeys)), but the limit is "
                + "\(ByteCount(Int64(limit)).rounded); select fewer keys at a time")
    }
}
