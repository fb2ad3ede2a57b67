import Glibc

/// The sockets of outgoing connections.
enum ClientSocket {
    /// Creates a socket that child processes do not inherit and that detects a lost server; -1 with errno set on
    /// failure.
    ///
    /// Idle connections are probed 3 times, at intervals of 5 seconds, after 15 seconds. If the server does not
    /// acknowledge data for 20 seconds, the connection ends. Pings of HTTP/2 would not do, because etcd closes
    /// an idle connection that sends them.
    static func open(family: Int32, type: Int32, transportProtocol: Int32) -> Int32 {
        let descriptor = socket(family, type | Int32(SOCK_CLOEXEC.rawValue), transportProtocol)
        guard descriptor >= 0 else {
            return descriptor
        }
        set(descriptor, SOL_SOCKET, SO_KEEPALIVE, to: 1)
        set(descriptor, Int32(IPPROTO_TCP), TCP_KEEPIDLE, to: 15)
        set(descriptor, Int32(IPPROTO_TCP), TCP_KEEPINTVL, to: 5)
        set(descriptor, Int32(IPPROTO_TCP), TCP_KEEPCNT, to: 3)
        set(descriptor, Int32(IPPROTO_TCP), TCP_USER_TIMEOUT, to: 20_000)
        return descriptor
    }

    /// Makes a socket send small pieces without waiting for the acknowledgement of earlier ones.
    static func sendAtOnce(_ descriptor: Int32) { set(descriptor, Int32(IPPROTO_TCP), TCP_NODELAY, to: 1) }

    /// The local port; nil if the descriptor is not a socket.
    static func localPort(of descriptor: Int32) -> Int? {
        var address = sockaddr_in6()
        var size = socklen_t(MemoryLayout<sockaddr_in6>.size)
        let code = withUnsafeMutablePointer(to: &address) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { getsockname(descriptor, $0, &size) }
        }
        // The port has the same position in IPv4 and IPv6 addresses.
        return code == 0 ? Int(in_port_t(bigEndian: address.sin6_port)) : nil
    }

    /// How long ago the kernel last sent data of a socket; nil if the descriptor is not a TCP socket.
    static func timeSinceSending(_ descriptor: Int32) -> Duration? {
        var info: tcp_info = tcp_info()
        var size: socklen_t = socklen_t(MemoryLayout<tcp_info>.size)
        guard getsockopt(descriptor, Int32(IPPROTO_TCP), TCP_INFO, &info, &size) == 0 else { return nil }
        return .milliseconds(info.tcpi_last_data_sent)
    }

    /// Closes an idle connection.
    ///
    /// libcurl detects this before it would use the connection again, unless the socket has unread data.
    static func shutDown(_ descriptor: Int32) { _ = shutdown(descriptor, Int32(SHUT_RDWR)) }

    private static func set(_ descriptor: Int32, _ level: Int32, _ option: Int32, to value: Int32) {
        var value = value
        // If the option cannot be set, the connection works but a lost server is detected later.
        _ = setsockopt(descriptor, level, option, &value, socklen_t(MemoryLayout<Int32>.size))
    }
}
