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
        let parts = try EndpointURL(url)
        if tls != nil, parts.scheme == .http {
            throw .tlsWithoutHTTPS(url)
        }
        self.init(scheme: parts.scheme, host: parts.host, port: parts.port, tls: tls)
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

/// The checked parts of an endpoint's URL.
private struct EndpointURL {
    let scheme: Endpoint.Scheme
    let host: String
    let port: Int

    init(_ url: String) throws(EndpointError) {
        guard let separator = url.firstRange(of: "://") else {
            throw .missingScheme(url)
        }
        guard let scheme = Endpoint.Scheme(rawValue: url[..<separator.lowerBound].lowercased()) else {
            throw .unsupportedScheme(url)
        }
        var authority = url[separator.upperBound...]
        if authority.contains("@") {
            throw .credentials
        }
        if authority.last == "/" {
            authority.removeLast()
        }
        if authority.contains(where: { "/?#".contains($0) }) {
            throw .path(url)
        }
        let (host, port) = try Self.split(authority, of: url)
        self.scheme = scheme
        self.host = host
        self.port =
            try port.map { (text) throws(EndpointError) in try Self.number(text, of: url) } ?? scheme.defaultPort
    }

    private static func split(
        _ authority: Substring, of url: String
    ) throws(EndpointError) -> (host: String, port: Substring?) {
        let host: Substring
        let rest: Substring
        if authority.first == "[" {
            guard let end = authority.firstIndex(of: "]") else {
                throw .host(url)
            }
            host = authority[authority.index(after: authority.startIndex)..<end]
            rest = authority[authority.index(after: end)...]
            guard host.contains(":"), host.utf8.allSatisfy(isAddressByte) else {
                throw .host(url)
            }
        } else {
            let colon = authority.firstIndex(of: ":") ?? authority.endIndex
            host = authority[..<colon]
            rest = authority[colon...]
            guard !host.isEmpty, host.utf8.allSatisfy(isNameByte) else {
                throw .host(url)
            }
        }
        if rest.isEmpty {
            return (String(host), nil)
        }
        guard rest.first == ":" else {
            throw .port(url)
        }
        return (String(host), rest.dropFirst())
    }

    private static func number(_ text: Substring, of url: String) throws(EndpointError) -> Int {
        guard text.utf8.allSatisfy({ UInt8(ascii: "0")...UInt8(ascii: "9") ~= $0 }), let port = Int(text),
            1...65535 ~= port
        else {
            throw .port(url)
        }
        return port
    }

    private static func isNameByte(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "-"), UInt8(ascii: "."), UInt8(ascii: "_"):
            true
        default: false
        }
    }

    private static func isAddressByte(_ byte: UInt8) -> Bool {
        isNameByte(byte) || byte == UInt8(ascii: ":") || byte == UInt8(ascii: "%")
    }
}

extension Endpoint.Scheme {
    fileprivate var defaultPort: Int { self == .https ? 443 : 80 }
}
