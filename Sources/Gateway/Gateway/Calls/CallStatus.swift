import HTTP2
import Transport

/// How a gRPC call has ended.
struct CallStatus: Equatable {
    var code: GRPCCode
    var message: String

    init(_ code: GRPCCode, _ message: String) { (self.code, self.message) = (code, message) }

    static let ok: CallStatus = CallStatus(.ok, "")
    static let cancelled: CallStatus = CallStatus(.cancelled, "context canceled")
    static let deadlineExceeded: CallStatus = CallStatus(.deadlineExceeded, "context deadline exceeded")
    /// The request was never sent.
    ///
    /// With this text, clientv3 repeats a write too.
    static let noConnection: CallStatus = .unavailable("there is no connection available")
    static let noLeader: CallStatus = .unavailable("etcdserver: no leader")
    static let tooManyRequests: CallStatus = CallStatus(.resourceExhausted, "etcdserver: too many requests")
    static let interrupted: CallStatus = .unavailable("gateway: the connection to the member ended")
    static let unknownResult: CallStatus = .unavailable(
        "gateway: the connection to the member ended; the request may have been applied")
    static let stopping: CallStatus = .unavailable("gateway: the instance is stopping; connect again")
    static let movedAway: CallStatus = .unavailable("gateway: the call was cancelled for maintenance; repeat it")
    /// etcd's own words, at which clients of the JSON API log in again.
    static let invalidToken: CallStatus = CallStatus(.unauthenticated, "etcdserver: invalid auth token")
    static let unknownName: CallStatus = CallStatus(
        .permissionDenied,
        "gateway: the members require a certificate, and the gateway has none with this client's common name; "
            + "add one to spec.tls.clientSecretRefs of the EtcdGateway")

    static func unavailable(_ message: String) -> CallStatus { CallStatus(.unavailable, message) }

    /// Appends the status to trailers, with the percent-encoding of gRPC.
    func append(to trailers: inout HTTP2Headers) {
        trailers.append("grpc-status", String(code.rawValue))
        var encoded = ""
        for byte in message.utf8 {
            if (0x20...0x7e).contains(byte), byte != UInt8(ascii: "%") {
                encoded.unicodeScalars.append(Unicode.Scalar(byte))
            } else {
                encoded += (byte < 16 ? "%0" : "%") + String(byte, radix: 16, uppercase: true)
            }
        }
        trailers.append("grpc-message", encoded)
    }
}
