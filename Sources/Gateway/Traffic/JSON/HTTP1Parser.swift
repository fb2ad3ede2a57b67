/// The method, path and headers of an HTTP request.
package struct WebRequestHead: Equatable {
    /// The method, such as `POST`.
    package var method: String = ""
    /// The path with its query.
    package var target: String = ""
    /// The headers by their names in lower case; the values of a repeated one are joined with commas.
    package private(set) var headers: [String: String] = [:]
    /// Whether the client speaks HTTP/1.0, which has no chunks.
    package var isOld: Bool = false

    package init() {}

    /// The path without its query.
    package var path: String { String(decoding: target.utf8.prefix { $0 != UInt8(ascii: "?") }, as: UTF8.self) }

    /// Adds a header whose name is in lower case.
    package mutating func add(_ name: String, _ value: String) {
        headers[name] = headers[name].map { $0 + "," + value } ?? value
    }

    /// Whether a header lists a word, in any case.
    package func lists(_ word: String, in name: String) -> Bool {
        headers[name]?.lowercased().split { $0 == "," || $0 == " " }.contains(word[...]) ?? false
    }
}

/// Reads the HTTP/1.1 requests of one connection (RFC 9112), with bounded memory.
///
/// It rejects everything that two servers could read differently: bare line feeds, folded headers, and a body with two
/// lengths. After an error, the connection must be closed.
package struct HTTP1Parser {
    /// A part of a request.
    package enum Event {
        case head(WebRequestHead)
        /// Bytes of the body, borrowed from the input.
        case body(UnsafeRawBufferPointer)
        case end
    }

    private enum State {
        case requestLine, headers, body, chunkSize, chunk, chunkEnd, trailers
    }

    /// The most bytes of the request line and the headers together.
    package static let longestHead: Int = 16 << 10
    private static let mostHeaders: Int = 100

    private var state: State = .requestLine
    private var line: [UInt8] = []
    /// The bytes and lines since the head or the last chunk began.
    private var used: (bytes: Int, lines: Int) = (0, 0)
    private var head: WebRequestHead = WebRequestHead()
    private var remaining: Int = 0

    /// Creates a parser that expects a request.
    package init() {}

    /// The bytes of a head or a line that has begun but not ended.
    package var bufferedBytes: Int { state == .headers ? used.bytes : line.count }

    /// Reads from `input` up to the next part of a request; nil if the input is used up before.
    package mutating func next(from input: inout UnsafeRawBufferPointer) throws(WebRefusal) -> Event? {
        while true {
            switch state {
            case .body where remaining == 0:
                (state, used) = (.requestLine, (0, 0))
                return .end
            case .chunk where remaining == 0: (state, used) = (.chunkEnd, (0, 0))
            case .body, .chunk:
                guard !input.isEmpty else { return nil }
                let bytes = UnsafeRawBufferPointer(rebasing: input.prefix(remaining))
                input = UnsafeRawBufferPointer(rebasing: input[bytes.count...])
                remaining -= bytes.count
                return .body(bytes)
            default:
                guard let line = try nextLine(from: &input) else { return nil }
                if let event = try read(line) { return event }
            }
        }
    }

    private mutating func nextLine(from input: inout UnsafeRawBufferPointer) throws(WebRefusal) -> [UInt8]? {
        let length = input.firstIndex(of: 0x0a).map { $0 + 1 } ?? input.count
        used.bytes += length
        guard used.bytes <= Self.longestHead, used.lines <= Self.mostHeaders + 1 else {
            throw WebRefusal(431, "the request has more than 100 headers or 16 KiB of them")
        }
        line += input[..<length]
        input = UnsafeRawBufferPointer(rebasing: input[length...])
        // A client that speaks TLS would wait for an answer, because its first message may have no line feed.
        if state == .requestLine, line.first == 0x16 { throw WebRefusal(400, "this port has no TLS; use http://") }
        guard line.last == 0x0a else { return nil }
        defer { line = [] }
        used.lines += 1
        let text = line.dropLast(2)
        guard line.dropLast().last == 0x0d, text.allSatisfy({ $0 == 0x09 || $0 >= 0x20 && $0 != 0x7f }) else {
            throw WebRefusal(400, "a line contains a control character or does not end with CRLF")
        }
        return Array(text)
    }

    private mutating func read(_ line: [UInt8]) throws(WebRefusal) -> Event? {
        switch state {
        case .requestLine where line.isEmpty: break
        case .requestLine:
            let words = line.split(separator: 0x20, omittingEmptySubsequences: false)
            guard words.count == 3, Self.isToken(words[0]), words[1].first == UInt8(ascii: "/"),
                ["HTTP/1.1", "HTTP/1.0"].contains(Self.text(words[2]))
            else { throw WebRefusal(400, "the request does not begin with a method, a path and HTTP/1.1") }
            head = WebRequestHead()
            (head.method, head.target) = (Self.text(words[0]), Self.text(words[1]))
            (head.isOld, state) = (words[2].last == UInt8(ascii: "0"), .headers)
        case .headers where line.isEmpty:
            try chooseFraming()
            defer { (head, used) = (WebRequestHead(), (0, 0)) }
            return .head(head)
        case .headers:
            guard let colon = line.firstIndex(of: UInt8(ascii: ":")), Self.isToken(line[..<colon]) else {
                throw WebRefusal(400, "a header has no valid name")
            }
            var value = line[(colon + 1)...].drop { $0 <= 0x20 }
            while let last = value.last, last <= 0x20 { value.removeLast() }
            head.add(Self.text(line[..<colon]).lowercased(), Self.text(value))
        case .chunkSize:
            guard let size = Self.number(line.prefix { $0 != UInt8(ascii: ";") }, radix: 16) else {
                throw WebRefusal(400, "a chunk has no valid size")
            }
            (remaining, state) = (size, size == 0 ? .trailers : .chunk)
        case .chunkEnd:
            guard line.isEmpty else { throw WebRefusal(400, "a chunk is longer than its size") }
            state = .chunkSize
        case .trailers where line.isEmpty: (state, remaining) = (.body, 0)
        case .trailers, .body, .chunk: break
        }
        return nil
    }

    private mutating func chooseFraming() throws(WebRefusal) {
        let length = head.headers["content-length"]
        if let coding = head.headers["transfer-encoding"] {
            guard length == nil, !head.isOld, coding.lowercased() == "chunked" else {
                throw WebRefusal(400, "Transfer-Encoding must be chunked, and excludes Content-Length")
            }
            state = .chunkSize
            return
        }
        guard let size = Self.number(Array((length ?? "0").utf8)[...], radix: 10) else {
            throw WebRefusal(400, "Content-Length must be one number")
        }
        (remaining, state) = (size, .body)
    }

    private static func number(_ digits: ArraySlice<UInt8>, radix: Int) -> Int? {
        guard let first = digits.first, first >= UInt8(ascii: "0") else { return nil }
        return Int(text(digits), radix: radix)
    }

    private static func text(_ bytes: ArraySlice<UInt8>) -> String { String(decoding: bytes, as: UTF8.self) }

    private static func isToken(_ bytes: ArraySlice<UInt8>) -> Bool {
        !bytes.isEmpty && bytes.allSatisfy { $0 > 0x20 && $0 < 0x7f && !"\"(),/:;<=>?@[\\]{}".utf8.contains($0) }
    }
}
