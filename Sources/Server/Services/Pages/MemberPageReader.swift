public import Model
package import Observers
package import Store
import Synchronization
import System

/// Reads the metrics and profiles of members with the credentials of their clusters.
///
/// A request names a member in the status of a cluster, which only the controller writes. It never names an address.
public final class MemberPageReader: Sendable {
    /// The largest number of requests in progress.
    ///
    /// It is half of what the API allows one user, so that Prometheus still reads the controller while members hang.
    private static let mostRequests: Int = 128

    private let store: RecordStore
    private let finder: MemberFinder
    private let shelf: ProfileShelf
    private let target: @Sendable (EtcdCluster) async throws -> ClusterTarget
    /// Each member serves one request for metrics and one for a profile at a time.
    private let turns: Limiter = Limiter(waiting: 4)
    private let requests: Atomic<Int> = Atomic(0)

    package init(
        store: RecordStore, finder: MemberFinder, shelf: ProfileShelf,
        target: @escaping @Sendable (EtcdCluster) async throws -> ClusterTarget
    ) {
        (self.store, self.finder, self.shelf, self.target) = (store, finder, shelf, target)
    }

    public func answer(_ query: MemberPageQuery) async -> MemberPageAnswer {
        defer { requests.subtract(1, ordering: .relaxed) }
        guard requests.add(1, ordering: .relaxed).newValue <= Self.mostRequests else {
            return .busy("\(Self.mostRequests) requests wait for members")
        }
        do {
            guard let cluster = try await store.find(EtcdCluster.self, named: query.cluster, in: query.namespace) else {
                return .unknown("\(EtcdCluster.kind.qualifiedPlural) \"\(query.cluster)\" not found")
            }
            switch query.page {
            case .metrics(let member): return try await ask(member, of: cluster, for: nil)
            case .profile(let profile, let member): return try await ask(member, of: cluster, for: profile)
            case .keptProfiles: return .page(try await shelf.names(of: cluster).flatMap { "\($0)\n".utf8 })
            case .keptProfile(let name):
                return try await shelf.profile(named: name, of: cluster).map(MemberPageAnswer.page)
                    ?? .unknown("this controller keeps no profile \"\(name.inert)\" of \(query.cluster)")
            }
        } catch {
            return .unavailable("EtcdCluster \"\(query.cluster)\": \(error)")
        }
    }

    /// Asks a member for a profile; for its metrics if `profile` is nil.
    private func ask(
        _ name: String, of cluster: EtcdCluster, for profile: MemberProfile?
    ) async throws -> MemberPageAnswer {
        let members = cluster.status.members + cluster.status.learners
        guard let member = members.first(where: { $0.name == name }) else {
            let known = members.isEmpty ? "none is known yet" : "it has \(members.map(\.name).joined(separator: ", "))"
            return .unknown("EtcdCluster \"\(cluster.metadata.name)\" has no member \"\(name.inert)\"; \(known)")
        }
        let turn = "\(cluster.metadata.uid)/\(profile == nil ? "metrics" : "profile")/\(name)"
        guard await turns.wait(turn) else { return .busy("too many requests wait for \(name)") }
        defer { turns.release(turn) }
        let source = MemberPageSource(member, of: try await target(cluster), finder: finder)
        guard let profile else { return await source.metrics() }
        return await source.profile(profile)
    }
}
