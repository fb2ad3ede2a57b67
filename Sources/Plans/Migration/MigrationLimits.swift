/// The limits for requests of clients, which members have from their flags.
package enum MigrationLimits {
    /// The flags with the defaults of etcd (`DefaultMaxRequestBytes`, `DefaultMaxTxnOps`).
    private static let defaults = [("max-request-bytes", 3 << 19), ("max-txn-ops", 128)]

    /// Says which requests clients can send to the source, but not to the destination; nil if there are none.
    ///
    /// A flag that is not known has its default. `remedy` is the way to change the flags of the destination.
    package static func problem(source: [String: String], destination: [String: String], remedy: String) -> String? {
        let lower = defaults.compactMap { name, usual -> String? in
            let (old, new) = (source[name].flatMap { Int($0) } ?? usual, destination[name].flatMap { Int($0) } ?? usual)
            return new < old ? "\(name) is \(new) instead of \(old)" : nil
        }
        guard !lower.isEmpty else { return nil }
        return
            "the destination rejects large requests that the source accepts: its \(lower.joined(separator: ", its ")); "
            + remedy
    }
}
