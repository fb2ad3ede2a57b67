import Etcd
import Transport

/// The stream with which one client observes an election.
///
/// Each member begins with the present leader, which is dropped if the client knows it. A leader that comes and goes
/// during a move is not reported, because the request cannot name a revision.
package final class ObserveStream {
    private var request: [UInt8]?
    private var hasEnded: Bool = false
    private var attachments: Int = 0
    /// Whether the present member has not answered yet.
    private var isSilent: Bool = true
    /// How many members in a row have ended the stream without an answer.
    private var failures: Int = 0
    /// The encoded key and value of the last answer.
    private var leader: [UInt8] = []
    private var parts: [UInt8] = []

    package init() {}

    /// An estimate of the memory in use.
    package var bufferedBytes: Int { (request?.count ?? 0) + leader.count + parts.count }

    /// Continues at a member, the first or a later one.
    package func attach(to outlet: some StreamOutlet) {
        (attachments, isSilent, parts) = (attachments + 1, true, [])
        if let request { outlet.toMember(encoded: request) }
        if hasEnded { outlet.endRequests() }
    }

    /// Takes a message of the client, while the stream is at a member; only the first one counts.
    package func request(_ message: UnsafeRawBufferPointer, to outlet: some StreamOutlet) {
        guard request == nil else { return }
        request = [UInt8](message)
        outlet.toMember(message)
    }

    /// Notes that the client sends no more requests.
    package func endRequests(to outlet: some StreamOutlet) {
        hasEnded = true
        outlet.endRequests()
    }

    /// Takes a message of the member, or its next part, after which `remaining` bytes are still to come.
    ///
    /// - Throws: the end of the stream, if the message is damaged or too large.
    package func answer(
        _ part: UnsafeRawBufferPointer, remaining: Int = 0, to outlet: some StreamOutlet
    ) throws(StreamEnd) {
        guard remaining <= WatchAnswerReader.largestEvent else { throw .exhausted("an answer is larger than 64 MiB") }
        parts.append(contentsOf: part)
        guard remaining == 0 else { return }
        let message = parts
        parts = []
        guard let next = message.withUnsafeBytes({ try? [UInt8](ProtobufReader.slice(2, in: $0)) }) else {
            throw .unreadableAnswer
        }
        if !isSilent || attachments == 1 || next != leader { outlet.toClient(encoded: message) }
        (leader, isSilent, failures) = (next, false, 0)
    }

    /// Takes the status with which the member ended the stream, and returns that for the client; nil to move again.
    package func end(after status: StreamEnd) -> StreamEnd? {
        // etcd ends the stream without an error if its first read fails: during an election, or because of the token.
        guard attachments > 1, isSilent, status.code == .ok else { return status }
        failures += 1
        return failures > 3 ? .loginNeeded : nil
    }
}
