package import Model
import Synchronization
import Transport

/// The changes from a member, one JSON document per line.
///
/// Only one task may read them.
package final class EtcdV2Watch: Sendable {
    /// A change has two values of at most 10 MB, and JSON needs up to six bytes for one.
    private static let longestLine: Int = 128 << 20

    /// The index of the member at the start of the watch.
    package let index: UInt64
    package let clusterID: ClusterID
    /// The URL of the member.
    package let endpoint: String
    private let stream: HTTPClientStream
    /// The start of a line that is not complete yet.
    private let partial = Mutex([UInt8]())
    private let received: Atomic<Bool> = Atomic(false)

    init(_ head: EtcdV2Head, _ stream: HTTPClientStream, endpoint: String) {
        index = head.index
        clusterID = head.clusterID
        self.stream = stream
        self.endpoint = endpoint
    }

    /// Whether the first bytes of a change have arrived.
    var hasBegun: Bool { received.load(ordering: .relaxed) }

    /// Waits for changes; nil when the member closed the watch.
    ///
    /// - Throws: `EtcdV2Error` if the connection breaks or a change cannot be decoded.
    package func nextBatch() async throws(EtcdV2Error) -> [EtcdV2Event]? {
        let chunks = stream.makeAsyncIterator()
        while true {
            let chunk: [UInt8]?
            do {
                chunk = try await chunks.next(isolation: nil)
            } catch {
                throw EtcdV2Error(error)
            }
            guard let chunk else { return nil }
            received.store(true, ordering: .relaxed)
            let lines = partial.withLock { partial in
                partial += chunk
                guard let end = partial.suffix(chunk.count).lastIndex(of: UInt8(ascii: "\n")) else { return [UInt8]() }
                defer { partial.removeSubrange(...end) }
                return [UInt8](partial[..<end])
            }
            guard partial.withLock({ $0.count }) <= Self.longestLine else {
                throw EtcdV2Error(.tooLong, "a change is longer than \(Self.longestLine) bytes", endpoint: endpoint)
            }
            var events: [EtcdV2Event] = []
            for line in lines.split(separator: UInt8(ascii: "\n")) {
                guard let document = try? Value(json: [UInt8](line)), let event = EtcdV2Event(document) else {
                    throw EtcdV2Error(.malformedResponse, "a change cannot be decoded", endpoint: endpoint)
                }
                events.append(event)
            }
            if !events.isEmpty { return events }
        }
    }

    /// Waits for the single change of a watch without a stream; nil if the member closed the watch before.
    func next() async throws(EtcdV2Error) -> EtcdV2Event? { try await nextBatch()?.first }
}
