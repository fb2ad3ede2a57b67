import TestSupport
import Testing

@testable import Transport

/// Tests the format of gRPC and the evaluation of answers, without a server.
struct GRPCFormatTests {
    private func frame(_ message: [UInt8]) -> [UInt8] {
        let body = PinnedBody(framing: message)
        return Array(UnsafeRawBufferPointer(start: body.base, count: body.byteCount))
    }

    @Test("Messages are found in a body for any size of its chunks", arguments: 1...23)
    func frames(chunkSize: Int) throws {
        let messages: [[UInt8]] = [[], [1], [], Array(0...255), [9, 9, 9], []]
        let body = messages.flatMap { frame($0) }
        var reader = GRPCFrameReader()
        var found: [[UInt8]] = []
        for start in stride(from: 0, to: body.count, by: chunkSize) {
            let chunk = Array(body[start..<min(start + chunkSize, body.count)])
            try chunk.withUnsafeBytes { bytes in
                try reader.read(bytes) { found.append($0.withBytes { Array($0) }) }
            }
        }
        #expect(found == messages)
        #expect(reader.isAtBoundary)
    }

    @Test("Damaged bodies give the same result in pieces as whole, and any status text can be decoded")
    func damaged() {
        func read(_ body: [UInt8], piece: Int) -> ([[UInt8]], Bool?) {
            var (reader, found) = (GRPCFrameReader(), [[UInt8]]())
            for start in stride(from: 0, to: body.count, by: piece) {
                let result: Void? = try? body[start...].prefix(piece).withUnsafeBytes { bytes in
                    try reader.read(bytes) { found.append($0.withBytes { Array($0) }) }
                }
                guard result != nil else { return (found, nil) }
            }
            return (found, reader.isAtBoundary)
        }
        var random = TestSeed.generator()
        let letters = Array("%%%09afAFgé".unicodeScalars)
        for round in 0..<Soak.rounds(300, long: 100_000) {
            var body = frame([1, 2, 3]) + frame([]) + frame([0, 0, 0, 0, 1, 7])
            for _ in 0...round % 3 {
                body[Int.random(in: body.indices, using: &random)] = random.next() >> (round % 8)
            }
            #expect(read(body, piece: 100) == read(body, piece: 1 + round % 7))
            let text = String(String.UnicodeScalarView(letters.shuffled(using: &random).prefix(round % 8)))
            #expect(GRPCStatusReader.percentDecoded(text).utf8.count <= text.utf8.count)
        }
    }

    @Test("A body that ends inside a frame is noticed", arguments: 1..<10)
    func truncated(byteCount: Int) throws {
        var reader = GRPCFrameReader()
        try frame([1, 2, 3, 4, 5]).prefix(byteCount).withUnsafeBytes { try reader.read($0) { _ in } }
        #expect(!reader.isAtBoundary)
    }

    @Test(
        "A compressed message and an impossible length are refused before memory is allocated",
        arguments: [
            ([1, 0, 0, 0, 1], GRPCFrameReader.Failure.compressed),
            ([0, 0xff, 0xff, 0xff, 0xff], .tooLong(byteCount: 0xffff_ffff)),
        ] as [([UInt8], GRPCFrameReader.Failure)])
    func refused(prefix: [UInt8], expected: GRPCFrameReader.Failure) {
        var reader = GRPCFrameReader()
        #expect(throws: expected) { try prefix.withUnsafeBytes { try reader.read($0) { _ in } } }
    }

    @Test("A message can be read without a copy, as bytes and as a checked span")
    func message() {
        let message = GRPCMessage([1, 2, 3])
        #expect(message.byteCount == 3)
        #expect(message.withBytes { $0.reduce(0) { $0 + Int($1) } } == 6)
        #expect(message.withSpan { $0.unsafeLoad(fromByteOffset: 2, as: UInt8.self) } == 3)
        #expect(GRPCMessage([]).withBytes { $0.count } == 0)
    }

    @Test(
        "The message of a status is percent-decoded, and invalid escapes stay unchanged",
        arguments: [
            ("plain", "plain"), ("a%20b", "a b"), ("%E2%82%AC%25", "€%"), ("100%", "100%"), ("%4", "%4"),
            ("%zz%41", "%zzA"), ("", ""),
        ])
    func percentDecoding(text: String, expected: String) {
        #expect(GRPCStatusReader.percentDecoded(text) == expected)
    }

    @Test(
        "Metadata cannot add header lines",
        arguments: [
            ("token", "abc.1", "token: abc.1"), ("empty", "", "empty;"), ("a b", "1", nil), ("", "1", nil),
            ("a:", "1", nil), ("a", "1\r\nb: 2", nil), ("a", "\u{0}", nil), ("ä", "1", nil),
        ])
    func headerLines(name: String, value: String, expected: String?) {
        #expect(HeaderLine.make(name, value) == expected)
    }

