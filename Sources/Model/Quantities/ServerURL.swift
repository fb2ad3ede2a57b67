import FoundationEssentials

/// A URL that has only a scheme, a host and optionally a port and a final slash.
package struct ServerURL: Sendable {
    /// The scheme as it was written.
    package let scheme: String
    /// A name or an IP address; an IPv6 address has no brackets.
    package let host: String
    /// From 1 to 65535; nil if the URL has none.
    package let port: Int?

    /// Parses a URL; nil if it has other parts.
    package init?(_ url: String) {
        guard !url.utf8.contains(where: { $0 <= 0x20 || "@?#".utf8.contains($0) }),
            let parts = URLComponents(string: url), let scheme = parts.scheme, ["", "/"].contains(parts.path),
            // The library adds or removes escapes, as in the zone of `[fe80::1%eth0]`.
            let host = url.contains(parts.encodedHost ?? "") ? parts.encodedHost : parts.host,
            !["", "[]"].contains(host), host.hasPrefix("[") == host.hasSuffix("]"),
            parts.port.map((1...65535).contains) ?? url.hasSuffix(host + parts.path)
        else { return nil }
        self.scheme = scheme
        self.host = host.hasPrefix("[") ? String(host.dropFirst().dropLast()) : host
        port = parts.port
    }

    /// Whether the scheme is `http` or `https`, in lower case.
    package var isHTTP: Bool { scheme == "http" || scheme == "https" }
}
