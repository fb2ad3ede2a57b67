import Etcd
import Synchronization

/// Lets another task make an ``ExactReplication`` grant and revoke leases without keys at once.
public final class LeaseSynchronizer: Sendable {
    private let keeper: Mutex<LeaseKeeper?> = Mutex(nil)

    /// Creates a synchronizer that belongs to no replication yet.
    public init() {}

    /// Connects the keeper of a replication; nil when it has ended.
    func connect(_ new: LeaseKeeper?) { keeper.withLock { $0 = new } }

    /// Grants and revokes leases once, if the replication runs; a later comparison shows what has failed.
    func synchronize() async {
        try? await keeper.withLock { $0 }?.synchronize()
    }
}
