/// What the name or the address of a host shows.
package enum HostName {
    /// The name of the controller's host in records.
    package static let own: String = "local"

    /// Whether a host is that of a controller, and not one with an agent.
    package static func isController(_ host: String) -> Bool { host == own || host.hasPrefix("\(own).") }

    /// Whether only the same host can connect to an address.
    package static func isLoopback(_ address: String) -> Bool {
        address.hasPrefix("127.") || ["", "::1", "localhost"].contains(address)
    }

    /// Whether other machines can connect to a URL.
    package static func isOnNetwork(url: String) -> Bool { !isLoopback(MemberStatus.host(of: url) ?? "") }
}

extension MemberStatus {
    /// The host of a member's URL; nil if it is invalid.
    package static func host(of url: String) -> String? {
        ServerURL(url).flatMap { ["http", "https"].contains($0.scheme.lowercased()) ? $0.host : nil }
    }
}
