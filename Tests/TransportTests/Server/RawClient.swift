import Glibc
import TestSupport

/// A TCP connection that sends any bytes, also those that an HTTP client would never send.
///
/// Reads poll with a deadline instead of blocking. So a test never blocks a thread that the server's tasks need.
final class RawClient {
    private var descriptor: Int32

    init(port: UInt16) throws {
        guard let connected = TestSocket.connect(to: Int(port)) else {
            throw TestSupportError("cannot connect to port \(port): errno \(errno)")
        }
        descriptor = connected
    }

    deinit { close() }

    /// Sends bytes; false if the server has closed the connection.
    @discardableResult
    func send(_ text: String) -> Bool {
        let bytes = Array(text.utf8)
        return Glibc.send(descriptor, bytes, bytes.count, Int32(MSG_NOSIGNAL)) == bytes.count
    }

    /// Closes the sending side.
    ///
    /// Answers can still be read.
    func endSending() {
        shutdown(descriptor, Int32(SHUT_WR))
    }

    /// Closes the connection at once.
    ///
    /// With `reset` it sends an RST, like the kernel of a killed client with unread data.
    func close(reset: Bool = false) {
        guard descriptor >= 0 else { return }
        if reset { TestSocket.reset(descriptor) } else { Glibc.close(descriptor) }
        descriptor = -1
    }

    /// Whether the server has closed the connection.
    var isClosed: Bool {
        var byte: UInt8 = 0
        let count = recv(descriptor, &byte, 1, Int32(MSG_DONTWAIT) | 2 /* MSG_PEEK */)
        return count == 0 || (count < 0 && errno != EAGAIN)
    }

    /// Limits the kernel's receive buffer, for a client that does not read.
    func shrinkReceiveBuffer() {
        var size: Int32 = 4_096
        setsockopt(descriptor, SOL_SOCKET, SO_RCVBUF, &size, socklen_t(MemoryLayout<Int32>.size))
    }

    /// Reads until the text satisfies the condition or the server closes the connection.
    ///
    /// Returns the text.
    func read(
        timeout: Duration = .seconds(10), until isEnough: (String) -> Bool = { _ in false }
    ) async throws -> String {
        var received: [UInt8] = []
        var buffer = [UInt8](repeating: 0, count: 65_536)
        try await eventually(
            "the server has sent the expected text or closed the connection", timeout: timeout, poll: .milliseconds(2)
        ) {
            while true {
                let count = recv(descriptor, &buffer, buffer.count, Int32(MSG_DONTWAIT))
                if count == 0 || (count < 0 && errno != EAGAIN) { return true }
                if count < 0 { return isEnough(String(decoding: received, as: UTF8.self)) }
                received.append(contentsOf: buffer[..<count])
            }
        }
        return String(decoding: received, as: UTF8.self)
    }
}
