/// Where a process listens that others know by an address or a DNS name.
public enum ListeningAddress {
    /// The address itself, or all addresses for a name: etcd accepts no name, and its address can change.
    public static func of(host: String) -> String {
        let isName = host != "localhost" && !host.contains(":") && host.contains(where: \.isLetter)
        return isName ? "0.0.0.0" : host
    }

    /// The same for a URL such as `https://HOST:2379`.
    public static func of(url: String) -> String {
        guard let start = url.firstRange(of: "://")?.upperBound, let end = url.lastIndex(of: ":"), start < end else {
            return url
        }
        return url[..<start] + of(host: String(url[start..<end])) + url[end...]
    }

    /// Whether the host of a URL stands for all addresses, so that no other machine can use it.
    public static func isUnspecified(inURL url: String) -> Bool {
        url.contains("//0.0.0.0:") || url.contains("//[::]:")
    }
}
