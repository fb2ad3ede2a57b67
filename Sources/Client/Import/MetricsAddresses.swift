import Diagnosis
import Model
import Transport

/// Derives the metrics URLs of all members from those of one, because a distribution sets up its nodes alike.
enum MetricsAddresses {
    /// The URLs at which the members are expected to serve `/metrics`.
    ///
    /// - Parameters:
    ///   - own: The URLs on which the member of this node listens for metrics.
    ///   - members: The client URLs of all members.
    ///   - isOnNode: Whether the reader of the metrics runs on this node, and so reaches its loopback addresses.
    /// - Returns: One URL for each member if the port is open to other machines, else at most that of this node.
    static func urls(like own: [String], for members: [String], isOnNode: Bool) -> [String] {
        let listening = own.compactMap { try? Endpoint(url: $0) }
        guard let open = listening.first(where: { !$0.isOnLoopback }) else {
            return isOnNode ? listening.prefix(1).map(\.url) : []
        }
        return members.compactMap { try? Endpoint(url: $0).host }.map { host in
            "\(open.scheme.rawValue)://\(host.contains(":") ? "[\(host)]" : host):\(open.port)"
        }.distinct
    }
}
