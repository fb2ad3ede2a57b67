import Glibc

/// An IPv4 address of a network interface.
struct InterfaceAddress: Equatable {
    /// The name of the interface, without the label of an alias such as `eth0:1`.
    var interface: String
    /// The address as a number.
    var address: UInt32
    var mask: UInt32

    /// The largest number of source addresses; machines of containers can have hundreds of interfaces.
    private static let limit: Int = 16

    /// The address with dots.
    var text: String { [24, 16, 8, 0].map { "\(address >> $0 & 255)" }.joined(separator: ".") }

    /// The addresses of this machine's interfaces that are up, in the kernel's order; empty if they cannot be read.
    static var all: [InterfaceAddress] {
        var list: UnsafeMutablePointer<ifaddrs>?
        guard getifaddrs(&list) == 0, let first = list else { return [] }
        defer { freeifaddrs(list) }
        func number(_ name: UnsafeMutablePointer<sockaddr>) -> UInt32 {
            name.withMemoryRebound(to: sockaddr_in.self, capacity: 1) { UInt32(bigEndian: $0.pointee.sin_addr.s_addr) }
        }
        return sequence(first: first) { $0.pointee.ifa_next }.map(\.pointee).compactMap { entry in
            guard entry.ifa_flags & UInt32(IFF_UP) != 0, let address = entry.ifa_addr, let mask = entry.ifa_netmask,
                address.pointee.sa_family == sa_family_t(AF_INET)
            else { return nil }
            let name = String(cString: entry.ifa_name).prefix { $0 != ":" }
            return InterfaceAddress(interface: String(name), address: number(address), mask: number(mask))
        }
    }

    /// The addresses from which the connections of members at an address can come.
    ///
    /// Linux takes the first address that the outgoing interface has in a network, wherever the process listens. The
    /// interface of the members' address comes first.
    static func sources(for own: String, among addresses: [InterfaceAddress]) -> [String] {
        var primaries: [InterfaceAddress] = []
        for next in addresses where next.text.hasPrefix("127.") == own.hasPrefix("127.") {
            let isSecondary = primaries.contains {
                $0.interface == next.interface && $0.mask == next.mask && ($0.address ^ next.address) & next.mask == 0
            }
            if !isSecondary { primaries.append(next) }
        }
        let interface = addresses.first { $0.text == own }?.interface
        let ordered = primaries.filter { $0.interface == interface } + primaries.filter { $0.interface != interface }
        return ordered.prefix(limit).map(\.text)
    }
}
