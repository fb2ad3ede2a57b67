import TestSupport
import Testing
import Traffic

@Suite struct HTTP1ParserTests {
    /// Each request as `METHOD path body;`, and the status of a refusal at the end.
    private func parse(_ bytes: [UInt8], piece: Int) -> String {
        var (parser, seen) = (HTTP1Parser(), [UInt8]())
        do {
            for start in stride(from: 0, to: bytes.count, by: piece) {
                try bytes[start..<min(bytes.count, start + piece)].withUnsafeBytes { all in
                    var input = all
                    while let event = try parser.next(from: &input) {
                        switch event {
                        case .head(let head): seen += "\(head.method) \(head.path) ".utf8
                        case .body(let part): seen += part
                        case .end: seen += ";".utf8
                        }
                    }
                    #expect(input.isEmpty)
                }
            }
        } catch {
            seen += "\((error as? WebRefusal)?.status ?? 0)".utf8
        }
        return String(decoding: seen, as: UTF8.self)
    }

    private static let three: String =
        "GET /version?a=b HTTP/1.0\r\n\r\nPOST /a HTTP/1.1\r\nContent-LENGTH:  2 \r\n\r\n{}\r\n"
        + "POST /b HTTP/1.1\r\nTransfer-Encoding: Chunked\r\n\r\n1;x=y\r\n{\r\nA\r\n123456789}\r\n0\r\nT: v\r\n\r\n"

    @Test(arguments: [1, 2, 13, 1000]) func requestsAreReadWhereverTheBytesAreCut(piece: Int) {
        #expect(parse(Array(Self.three.utf8), piece: piece) == "GET /version ;POST /a {};POST /b {123456789};")
    }

    @Test(
        arguments: [
            "Content-Length: 2\r\nContent-Length: 2", "Content-Length: +2", "Content-Length: -0", "Content-Length:",
            "Content-Length: 99999999999999999999", "Content-Length : 2", "A: b\r\n folded", "A: b\nC: d", "A: b\rc",
            "A: \0", "no colon", "Content-Length: 2\r\nTransfer-Encoding: chunked", "Transfer-Encoding: gzip, chunked",
        ])
    func aHeadThatServersCouldReadDifferentlyIsRejected(headers: String) {
        #expect(parse(Array("POST /a HTTP/1.1\r\n\(headers)\r\n\r\n{}".utf8), piece: 7) == "400")
    }

    @Test func brokenLinesChunksAndLongHeadsAreRejected() {
        let chunked = "POST /a HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n"
        let cases = [
            ("GET  /a HTTP/1.1\r\n", "400"), ("GET a HTTP/1.1\r\n", "400"), ("GET /a HTTP/2.0\r\n", "400"),
            ("\u{16}\u{3}\u{1}", "400"), (chunked + "-1\r\n", "POST /a 400"), (chunked + "1\r\nab\r\n", "POST /a a400"),
            (chunked + "fffffffffffffffff\r\n", "POST /a 400"), ("GET /" + String(repeating: "a", count: 20000), "431"),
            ("GET / HTTP/1.1\r\n" + String(repeating: "a: b\r\n", count: 200), "431"),
            (String(repeating: "\r\n", count: 200), "431"),
            (chunked + "0\r\n" + String(repeating: "a: b\r\n", count: 200), "POST /a 431"),
        ]
        for (text, expected) in cases { #expect(parse(Array(text.utf8), piece: 100) == expected, "\(text.prefix(80))") }
    }

    @Test func damagedRequestsGiveTheSameResultInPiecesAsWhole() {
        var random = TestSeed.generator()
        let likely = Array("\r\n :;0a9\0".utf8)
        for round in 0..<Soak.rounds(600, long: 100_000) {
            var bytes = Array(Self.three.utf8)
            for _ in 0...round % 3 {
                let byte = round % 2 == 0 ? random.next() : likely[Int.random(in: likely.indices, using: &random)]
                bytes[Int.random(in: bytes.indices, using: &random)] = byte
            }
            #expect(parse(bytes, piece: 1000) == parse(bytes, piece: 1 + round % 9))
        }
    }
}
