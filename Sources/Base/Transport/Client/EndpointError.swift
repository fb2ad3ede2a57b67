/// The problem with the URL of an endpoint.
public enum EndpointError: Error, Sendable, Equatable, CustomStringConvertible {
    /// The URL contains no `://`.
    case missingScheme(String)
    /// The scheme is neither http nor https.
    case unsupportedScheme(String)
    /// The host is missing or contains characters that are not allowed.
    case host(String)
    /// The port is not a number from 1 to 65535.
    case port(String)
    /// The URL contains a path, a query or a fragment.
    case path(String)
    /// The URL contains a user name or a password. The error does not repeat the URL, because it contains a secret.
    case credentials
    /// TLS options are set, but the scheme is http.
    case tlsWithoutHTTPS(String)
    /// The caller may not connect to the URL.
    case barred(String)

    /// A sentence with the URL and the remedy.
    public var description: String {
        switch self {
        case .missingScheme(let url):
            "endpoint \"\(url)\" has no scheme: write http:// or https:// in front of it"
        case .unsupportedScheme(let url):
            "endpoint \"\(url)\" has a scheme other than http and https"
        case .host(let url):
            "endpoint \"\(url)\" has no valid host: write a name, an IPv4 address, or an IPv6 address in brackets"
        case .port(let url):
            "endpoint \"\(url)\" has no valid port: write a number from 1 to 65535 after the colon"
        case .path(let url):
            "endpoint \"\(url)\" must end after the port: remove the path or query"
        case .credentials:
            "the URL of an endpoint must not contain a user name or password: store them in a Secret"
        case .tlsWithoutHTTPS(let url):
            "endpoint \"\(url)\" has TLS options but is not encrypted: write https:// or remove the options"
        case .barred(let url):
            "endpoint \"\(url)\" belongs to a cluster of another namespace, so the controller does not connect to it"
        }
    }
}
