import Model
import Synchronization
package import Transport

extension Endpoint {
    /// The addresses with which a socket listens at all others.
    package static let wildcards: [String] = ["0.0.0.0", "::"]

    package var isWildcard: Bool { Self.wildcards.contains(host) }

    /// Whether the host is an address, and not a name.
    package var isNumeric: Bool { host.contains(":") || host.allSatisfy { $0.isNumber || $0 == "." } }

    /// Whether the address leads to the machine that connects to it.
    package var isOnLoopback: Bool { HostName.isLoopback(host) }

    /// The same for a URL; false if it is not valid.
    package static func isOnLoopback(url: String) -> Bool { (try? Endpoint(url: url).isOnLoopback) ?? false }

    /// Whether the host is on loopback or a wildcard, and so means another machine to each reader.
    package var namesNoMachine: Bool { isOnLoopback || isWildcard }

    /// The same for a URL; false if it is not valid.
    package static func namesNoMachine(url: String) -> Bool { parse(url)?.namesNoMachine ?? false }

    /// This URL with the host of another one.
    package func url(onMachineOf other: Endpoint) -> String {
        "\(scheme.rawValue)://\(other.host.contains(":") ? "[\(other.host)]" : other.host):\(port)"
    }

    /// The URLs in one spelling, each once; invalid ones are left out.
    package static func urls(_ texts: [String]) -> [String] { texts.compactMap { parse($0)?.url }.distinct }

    /// One decision compares the few URLs of a cluster thousands of times, so each is parsed only once.
    private static let parsed: Mutex<[String: (url: String, namesNoMachine: Bool)]> = Mutex([:])

    private static func parse(_ text: String) -> (url: String, namesNoMachine: Bool)? {
        if let known = parsed.withLock({ $0[text] }) { return known }
        guard let endpoint = try? Endpoint(url: text) else { return nil }
        let result: (url: String, namesNoMachine: Bool) = (endpoint.url, endpoint.namesNoMachine)
        parsed.withLock { $0[text] = result }
        return result
    }
}
