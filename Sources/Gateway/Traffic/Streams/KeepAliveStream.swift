import Etcd
import Transport

/// The stream with which one client renews its leases; after a move, the unanswered renewals are sent again.
///
/// A member answers in the order of the requests, and a repeated renewal does no harm.
package final class KeepAliveStream {
    /// The limit for renewals without an answer.
    static let mostUnanswered: Int = 1 << 18
    /// How often a stream moves after errors of members, without an answer between them.
    static let mostRetries: Int = 3

    private var unanswered: ArraySlice<Int64> = []
    private var hasEnded: Bool = false
    private var wasAttached: Bool = false
    private var mayHaveOldToken: Bool = false
    private var retries: Int = 0

    package init() {}

    /// An estimate of the memory in use.
    package var bufferedBytes: Int { unanswered.count * 8 }

    /// Continues at a member, the first or a later one.
    package func attach(at place: StreamPlace, to outlet: some StreamOutlet) {
        (mayHaveOldToken, wasAttached) = (wasAttached || place.hasForeignToken, true)
        for lease in unanswered {
            var writer = ProtobufWriter()
            writer.int64(1, lease)
            outlet.toMember(encoded: writer.bytes)
        }
        if hasEnded { outlet.endRequests() }
    }

    /// Takes a message of the client, while the stream is at a member.
    ///
    /// - Returns: the lease that it renews.
    /// - Throws: the end of the stream, if the message is damaged or too many are unanswered.
    @discardableResult
    package func request(_ message: UnsafeRawBufferPointer, to outlet: some StreamOutlet) throws(StreamEnd) -> Int64 {
        guard let lease = try? ProtobufReader.number(1, in: message) else { throw .unreadableRequest }
        guard unanswered.count < Self.mostUnanswered else {
            throw .exhausted("\(Self.mostUnanswered) renewals of this stream wait for an answer")
        }
        unanswered.append(lease)
        outlet.toMember(message)
        return lease
    }

    /// Notes that the client sends no more requests; the member ends the stream after its last answer.
    package func endRequests(to outlet: some StreamOutlet) {
        hasEnded = true
        outlet.endRequests()
    }

    /// Takes a message of the member.
    package func answer(_ message: UnsafeRawBufferPointer, to outlet: some StreamOutlet) {
        if unanswered.count > 1 { unanswered.removeFirst() } else { unanswered = [] }
        retries = 0
        outlet.toClient(message)
    }

    /// Takes the status with which the member ended the stream, and returns that for the client; nil to move.
    package func end(after status: StreamEnd) -> StreamEnd? {
        if mayHaveOldToken, StreamEnd.blamesToken(status.message) { return .loginNeeded }
        // A former leader reports this with the code Unknown, at which clientv3 gives a single renewal up.
        guard status.code == .unavailable || status.message.hasSuffix("not a primary lessor"),
            retries < Self.mostRetries
        else { return status }
        retries += 1
        return nil
    }
}
