import Glibc
import Model

/// An IP address with a port, as the system's calls need it.
struct SocketAddress: Sendable {
    private var storage: sockaddr_storage = sockaddr_storage()
    private var size: socklen_t = socklen_t(MemoryLayout<sockaddr_storage>.size)

    /// The addresses of a host; empty if it has none.
    ///
    /// With `asksDNS` the call can block, so the loop's thread must not make it.
    static func all(host: String, port: Int, asksDNS: Bool) -> [SocketAddress] {
        var hints = addrinfo()
        hints.ai_flags = AI_NUMERICSERV | (asksDNS ? 0 : AI_NUMERICHOST)
        hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        var list: UnsafeMutablePointer<addrinfo>?
        guard getaddrinfo(host, String(port), &hints, &list) == 0, let first = list else { return [] }
        defer { freeaddrinfo(list) }
        return sequence(first: first) { $0.pointee.ai_next }.map { entry in
            var address = SocketAddress()
            address.size = entry.pointee.ai_addrlen
            withUnsafeMutableBytes(of: &address.storage) {
                $0.copyMemory(from: .init(start: entry.pointee.ai_addr, count: Int(entry.pointee.ai_addrlen)))
            }
            return address
        }
    }

    /// Lets a system call such as `accept` write an address.
    static func written(
        by call: (UnsafeMutablePointer<sockaddr>?, UnsafeMutablePointer<socklen_t>) -> Int32
    ) -> (result: Int32, address: SocketAddress) {
        var address = SocketAddress()
        var size = address.size
        let result = withUnsafeMutableBytes(of: &address.storage) { bytes in
            bytes.withMemoryRebound(to: sockaddr.self) { call($0.baseAddress, &size) }
        }
        address.size = size
        return (result, address)
    }

    /// The port, which has the same position in both families.
    var port: Int { Int(number(at: 2, as: UInt16.self)) }

    /// The address without the port.
    var host: TrafficAddress {
        Int32(storage.ss_family) == AF_INET
            ? TrafficAddress(ipv4: number(at: 4, as: UInt32.self))
            : TrafficAddress(high: number(at: 8, as: UInt64.self), low: number(at: 16, as: UInt64.self))
    }

    /// Gives the address to a system call such as `bind`.
    func pass(to call: (UnsafePointer<sockaddr>?, socklen_t) -> Int32) -> Int32 {
        withUnsafeBytes(of: storage) { bytes in
            bytes.withMemoryRebound(to: sockaddr.self) { call($0.baseAddress, size) }
        }
    }

    /// Opens a TCP socket of this family that does not block; -1 with `errno` on failure.
    ///
    /// The kernel ends its connection if the other machine is silent for a minute. Accepted sockets inherit that.
    func openSocket() -> Int32 {
        let flags = Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue) | Int32(SOCK_NONBLOCK.rawValue)
        let descriptor = socket(Int32(storage.ss_family), flags, 0)
        guard descriptor >= 0 else { return descriptor }
        let tcp = Int32(IPPROTO_TCP)
        let options: [(Int32, Int32, Int32)] = [
            (SOL_SOCKET, SO_REUSEADDR, 1), (tcp, TCP_NODELAY, 1), (SOL_SOCKET, SO_KEEPALIVE, 1),
            (tcp, TCP_KEEPIDLE, 30), (tcp, TCP_KEEPINTVL, 10), (tcp, TCP_KEEPCNT, 3),
        ]
        for (level, option, value) in options {
            var value = value
            setsockopt(descriptor, level, option, &value, socklen_t(MemoryLayout<Int32>.size))
        }
        return descriptor
    }

    private func number<Number: FixedWidthInteger & BitwiseCopyable>(at offset: Int, as type: Number.Type) -> Number {
        withUnsafeBytes(of: storage) { Number(bigEndian: $0.loadUnaligned(fromByteOffset: offset, as: type)) }
    }
}
