import Glibc
import HTTP2
import TestSupport

/// A TCP connection to a local port, for clients that break the rules of HTTP/2 or do not read.
final class RawConnection {
    /// A frame of HTTP/2.
    struct Frame {
        var type: UInt8
        var flags: UInt8 = 0
        var stream: Int = 0
        var payload: [UInt8] = []

        var bytes: [UInt8] {
            var bytes = Self.number(payload.count)
            bytes.removeFirst()
            for part in [[type, flags], Self.number(stream), payload] { bytes.append(contentsOf: part) }
            return bytes
        }

        /// The headers of a gRPC call, without compression; names and values have fewer than 127 bytes.
        static func headers(_ stream: Int, _ path: String, _ more: [(String, String)] = []) -> Frame {
            let fields = [
                (":method", "POST"), (":scheme", "http"), (":path", path), (":authority", "test"),
                ("content-type", "application/grpc"), ("te", "trailers"),
            ]
            return headers(stream, fields + more)
        }

        /// The headers of any request.
        static func headers(_ stream: Int, _ fields: [(String, String)]) -> Frame {
            var payload: [UInt8] = []
            for (name, value) in fields {
                payload.append(0)
                for text in [name, value] {
                    payload.append(UInt8(text.utf8.count))
                    payload.append(contentsOf: text.utf8)
                }
            }
            return Frame(type: 1, flags: 4, stream: stream, payload: payload)
        }

        /// One gRPC message of at most 16 KiB.
        static func message(_ stream: Int, _ message: [UInt8], ends: Bool = true) -> Frame {
            Frame(type: 0, flags: ends ? 1 : 0, stream: stream, payload: [0] + number(message.count) + message)
        }

        static func reset(_ stream: Int) -> Frame { Frame(type: 3, stream: stream, payload: number(8)) }

        /// Four bytes in the order of the network.
        static func number(_ value: Int) -> [UInt8] { [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: value >> $0) } }
    }

    static let preface: [UInt8] = Array("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".utf8) + Frame(type: 4).bytes

    /// The frames that `read()` has received.
    private(set) var frames: [Frame] = []
    /// Whether `read()` or `send` has met the end of the connection.
    private(set) var isClosed = false
    private let descriptor: Int32
    private var input: [UInt8] = []
    private var tls: TLSSession?
    /// The bytes of TLS that are not sent yet.
    private var encrypted = ByteQueue()

    init(port: Int) throws {
        descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
        var address = sockaddr_in()
        (address.sin_family, address.sin_port) = (sa_family_t(AF_INET), UInt16(port).bigEndian)
        address.sin_addr.s_addr = UInt32(0x7f00_0001).bigEndian
        let result = withUnsafeBytes(of: address) { [descriptor] bytes in
            bytes.withMemoryRebound(to: sockaddr.self) { connect(descriptor, $0.baseAddress, socklen_t(bytes.count)) }
        }
        guard result == 0 else { throw TestSupportError("No connection to the port \(port): error \(errno).") }
    }

    deinit { close(descriptor) }

    /// Makes the handshake; `send` and `read` use TLS afterwards.
    func secure(with session: TLSSession) async throws {
        tls = session
        try session.start(output: &encrypted)
        try await eventually("the handshake is complete", timeout: .seconds(60), poll: .milliseconds(2)) {
            try await send([UInt8]())
            read()
            return session.isEstablished
        }
    }

    /// Sends as much as the socket takes now, and returns how much that was.
    func offer(_ bytes: ArraySlice<UInt8>) -> Int {
        let count = bytes.withUnsafeBytes {
            Glibc.send(descriptor, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL | MSG_DONTWAIT))
        }
        if count < 0, errno != EAGAIN { isClosed = true }
        return max(count, 0)
    }

    /// Sends all bytes, unless the other side closes the connection.
    func send(_ bytes: [UInt8]) async throws {
        var rest = bytes[...]
        if let tls {
            try bytes.withUnsafeBytes { try tls.write($0, output: &encrypted) }
            rest = ArraySlice(encrypted.bytes)
            encrypted.removeAll()
        }
        try await eventually("the gateway takes the bytes", timeout: .seconds(60), poll: .milliseconds(2)) {
            rest = rest.dropFirst(offer(rest))
            return rest.isEmpty || isClosed
        }
    }

    func send(_ frames: [Frame]) async throws { try await send(frames.flatMap(\.bytes)) }

    /// Takes the frames that have arrived.
    func read() {
        withUnsafeTemporaryAllocation(byteCount: 64 << 10, alignment: 1) { buffer in
            while true {
                let count = recv(descriptor, buffer.baseAddress, buffer.count, Int32(MSG_DONTWAIT))
                if count == 0 || (count < 0 && errno != EAGAIN) { isClosed = true }
                guard count > 0 else { break }
                take(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
            }
        }
        var start = 0
        while input.count - start >= 9 {
            let number = { (range: Range<Int>) in range.reduce(0) { $0 << 8 | Int(self.input[start + $1]) } }
            let end = start + 9 + number(0..<3)
            guard end <= input.count else { break }
            let payload = Array(input[start + 9..<end])
            frames.append(
                Frame(type: input[start + 3], flags: input[start + 4], stream: number(5..<9), payload: payload))
            start = end
        }
        input.removeFirst(start)
    }

    private func take(_ bytes: UnsafeRawBufferPointer) {
        guard let tls else { return input += bytes.bindMemory(to: UInt8.self) }
        var rest = bytes
        withUnsafeTemporaryAllocation(byteCount: 16 << 10, alignment: 1) { plain in
            while let count = try? tls.read(from: &rest, into: plain, output: &encrypted), count > 0 {
                input += plain[..<count]
            }
        }
    }

    /// Reads until a condition holds.
    func read(until what: String, _ condition: (RawConnection) -> Bool) async throws {
        try await eventually(what, timeout: .seconds(60), poll: .milliseconds(5)) {
            read()
            return condition(self)
        }
    }

    /// Whether the other side has ended or reset a stream.
    func hasEnded(_ stream: Int) -> Bool {
        frames.contains { $0.stream == stream && ($0.type == 3 || ($0.type <= 1 && $0.flags & 1 != 0)) }
    }

    /// The bytes of the answer on a stream.
    func data(_ stream: Int) -> [UInt8] { frames.filter { $0.stream == stream && $0.type == 0 }.flatMap(\.payload) }
}
