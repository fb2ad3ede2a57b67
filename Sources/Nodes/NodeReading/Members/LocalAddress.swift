import System
import Transport
import Glibc

/// Compares and finds numeric addresses; it sends no packet and asks no name server.
package enum LocalAddress {
    package static func isNumeric(_ host: String) -> Bool { withAddress(host) { _ in true } ?? false }

    /// Whether two hosts are one; an address of IPv6 has several spellings.
    package static func isSame(_ one: String, _ other: String) -> Bool {
        let bytes: [[UInt8]?] = [one, other].map {
            withAddress($0) { Array(UnsafeRawBufferPointer(start: $0.ai_addr, count: Int($0.ai_addrlen))) }
        }
        return one == other || bytes[0] != nil && bytes[0] == bytes[1]
    }

    /// The address from which this machine reaches another one, which is the same for its own; nil without a route.
    package static func toward(_ host: String) -> String? {
        // For a second address of an interface, the kernel would choose the first.
        !isNumeric(host) ? nil : OwnAddress.includes(host) ? host : OwnAddress.source(toward: host)
    }

    /// Whether one of the URLs leads to this machine; unlike the other functions, this resolves names.
    package static func isOwn(anyOf urls: [String]) -> Bool {
        let hosts: [String] = urls.compactMap { try? Endpoint(url: $0).host.filter { !"[]".contains($0) } }
        // A Unix socket has no host.
        return hosts.isEmpty || hosts.contains(where: OwnAddress.includes)
    }

    private static func withAddress<Result>(_ host: String, _ body: (addrinfo) -> Result?) -> Result? {
        var (hints, list): (addrinfo, UnsafeMutablePointer<addrinfo>?) = (addrinfo(), nil)
        hints.ai_flags = AI_NUMERICHOST
        guard getaddrinfo(host, nil, &hints, &list) == 0, let list else { return nil }
        defer { freeaddrinfo(list) }
        return body(list.pointee)
    }
}