    @Test(
        "Headers that arrive in one piece, for example after a pause, are split into lines",
        arguments: [
            ("grpc-status: 0\r\n", ["grpc-status: 0"]),
            ("grpc-status: 0\r\ngrpc-message: \r\n", ["grpc-status: 0", "grpc-message: "]),
            ("a: 1\r\nb: 2", ["a: 1", "b: 2"]), ("a: 1\nb: 2\n", ["a: 1", "b: 2"]), ("\r\n", [""]),
            ("a: 1\r\n\r\n", ["a: 1", ""]), ("", [""]),
        ])
    func headerPieces(piece: String, expected: [String]) {
        var lines: [String] = []
        Array(piece.utf8).withUnsafeBytes { bytes in
            HeaderLine.forEach(in: bytes) { lines.append(String(decoding: $0, as: UTF8.self)) }
        }
        #expect(lines == expected)
    }

    private func status(_ lines: String..., http: Int = 200) -> GRPCStatusReader {
        var reader = GRPCStatusReader()
        for line in [":status: \(http)"] + lines {
            let parts = line.split(separator: ": ").map { Array($0.utf8) }
            parts[0].withUnsafeBytes { name in parts[1].withUnsafeBytes { reader.read(name, $0) } }
        }
        return reader
    }

    private func judge(_ outcome: TransferOutcome, _ status: GRPCStatusReader, isComplete: Bool = true) -> GRPCError? {
        GRPCVerdict(endpoint: "e", isIdempotent: true).error(outcome, status, isComplete: isComplete)
    }

    private let fine = TransferOutcome(failure: nil, wasStarted: true)
    private let type = "content-type: application/grpc+proto"

    @Test("A received status is more important than a failure of the connection")
    func statusFirst() {
        var broken = fine
        broken.failure = .callReset(code: 2)
        #expect(judge(fine, status("grpc-status: 0", type)) == nil)
        #expect(judge(broken, status("grpc-status: 0", type)) == nil)
        let error = judge(broken, status("grpc-status: 5", "grpc-message: no%20key", type))
        #expect(error?.code == .notFound && error?.message == "no key" && error?.wasSent == .yes)
        #expect(error?.isTransport == false)
        #expect(judge(fine, status("grpc-status: 77", type))?.code == .unknown)
        #expect(judge(fine, status("grpc-status: 0", type), isComplete: false)?.code == .internal)
    }

    @Test("Go's own texts for a passed deadline and a cancelled call have their codes")
    func forwardedTexts() {
        let deadline = judge(fine, status("grpc-status: 2", "grpc-message: context deadline exceeded", type))
        #expect(deadline?.code == .deadlineExceeded)
        #expect(judge(fine, status("grpc-status: 2", "grpc-message: context canceled", type))?.code == .cancelled)
        #expect(judge(fine, status("grpc-status: 2", "grpc-message: other", type))?.code == .unknown)
    }

    @Test("An answer without a status is an error")
    func noStatus() {
        #expect(judge(fine, status(type))?.code == .unknown)
        #expect(judge(fine, status(type))?.isRetryable == true)
        #expect(judge(fine, status(type), isComplete: false)?.code == .internal)
        #expect(judge(fine, status("content-type: text/html"))?.isTransport == true)
        #expect(judge(fine, status("content-type: text/html", http: 503))?.code == .unavailable)
    }

    @Test(
        "A retry depends on the code, on whether the request was sent, and on whether it is idempotent",
        arguments: [
            (GRPCCode.unavailable, Sent.no, false, true, true), (.deadlineExceeded, .no, false, true, true),
            (.cancelled, .no, true, true, false), (.unavailable, .unknown, false, true, false),
            (.unavailable, .unknown, true, true, true), (.unavailable, .yes, true, false, true),
            (.unavailable, .yes, false, false, false), (.deadlineExceeded, .unknown, true, true, true),
            (.unknown, .unknown, true, true, true), (.unknown, .yes, true, false, false),
            (.resourceExhausted, .yes, true, false, false), (.notFound, .yes, true, false, false),
            (.invalidArgument, .no, true, true, false),
        ])
    func retryable(code: GRPCCode, wasSent: Sent, isIdempotent: Bool, isTransport: Bool, expected: Bool) {
        let error = GRPCError(
            code: code, message: "", endpoint: "", wasSent: wasSent, isTransport: isTransport,
            isIdempotent: isIdempotent)
        #expect(error.isRetryable == expected)
    }
}
