import Model
import Transport

extension Endpoint {
    /// Whether the address leads to the machine that connects to it.
    package var isOnLoopback: Bool { host.hasPrefix("127.") || host == "::1" || host == "localhost" }

    /// The URLs in one spelling, each once; invalid ones are left out.
    package static func urls(_ texts: [String]) -> [String] { texts.compactMap { try? Endpoint(url: $0).url }.distinct }
}
