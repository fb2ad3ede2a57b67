/// The status and the header fields of an HTTP answer.
public struct HTTPClientHead: Sendable {
    /// The status, 200 or higher.
    public internal(set) var status: Int
    /// The header fields in their original order.
    public internal(set) var headers: [(name: String, value: String)]

    /// The first value of a header field.
    ///
    /// The case of the name is ignored.
    public func header(_ name: String) -> String? {
        let wanted = name.lowercased()
        return headers.first { $0.name.lowercased() == wanted }?.value
    }
}

/// Reads the header of an answer line by line.
struct HTTPHeadReader {
    private(set) var head = HTTPClientHead(status: 0, headers: [])

    /// Reads one field of HTTP/2.
    mutating func read(name: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer) {
        let text: String = String(decoding: value, as: UTF8.self)
        if name.elementsEqual(":status".utf8) {
            head = HTTPClientHead(status: Int(text) ?? 0, headers: [])
        } else {
            head.headers.append((String(decoding: name, as: UTF8.self), text))
        }
    }

    /// Reads one line.
    ///
    /// Returns true if the header is complete.
    mutating func read(_ line: UnsafeRawBufferPointer) -> Bool {
        if line.isEmpty {
            // Interim answers such as 100 precede the real answer.
            return head.status >= 200
        }
        let text = String(decoding: line, as: UTF8.self)
        if text.hasPrefix("HTTP/") {
            head = HTTPClientHead(status: Int(text.split(separator: " ").dropFirst().first ?? "") ?? 0, headers: [])
        } else if let colon = line.firstIndex(of: UInt8(ascii: ":")) {
            let name = String(decoding: line[..<colon], as: UTF8.self)
            head.headers.append((name, HeaderLine.value(line[(colon + 1)...])))
        }
        return false
    }
}
