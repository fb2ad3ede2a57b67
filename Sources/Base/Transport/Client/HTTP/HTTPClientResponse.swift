/// A complete HTTP answer.
public struct HTTPClientResponse: Sendable {
    /// The status and the header fields.
    public let head: HTTPClientHead
    public let body: [UInt8]
    /// The certificates of the server as PEM texts, its own first; empty unless the request asked for them.
    ///
    /// They are also empty on a connection that was already open, because the server may have others by now.
    public let certificates: [String]

    /// The status, 200 or higher.
    ///
    /// It may report an error.
    public var status: Int { head.status }
    /// The header fields in their original order.
    public var headers: [(name: String, value: String)] { head.headers }
    /// The body as text.
    ///
    /// Bytes that are not UTF-8 are replaced.
    public var text: String { String(decoding: body, as: UTF8.self) }

    /// The first value of a header field.
    ///
    /// The case of the name is ignored.
    public func header(_ name: String) -> String? { head.header(name) }
}
