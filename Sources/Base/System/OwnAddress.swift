import Glibc

/// Recognises the addresses of this machine.
package enum OwnAddress {
    /// Whether a connection to a name or an address stays on this machine; a name blocks the thread while it is resolved.
    package static func includes(_ host: String) -> Bool {
        let found: [String] = resolve(host)
        let own: [String] = interfaces + ["0.0.0.0", "::", "::1"]
        return !found.isEmpty && found.allSatisfy { $0.hasPrefix("127.") || own.contains($0) }
    }

    /// The addresses of a name, or an address in its usual spelling; a name blocks the thread while it is resolved.
    package static func resolve(_ host: String) -> [String] {
        var list: UnsafeMutablePointer<addrinfo>?
        var hints: addrinfo = addrinfo()
        hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        guard getaddrinfo(host, nil, &hints, &list) == 0, let first = list else { return [] }
        defer { freeaddrinfo(list) }
        return sequence(first: first) { $0.pointee.ai_next }.compactMap { text(of: $0.pointee.ai_addr) }
    }

    /// The address from which this machine reaches a host; nil without a route.
    package static func source(toward host: String) -> String? {
        var list: UnsafeMutablePointer<addrinfo>?
        guard getaddrinfo(host, "9", nil, &list) == 0, let entry = list?.pointee else { return nil }
        defer { freeaddrinfo(list) }
        // To connect such a socket only chooses the route, and sends nothing.
        let descriptor: Int32 = socket(entry.ai_family, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { return nil }
        defer { close(descriptor) }
        var length: socklen_t = entry.ai_addrlen
        guard connect(descriptor, entry.ai_addr, length) == 0, getsockname(descriptor, entry.ai_addr, &length) == 0
        else { return nil }
        return text(of: entry.ai_addr)
    }

    /// The addresses of the interfaces that are up.
    package static var interfaces: [String] {
        var list: UnsafeMutablePointer<ifaddrs>?
        guard getifaddrs(&list) == 0, let first = list else { return [] }
        defer { freeifaddrs(list) }
        // kube-proxy puts the addresses of all Services on an interface that is down.
        return sequence(first: first) { $0.pointee.ifa_next }.filter { $0.pointee.ifa_flags & UInt32(IFF_UP) != 0 }
            .compactMap { text(of: $0.pointee.ifa_addr) }
    }

    private static func text(of address: UnsafeMutablePointer<sockaddr>?) -> String? {
        guard let address else { return nil }
        let isShort: Bool = address.pointee.sa_family == sa_family_t(AF_INET)
        let size: Int = isShort ? MemoryLayout<sockaddr_in>.size : MemoryLayout<sockaddr_in6>.size
        var name: [CChar] = [CChar](repeating: 0, count: 128)
        guard getnameinfo(address, socklen_t(size), &name, 128, nil, 0, NI_NUMERICHOST) == 0 else { return nil }
        let text: String = String(
            decoding: name.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
        return text.hasPrefix("::ffff:") ? String(text.dropFirst(7)) : text
    }
}
