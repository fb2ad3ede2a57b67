import Glibc

/// Blocking loopback sockets for the servers and proxies of tests.
public enum TestSocket {
    /// Listens on a free port of 127.0.0.1.
    public static func listen(backlog: Int32 = 64) throws -> (descriptor: Int32, port: Int) {
        let port = try FreePort.next()
        return (try listen(on: port, backlog: backlog), port)
    }

    /// Listens on a given port of 127.0.0.1.
    public static func listen(on port: Int, backlog: Int32) throws -> Int32 {
        let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue) | O_CLOEXEC, 0)
        var on: Int32 = 1
        setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &on, socklen_t(MemoryLayout<Int32>.size))
        guard withAddress(of: port, { bind(descriptor, $0, $1) }) == 0, Glibc.listen(descriptor, backlog) == 0 else {
            close(descriptor)
            throw TestSupportError("Nothing can listen on 127.0.0.1:\(port).")
        }
        return descriptor
    }

    /// Connects to a port of 127.0.0.1.
    ///
    /// Returns nil if no process listens there.
    public static func connect(to port: Int) -> Int32? {
        let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue) | O_CLOEXEC, 0)
        guard withAddress(of: port, { Glibc.connect(descriptor, $0, $1) }) == 0 else {
            close(descriptor)
            return nil
        }
        return descriptor
    }

    /// Sends all bytes, or stops at the first error.
    public static func send(_ descriptor: Int32, _ bytes: [UInt8]) {
        var sent = 0
        while sent < bytes.count {
            let count = bytes.withUnsafeBytes {
                Glibc.send(descriptor, $0.baseAddress.map { $0 + sent }, bytes.count - sent, Int32(MSG_NOSIGNAL))
            }
            guard count > 0 else { return }
            sent += count
        }
    }

    /// Receives the available bytes; nil at the end or after an error.
    public static func receive(_ descriptor: Int32, atMost room: Int = 1 << 16) -> [UInt8]? {
        let bytes = [UInt8](unsafeUninitializedCapacity: room) { buffer, count in
            count = max(recv(descriptor, buffer.baseAddress, room, 0), 0)
        }
        return bytes.isEmpty ? nil : bytes
    }

    /// Closes the socket with a reset instead of a normal end.
    public static func reset(_ descriptor: Int32) {
        var option = linger(l_onoff: 1, l_linger: 0)
        setsockopt(descriptor, SOL_SOCKET, SO_LINGER, &option, socklen_t(MemoryLayout<linger>.size))
        close(descriptor)
    }

    static func withAddress(of port: Int, _ body: (UnsafePointer<sockaddr>, socklen_t) -> Int32) -> Int32 {
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_port = in_port_t(truncatingIfNeeded: port).bigEndian
        address.sin_addr.s_addr = in_addr_t(0x7f00_0001).bigEndian
        return withUnsafePointer(to: &address) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { body($0, socklen_t(MemoryLayout<sockaddr_in>.size)) }
        }
    }
}
