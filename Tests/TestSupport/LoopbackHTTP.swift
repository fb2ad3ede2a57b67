import Glibc

/// One plain HTTP/1.1 GET over a socket of its own, so that tests need no module under test to see that etcd is up.
public enum LoopbackHTTP {
    /// An answer: status code and body.
    public struct Answer: Sendable {
        public let status: Int
        public let body: String
    }

    /// Gets `path` from 127.0.0.1; every socket call ends within `timeout`.
    public static func get(port: Int, path: String, timeout: Duration = .seconds(2)) async throws -> Answer {
        try await onOwnThread { try blockingGet(port, path, timeout) }
    }

    private static func blockingGet(_ port: Int, _ path: String, _ timeout: Duration) throws -> Answer {
        let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue) | O_CLOEXEC, 0)
        guard descriptor >= 0 else { throw TestSupportError(call: "socket", code: errno) }
        defer { close(descriptor) }
        var limit = timeval(tv_sec: Int(timeout.components.seconds), tv_usec: 0)
        if limit.tv_sec == 0 { limit.tv_usec = Int(timeout.components.attoseconds / 1_000_000_000_000) }
        setsockopt(descriptor, SOL_SOCKET, SO_RCVTIMEO, &limit, socklen_t(MemoryLayout<timeval>.size))
        setsockopt(descriptor, SOL_SOCKET, SO_SNDTIMEO, &limit, socklen_t(MemoryLayout<timeval>.size))

        let connected = TestSocket.withAddress(of: port) { connect(descriptor, $0, $1) }
        guard connected == 0 else { throw TestSupportError(call: "connect(127.0.0.1:\(port))", code: errno) }
        let request = Array("GET \(path) HTTP/1.1\r\nHost: 127.0.0.1:\(port)\r\nConnection: close\r\n\r\n".utf8)
        guard send(descriptor, request, request.count, Int32(MSG_NOSIGNAL)) == request.count else {
            throw TestSupportError(call: "send(127.0.0.1:\(port))", code: errno)
        }
        var bytes: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: 16_384)
        while true {
            let count = recv(descriptor, &chunk, chunk.count, 0)
            guard count >= 0 else { throw TestSupportError(call: "recv(127.0.0.1:\(port))", code: errno) }
            if count == 0 { break }
            bytes.append(contentsOf: chunk[..<count])
        }
        return try parse(bytes, port)
    }

    private static func parse(_ bytes: [UInt8], _ port: Int) throws -> Answer {
        let text = String(decoding: bytes, as: UTF8.self)
        let words = text.prefix(64).split(separator: " ", maxSplits: 2)
        guard words.count >= 2, words[0].hasPrefix("HTTP/1."), let status = Int(words[1]),
            let split = bytes.firstRange(of: "\r\n\r\n".utf8)
        else { throw TestSupportError("127.0.0.1:\(port) did not answer with HTTP: \(text.prefix(200))") }
        let head = String(decoding: bytes[..<split.lowerBound], as: UTF8.self).lowercased()
        let rest = bytes[split.upperBound...]
        let body = head.contains("transfer-encoding: chunked") ? try joinChunks(rest) : Array(rest)
        return Answer(status: status, body: String(decoding: body, as: UTF8.self))
    }

    private static func joinChunks(_ bytes: ArraySlice<UInt8>) throws -> [UInt8] {
        var (body, rest) = ([UInt8](), bytes)
        while true {
            let line = rest.prefix { $0 != 13 }
            guard let size = Int(String(decoding: line, as: UTF8.self), radix: 16) else {
                throw TestSupportError("The answer ends before its last chunk.")
            }
            if size == 0 { return body }
            body += rest.dropFirst(line.count + 2).prefix(size)
            rest = rest.dropFirst(line.count + size + 4)
        }
    }
}
