import Model
import Synchronization

/// Records how long the calls of this process have held the members of each cluster.
final class HoldLedger: Sendable {
    /// The times by the name of the cluster and the client URL of the member.
    private let times: Mutex<[String: [String: HeldTime]]> = Mutex([:])

    func add(_ duration: Duration, at url: String, of cluster: String) {
        times.withLock { $0[cluster, default: [:]][url, default: HeldTime()].add(duration) }
    }

    func time(at url: String, of cluster: String) -> HeldTime { times.withLock { $0[cluster]?[url] } ?? HeldTime() }

    func forget(_ cluster: String) { times.withLock { $0[cluster] = nil } }
}
