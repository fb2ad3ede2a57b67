import Glibc

/// A stream socket in a directory, which carries lines and open descriptors.
///
/// All calls block their thread.
///
/// The permissions of the directory decide who may connect.
package final class UnixSocket: Sendable {
    /// The size limit of a line in bytes.
    package static let lineLimit: Int = 16 << 20
    /// The words of a control message with one descriptor: its length, its level and type, and the descriptor.
    private static let controlWords: Int = 3

    private let descriptor: Int32
    private let path: String

    private init(_ descriptor: Int32, _ path: String) { (self.descriptor, self.path) = (descriptor, path) }

    deinit { close(descriptor) }

    /// Listens at `path`, and replaces the socket of a former process.
    package static func listening(at path: String) throws(SystemError) -> UnixSocket {
        unlink(path)
        let socket = try open(path, "bind", bind)
        guard listen(socket.descriptor, 64) == 0 else { throw .failed("listen", path) }
        return socket
    }

    /// Connects to `path`; each later read or write fails after `timeout`.
    package static func connected(to path: String, timeout: Duration) throws(SystemError) -> UnixSocket {
        try open(path, "connect", connect, timeout: timeout)
    }

    /// The next connection; nil after ``stop()``.
    package func next(timeout: Duration) -> UnixSocket? {
        while true {
            let accepted = accept(descriptor, nil, nil)
            if accepted >= 0 {
                let socket = UnixSocket(accepted, path)
                socket.limit(timeout)
                return socket
            }
            if errno == EINVAL { return nil }
            // The process may be out of descriptors for a moment.
            usleep(10_000)
        }
    }

    /// Ends a call of ``next(timeout:)`` in another thread.
    package func stop() { shutdown(descriptor, Int32(SHUT_RDWR)) }

    /// Writes a line, and gives the other process a copy of the descriptor `passed`.
    package func write(_ line: [UInt8], passing passed: Int32? = nil) throws(SystemError) {
        var bytes = line + [UInt8(ascii: "\n")]
        var (done, passed) = (0, passed)
        while done < bytes.count {
            var control: [UInt64] = []
            if let passed { control = [20, UInt64(SCM_RIGHTS) << 32 | UInt64(SOL_SOCKET), UInt64(passed)] }
            let count = Self.transfer(&bytes, from: done, &control) { sendmsg(descriptor, &$0, Int32(MSG_NOSIGNAL)) }
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { throw failure("write") }
            (done, passed) = (done + count, nil)
        }
    }

    /// Reads the only line that the other process sends, and a descriptor that came with it; nil at the end.
    package func read() throws(SystemError) -> (line: [UInt8], passed: Int32?)? {
        var (line, passed): ([UInt8], Int32?) = ([], nil)
        var chunk = [UInt8](repeating: 0, count: 16_384)
        while line.last != UInt8(ascii: "\n") {
            var control = [UInt64](repeating: 0, count: Self.controlWords)
            let count = Self.transfer(&chunk, from: 0, &control) { recvmsg(descriptor, &$0, Int32(MSG_CMSG_CLOEXEC)) }
            if count < 0, errno == EINTR { continue }
            guard count >= 0 else { throw failure("read") }
            guard count > 0 else { return nil }
            if control[0] > 0 { passed = Int32(truncatingIfNeeded: control[2]) }
            line += chunk[..<count]
            guard line.count <= Self.lineLimit else { throw .system(call: "read", path: path, code: EMSGSIZE) }
        }
        return (line.dropLast(), passed)
    }

    /// Reads the next bytes of any stream; none if the time limit ends first, and nil at the end.
    package func readPiece() throws(SystemError) -> [UInt8]? {
        var chunk: [UInt8] = [UInt8](repeating: 0, count: 65_536)
        let count: Int = recv(descriptor, &chunk, chunk.count, 0)
        guard count >= 0 || errno == EAGAIN || errno == EINTR else { throw failure("read") }
        return count == 0 ? nil : Array(chunk[..<max(0, count)])
    }

    private func failure(_ call: String) -> SystemError {
        .system(call: call, path: path, code: errno == EAGAIN ? ETIMEDOUT : errno)
    }

    private func limit(_ timeout: Duration) {
        let microseconds = Int(timeout / .microseconds(1))
        var time = timeval(tv_sec: microseconds / 1_000_000, tv_usec: microseconds % 1_000_000)
        for option in [SO_RCVTIMEO, SO_SNDTIMEO] {
            setsockopt(descriptor, SOL_SOCKET, option, &time, socklen_t(MemoryLayout<timeval>.size))
        }
    }

    private static func transfer(
        _ bytes: inout [UInt8], from start: Int, _ control: inout [UInt64], _ call: (inout msghdr) -> Int
    ) -> Int {
        bytes.withUnsafeMutableBytes { bytes in
            control.withUnsafeMutableBytes { control in
                var vector = iovec(iov_base: bytes.baseAddress?.advanced(by: start), iov_len: bytes.count - start)
                return withUnsafeMutablePointer(to: &vector) { vector in
                    var message = msghdr()
                    (message.msg_iov, message.msg_iovlen) = (vector, 1)
                    (message.msg_control, message.msg_controllen) = (control.baseAddress, control.count)
                    return call(&message)
                }
            }
        }
    }

    /// An address has at most 107 bytes, so the socket is named by way of its open directory.
    private static func open(
        _ path: String, _ name: String, _ call: (Int32, UnsafePointer<sockaddr>, socklen_t) -> Int32,
        timeout: Duration = .zero
    ) throws(SystemError) -> UnixSocket {
        let directory = try File.open(File.parent(path), O_RDONLY | O_DIRECTORY)
        defer { close(directory) }
        let opened = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue) | O_CLOEXEC, 0)
        guard opened >= 0 else { throw .failed("socket", path) }
        let result = UnixSocket(opened, path)
        result.limit(timeout)
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        let short = "/proc/self/fd/\(directory)/\(path.split(separator: "/").last ?? "")"
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: short.utf8.prefix($0.count - 1)) }
        let code = withUnsafePointer(to: &address) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                call(opened, $0, socklen_t(MemoryLayout<sockaddr_un>.size))
            }
        }
        guard code == 0 else { throw result.failure(name) }
        return result
    }
}
