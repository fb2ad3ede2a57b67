/// Divides the memory of a connection between the header of a request and the header of its answer.
///
/// libmicrohttpd (0.9.75) stores the received bytes and a record for each header field and query item. Without space
/// for the query items it waits forever, and without space for an answer it closes the connection. Requests are
/// therefore rejected before this happens.
enum HeadMemory {
    /// The maximum size of an answer's header in bytes.
    static let answer = 1_536
    /// The maximum size of the header of a rejection in bytes.
    static let refusal = 640
    /// The size of the record for a header field or query item in bytes.
    private static let record = 64
    /// The usual size of the header fields of a request in bytes.
    private static let headers = 1_024

    /// The memory that a header needs.
    static func size(of head: HTTPRequestHead) -> Int {
        head.size + record * (head.headers.count + head.rawQuery.count)
    }

    /// Whether a request with this path and query would not fit together with usual header fields.
    static func isTooLong(target: String, _ options: HTTPServerOptions) -> Bool {
        let items = target.utf8.reduce(1) { $1 == UInt8(ascii: "&") ? $0 + 1 : $0 }
        // At the start, half of the memory is reserved for received data.
        let received = max(options.connectionMemory / 2, target.utf8.count + headers)
        return received + record * items > options.connectionMemory - refusal
    }
}

extension HTTPServerResponse {
    /// The complete encoded rejection.
    ///
    /// The connection is closed after it.
    var wire: [UInt8] {
        guard case .bytes(let content) = body else { return [] }
        let phrase =
            switch status {
            case 400: "Bad Request"
            case 414: "URI Too Long"
            case 431: "Request Header Fields Too Large"
            default: "Refused"
            }
        var head = "HTTP/1.1 \(status) \(phrase)\r\nConnection: close\r\nContent-Length: \(content.count)\r\n"
        for header in headers { head += "\(header.name): \(header.value)\r\n" }
        return Array((head + "\r\n").utf8) + content
    }
}
