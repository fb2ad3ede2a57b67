import FoundationEssentials

/// The address of a server: scheme, host, port and TLS options.
public struct Endpoint: Sendable, Hashable, CustomStringConvertible {
    /// Whether the connection is encrypted.
    public enum Scheme: String, Sendable, Hashable {
        /// Plain TCP.
        case http
        /// TLS.
        case https
    }

    /// Whether connections go through an HTTP proxy.
    public enum Proxy: Sendable, Hashable {
        /// Connections are direct, whatever the environment contains.
        case never
        /// The environment decides, with `http_proxy`, `https_proxy`, `all_proxy` and `no_proxy`.
        case ofEnvironment
        /// Connections go through this proxy, except to the hosts in `no_proxy`.
        case at(String)

        /// The URL for libcurl; nil for the environment's.
        var url: String? {
            switch self {
            case .never: ""
            case .ofEnvironment: nil
            case .at(let url): url
            }
        }
    }

    /// Each client and each call has endpoints, so their parts are behind one reference.
    private final class Parts: Sendable, Hashable {
        let scheme: Scheme
        let host: String
        let port: Int
        let tls: TLSOptions?

        init(_ scheme: Scheme, _ host: String, _ port: Int, _ tls: TLSOptions?) {
            (self.scheme, self.host, self.port, self.tls) = (scheme, host, port, tls)
        }

        static func == (left: Parts, right: Parts) -> Bool {
            left === right
                || (left.port, left.host, left.scheme, left.tls) == (right.port, right.host, right.scheme, right.tls)
        }

        func hash(into hasher: inout Hasher) {
            hasher.combine(host)
            hasher.combine(port)
        }
    }

    private let parts: Parts

    public var scheme: Scheme { parts.scheme }
    /// A host name or an IP address.
    ///
    /// An IPv6 address has no brackets here.
    public var host: String { parts.host }
    public var port: Int { parts.port }
    /// The TLS options; nil with https uses the certificate authorities of the system.
    public var tls: TLSOptions? { parts.tls }
    /// Whether HTTP requests go through a proxy; gRPC calls never do.
    public var proxy = Proxy.never

    /// Reads a URL such as `https://10.0.0.7:2379` or `http://[::1]:2379`.
    ///
    /// - Parameters:
    ///   - url: scheme, host and an optional port (the defaults are 80 and 443); a path other than `/` is rejected.
    ///   - tls: the TLS options, only with https.
    /// - Throws: `EndpointError` with the problem of the URL.
    public init(url: String, tls: TLSOptions? = nil) throws(EndpointError) {
        guard url.contains("://") else { throw .missingScheme(url) }
        guard !url.contains("@") else { throw .credentials }
        guard let scheme = Scheme(rawValue: url.prefix { $0 != ":" }.lowercased()) else {
            throw .unsupportedScheme(url)
        }
        let (server, target): (String, Substring) = Self.split(url)
        guard target.isEmpty || target == "/" else { throw .path(url) }
        guard let parts = URLComponents(string: server) else {
            // The library names no cause. The port is the cause if the URL is valid without it.
            let front: String = String(server[..<(server.lastIndex(of: ":") ?? server.endIndex)])
            let hasHost: Bool = server.contains("]") || Self.bareHost(URLComponents(string: front)?.host ?? "") != nil
            throw hasHost ? .port(url) : .host(url)
        }
        // The library adds or removes escapes, as in the zone of `[fe80::1%eth0]`.
        let written: String = (server.contains(parts.encodedHost ?? "") ? parts.encodedHost : parts.host) ?? ""
        guard let host = Self.bareHost(written) else { throw .host(url) }
        let port: Int = parts.port ?? (server.hasSuffix(written) ? scheme.defaultPort : 0)
        guard (1...65535).contains(port) else { throw .port(url) }
        guard tls == nil || scheme == .https else { throw .tlsWithoutHTTPS(url) }
        self.init(scheme: scheme, host: host, port: port, tls: tls)
    }

    /// Divides a URL before its path, query or fragment.
    ///
    /// `URLComponents` would change the target: after one character such as `[`, it encodes all escapes a second time.
    package static func split(_ url: String) -> (server: String, target: Substring) {
        let start: String.Index = url.firstRange(of: "://")?.upperBound ?? url.startIndex
        let target: Substring = url[start...].drop { !"/?#".contains($0) }
        return (String(url[..<target.startIndex]), target)
    }

    /// The host without brackets; nil if it is neither a name nor an IP address.
    private static func bareHost(_ host: String) -> String? {
        let isBracketed: Bool = host.hasPrefix("[") && host.hasSuffix("]") && host.contains(":")
        let name: String = isBracketed ? String(host.dropFirst().dropLast()) : host
        let signs: String = isBracketed ? "-._:%" : "-._"
        let isValid: Bool = name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || signs.contains($0)) }
        return isValid && !name.isEmpty ? name : nil
    }

    /// Creates an endpoint without a URL, for a probe.
    init(scheme: Scheme, host: String, port: Int, tls: TLSOptions? = nil) {
        parts = Parts(scheme, host, port, tls)
    }

    /// The same endpoint, but any certificate is accepted.
    var withoutVerification: Endpoint {
        var options = tls ?? TLSOptions()
        options.skipsVerification = true
        return Endpoint(scheme: scheme, host: host, port: port, tls: scheme == .https ? options : nil)
    }

    /// The URL in its standard form: always with a port and never with a path.
    public var url: String { "\(scheme.rawValue)://\(authority(of: host))" }

    public var description: String { url }

    /// The URL of requests.
    ///
    /// It contains the server name of the certificate, which may differ from the host of the connection.
    var requestURL: String { "\(scheme.rawValue)://\(requestAuthority)" }

    /// The name and the port in requests.
    var requestAuthority: String { authority(of: tls?.serverName ?? host) }

    /// The `CONNECT_TO` rule of libcurl if the name in the URL differs from the host of the connection.
    var connectTo: String? { tls?.serverName == nil ? nil : "::\(authority(of: host))" }

    private func authority(of name: String) -> String {
        name.utf8.contains(UInt8(ascii: ":")) ? "[\(name)]:\(port)" : "\(name):\(port)"
    }
}

extension Endpoint.Scheme {
    fileprivate var defaultPort: Int { self == .https ? 443 : 80 }
}
