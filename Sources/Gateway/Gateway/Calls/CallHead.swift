import HTTP2
import Model
import Traffic
import Transport

/// What the headers of a gRPC request say.
struct CallHead {
    private(set) var method: EtcdMethod = .unknown
    /// The token as the client sent it; empty if there is none.
    private(set) var token: [UInt8] = []
    /// The nanoseconds of `grpc-timeout`.
    private(set) var timeout: Int64?
    /// Whether the client wants an error from a cluster without a leader.
    private(set) var wantsLeader: Bool = false
    /// Why the headers are not accepted.
    private(set) var refusal: CallStatus?
    /// The path of an unknown method.
    private var path: [UInt8] = []
    /// Whether the token came in the header `authorization`, which etcd reads only if `token` is missing.
    private var isAuthorization: Bool = false
    /// The headers that pass unchanged.
    private var metadata: HTTP2Headers = HTTP2Headers()

    /// The memory that the headers occupy.
    var byteCount: Int { token.count + path.count + metadata.byteCount }

    mutating func read(name: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer) {
        if name.first == UInt8(ascii: ":") {
            guard name.spells(":path") else { return }
            method = EtcdMethod(path: value)
            if method == .unknown { path = Array(value) }
        } else if name.spells("grpc-timeout") {
            timeout = CallTimeout.nanoseconds(value)
            if timeout == nil { refusal = CallStatus(.internal, "malformed grpc-timeout") }
        } else if name.spells("token") {
            if token.isEmpty || isAuthorization { (token, isAuthorization) = (Array(value), false) }
        } else if name.spells("authorization") {
            if token.isEmpty { (token, isAuthorization) = (Array(value), true) }
        } else if name.spells("grpc-encoding") {
            if !value.spells("identity") { refusal = Self.compressed }
        } else if !Self.isOfConnection(name) {
            if name.spells("hasleader"), value.spells("true") { wantsLeader = true }
            metadata.append(name: name, value: value)
        }
    }

    /// Checks the headers after the last one.
    mutating func end() {
        guard method == .unknown else { return }
        // etcd also accepts a path without its slash, and with TLS a query or escapes. These would hide a known method.
        guard path.first != UInt8(ascii: "/") || path.contains(where: "%?".utf8.contains) else { return }
        refusal = CallStatus(.unimplemented, "malformed method name")
    }

    /// Appends what follows the pseudo-headers that are the same for all calls.
    func append(to headers: inout HTTP2Headers, token: [UInt8], timeout: Int64?) {
        headers.append(":path", method == .unknown ? String(decoding: path, as: UTF8.self) : method.path)
        headers.append(contentsOf: Self.common)
        if let timeout { headers.append("grpc-timeout", CallTimeout.text(timeout)) }
        if !token.isEmpty {
            let name: StaticString = isAuthorization ? "authorization" : "token"
            token.withUnsafeBytes {
                headers.append(name: .init(start: name.utf8Start, count: name.utf8CodeUnitCount), value: $0)
            }
        }
        if metadata.count > 0 { headers.append(contentsOf: metadata) }
    }

    /// The answer to a compressed request, which no rule could read.
    static let compressed: CallStatus = CallStatus(.unimplemented, "gateway: compressed messages are not supported")

    private static let common: HTTP2Headers = HTTP2Headers([("content-type", "application/grpc"), ("te", "trailers")])

    /// Whether a header describes the client's connection, so that it does not pass to the member.
    private static func isOfConnection(_ name: UnsafeRawBufferPointer) -> Bool {
        name.spells("content-type") || name.spells("te") || name.spells("user-agent") || name.spells("host")
            || name.spells("grpc-accept-encoding") || name.spells("accept-encoding") || name.spells("content-length")
            || name.spells("connection") || name.spells("transfer-encoding") || name.spells("upgrade")
    }
}
