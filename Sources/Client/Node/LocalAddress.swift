import Glibc

/// Finds the addresses of this machine; it sends no packet and asks no name server.
enum LocalAddress {
    static func isNumeric(_ host: String) -> Bool { withAddress(host) { _ in true } ?? false }

    /// Whether two hosts are one; an address of IPv6 has several spellings.
    static func isSame(_ one: String, _ other: String) -> Bool {
        let bytes: [[UInt8]?] = [one, other].map {
            withAddress($0) { Array(UnsafeRawBufferPointer(start: $0.ai_addr, count: Int($0.ai_addrlen))) }
        }
        return one == other || bytes[0] != nil && bytes[0] == bytes[1]
    }

    /// The address from which this machine reaches another one, which is the same for its own; nil without a route.
    static func toward(_ host: String) -> String? {
        withAddress(host) { target in
            let descriptor: Int32 = socket(target.ai_family, Int32(SOCK_DGRAM.rawValue), 0)
            defer { close(descriptor) }
            // For a second address of an interface, the kernel would choose the first.
            if bind(descriptor, target.ai_addr, target.ai_addrlen) == 0,
                connect(descriptor, target.ai_addr, target.ai_addrlen) == 0
            {
                return host
            }
            let other: Int32 = socket(target.ai_family, Int32(SOCK_DGRAM.rawValue), 0)
            defer { close(other) }
            var (size, name): (socklen_t, [CChar]) = (target.ai_addrlen, [CChar](repeating: 0, count: 64))
            guard connect(other, target.ai_addr, size) == 0, getsockname(other, target.ai_addr, &size) == 0,
                getnameinfo(target.ai_addr, size, &name, 64, nil, 0, NI_NUMERICHOST) == 0
            else { return nil }
            return String(decoding: name.prefix { $0 != 0 }.map(UInt8.init(truncatingIfNeeded:)), as: UTF8.self)
        }
    }

    private static func withAddress<Result>(_ host: String, _ body: (addrinfo) -> Result?) -> Result? {
        var (hints, list): (addrinfo, UnsafeMutablePointer<addrinfo>?) = (addrinfo(), nil)
        hints.ai_flags = AI_NUMERICHOST
        guard getaddrinfo(host, nil, &hints, &list) == 0, let list else { return nil }
        defer { freeaddrinfo(list) }
        return body(list.pointee)
    }
}
