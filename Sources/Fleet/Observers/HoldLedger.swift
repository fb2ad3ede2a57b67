import Etcd
import Model
import Synchronization

/// Records how long the calls of this process have held the members of each cluster, and how many leases they listed.
final class HoldLedger: Sendable {
    private struct Entry {
        var held: HeldTime = HeldTime()
        var leases: LeaseCount = LeaseCount()
    }

    /// The entries by the name of the cluster and the client URL of the member.
    private let entries: Mutex<[String: [String: Entry]]> = Mutex([:])

    func add(_ duration: Duration, at url: String, of cluster: String) {
        entries.withLock { $0[cluster, default: [:]][url, default: Entry()].held.add(duration) }
    }

    func time(at url: String, of cluster: String) -> HeldTime { entry(at: url, of: cluster).held }

    func leaseLists(at url: String, of cluster: String, limit: Duration) -> LeaseListGuard {
        LeaseListGuard(rule: HoldRule(limit: limit)) {
            self.entry(at: url, of: cluster).leases
        } note: { count in
            self.entries.withLock { $0[cluster, default: [:]][url, default: Entry()].leases = count }
        }
    }

    func forget(_ cluster: String) { entries.withLock { $0[cluster] = nil } }

    private func entry(at url: String, of cluster: String) -> Entry {
        entries.withLock { $0[cluster]?[url] } ?? Entry()
    }
}
