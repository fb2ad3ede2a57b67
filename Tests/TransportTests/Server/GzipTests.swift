import TestSupport
import Testing

@testable import Transport

/// Tests gzip answers for clients that accept them.
@Suite(.timeLimit(.minutes(5)))
struct GzipTests {
    private static let text = String(repeating: "All work and no play makes a dull answer. ", count: 2_000)

    private static func request(_ accepted: String?) -> HTTPServerRequest {
        HTTPServerRequest(
            method: "GET", path: [], headers: accepted.map { [HTTPServerField("accept-encoding", $0)] } ?? [])
    }

    @Test(
        "The header Accept-Encoding is read according to RFC 9110",
        arguments: [
            (nil, false), ("", false), ("gzip", true), ("GZIP", true), ("deflate, gzip;q=1.0, *;q=0.5", true),
            ("gzip;q=0", false), ("gzip; q=0.0", false), ("gzip;q=0.001", true), ("*", true), ("*;q=0", false),
            ("gzip;q=0, *", false), ("identity", false), ("br, zstd", false), ("x-gzip", true), ("gzipped", false),
        ] as [(String?, Bool)])
    func taken(accepted: String?, expected: Bool) {
        #expect(Gzip.isTaken(by: Self.request(accepted)) == expected)
    }

    @Test("curl receives the same bytes with and without gzip, and fewer bytes are sent with it")
    func overTheWire() async throws {
        try await withServer { _ in
        } handler: { _ in
            .text(Self.text)
        } _: { server in
            let url = "http://127.0.0.1:\(server.port)/"
            let directory = try TemporaryDirectory("gzip")
            let plain = try await curl(["-D", directory.file("plain"), url])
            let packed = try await curl(["--compressed", "-D", directory.file("packed"), url])
            #expect(plain.output == Self.text + "\n" && packed.output == plain.output)
            let heads = ["plain", "packed"].map { (readTextFile(directory.file($0)) ?? "").lowercased() }
            #expect(!heads[0].contains("content-encoding"))
            #expect(heads[1].contains("content-encoding: gzip"))
            // A cache needs this header in both cases.
            #expect(heads.allSatisfy { $0.contains("vary: accept-encoding") })
            let size = heads[1].split(separator: "\r\n").first { $0.hasPrefix("content-length: ") }
                .flatMap { Int($0.dropFirst(16)) }
            #expect((size ?? .max) < Self.text.utf8.count / 20)
            let raw = try await ChildProcess.run(
                "/bin/bash",
                ["-c", "curl -sS --noproxy '*' -H 'Accept-Encoding: gzip' \"$1\" | gzip -dc | sha256sum", "test", url])
            let sum = try await ChildProcess.run(
                "/bin/bash", ["-c", "curl -sS --noproxy '*' \"$1\" | sha256sum", "test", url])
            #expect(raw.output == sum.output && raw.status == 0)
            let head = try await curl(["--compressed", "-I", url])
            #expect(head.output.lowercased().contains("content-encoding: gzip"))
        }
    }

    @Test("Each piece of a compressed stream can be read at once, and similar pieces are small")
    func stream() throws {
        let gzip = GzipStream()
        var received: [UInt8] = []
        let reader = Inflater { received += $0 }
        for number in 0..<200 {
            let piece = Array("{\"number\": \(number), \"text\": \"\(Self.text.prefix(number * 50))\"}\n".utf8)
            let packed = gzip.next(piece)
            #expect(number < 10 || packed.count < 100 + piece.count / 20)
            try packed.withUnsafeBytes { try reader.write($0) }
            #expect(received == piece)
            received = []
        }
        var random = SeededRandom(seed: 1)
        let noise = (0..<100_000).map { _ in UInt8.random(in: 0...255, using: &random) }
        try gzip.next(noise).withUnsafeBytes { try reader.write($0) }
        #expect(received == noise)
    }

    @Test("Small answers, streams and encoded answers stay unchanged")
    func leftAlone() {
        let request = Self.request("gzip")
        let small = HTTPServerResponse(status: 200, body: .bytes([UInt8](repeating: 65, count: Gzip.threshold)))
        #expect(Gzip.encoded(small, for: request).headers.isEmpty)
        let stream = HTTPServerResponse(status: 200, body: .stream(HTTPServerStream { _ in .finished }))
        #expect(Gzip.encoded(stream, for: request).headers.isEmpty)
        let encoded = HTTPServerResponse(
            status: 200, headers: [HTTPServerField("content-encoding", "br")],
            body: .bytes([UInt8](repeating: 65, count: 100_000)))
        #expect(Gzip.encoded(encoded, for: request).headers.count == 1)
        var random = SeededRandom(seed: 1)
        let noise = HTTPServerResponse(
            status: 200, body: .bytes((0..<100_000).map { _ in UInt8.random(in: 0...255, using: &random) }))
        #expect(Gzip.encoded(noise, for: request).headers == [HTTPServerField("Vary", "Accept-Encoding")])
    }
}
