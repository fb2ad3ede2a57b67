import Model

/// What a restore does with a key that had a lease.
package enum LeaseChoice: String, Choice, Hashable {
    /// The key is not written, because it may be a lock or a sign of life of a client.
    case skip
    /// The key is written with its lease, if the lease still exists.
    case keep
    /// The key is written without a lease, and never expires.
    case drop
}
