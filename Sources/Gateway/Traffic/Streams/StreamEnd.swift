package import Transport

/// The gRPC status with which a stream ends for its client.
package struct StreamEnd: Error, Hashable {
    /// The gRPC code.
    package let code: GRPCCode
    package let message: String

    package init(_ code: GRPCCode, _ message: String) { (self.code, self.message) = (code, message) }

    /// The stream cannot continue with its token; after Unavailable, clientv3 logs in and opens the stream again.
    package static let loginNeeded: StreamEnd = StreamEnd(
        .unavailable, "gateway: the member does not accept the login of this stream; open the stream again")
    /// The member left after the client had received a part of an answer.
    package static let interrupted: StreamEnd = StreamEnd(
        .unavailable, "gateway: the member left in the middle of an answer; open the stream again")

    static let unreadableRequest: StreamEnd = StreamEnd(
        .internal, "gateway: the request is not a valid protobuf message")
    static let unreadableAnswer: StreamEnd = StreamEnd(
        .unavailable, "gateway: the member sent an answer that cannot be read")

    static func exhausted(_ limit: String) -> StreamEnd { StreamEnd(.resourceExhausted, "gateway: \(limit)") }

    /// Whether an error text of etcd says that the token is unknown, expired, or older than the users and roles.
    static func blamesToken(_ text: String) -> Bool {
        text.hasSuffix("invalid auth token") || text.hasSuffix("revision of auth store is old")
            || text.hasSuffix("revision in header is old")
    }
}
