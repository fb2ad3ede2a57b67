import Model
import Transport

extension EtcdV2Client {
    /// Reads the first change from `index` on, which must already be in the history, including hidden nodes.
    ///
    /// The index must not be higher than that of a known change. Otherwise the call waits for the next change.
    ///
    /// - Throws: `EtcdV2Error`, with `indexCleared` if the history starts later.
    package func knownEvent(from index: UInt64) async throws(EtcdV2Error) -> EtcdV2Event {
        let target = Self.wait(from: index)
        return try await perform { (client) throws(EtcdV2Error) in
            let response = try await send(target, to: client, timeout: timeout)
            guard let event = EtcdV2Event(try json(response.body, client)) else {
                throw malformed("a change cannot be decoded", client)
            }
            return event
        }
    }

    /// Searches the history for the first change from `index` on, including hidden nodes.
    ///
    /// The API has no answer for a missing change: the member keeps the request open until the next change. The result
    /// is nil if the member sent the header of its answer, then answered another request, and began no change within
    /// `grace`.
    ///
    /// - Returns: the change, and the index of the member at that time.
    /// - Throws: `EtcdV2Error`, with `indexCleared` if the history starts later.
    package func historyEvent(
        from index: UInt64, grace: Duration
    ) async throws(EtcdV2Error) -> (event: EtcdV2Event?, index: UInt64) {
        let watch = try await open(Self.wait(from: index))
        do {
            let event = try await withThrowingTaskGroup(of: EtcdV2Event?.self) { group in
                defer { group.cancelAll() }
                group.addTask { try await watch.next() }
                group.addTask {
                    try await Task.sleep(for: grace / 2)
                    _ = try await self.index()
                    try await Task.sleep(for: grace / 2)
                    guard watch.hasBegun else { return nil }
                    // A large change needs longer than the grace to arrive and to be decoded.
                    try await Task.sleep(for: timeout * 8)
                    throw EtcdV2Error(.unavailable, "a change has not arrived completely", endpoint: watch.endpoint)
                }
                return try await group.next() ?? nil
            }
            return (event, watch.index)
        } catch let error as EtcdV2Error {
            throw error
        } catch {
            throw EtcdV2Error(.cancelled, "reading the history was cancelled", endpoint: watch.endpoint)
        }
    }

    /// Opens a stream of all changes after the index in its header.
    ///
    /// The stream does not contain hidden nodes and renewed times to live, although these increase the index. The
    /// member closes it after five minutes, or when the reader is a hundred changes behind. Never request a stream from
    /// an earlier index: etcd then sends the first change of its history and nothing after it.
    package func changes() async throws(EtcdV2Error) -> EtcdV2Watch {
        try await open("/v2/keys/?wait=true&recursive=true&stream=true")
    }

    private static func wait(from index: UInt64) -> String {
        "/v2/keys/?wait=true&recursive=true&waitIndex=\(index)"
    }

    private func open(_ target: String) async throws(EtcdV2Error) -> EtcdV2Watch {
        try await perform { (client) throws(EtcdV2Error) in
            do {
                let stream = try await client.stream(request(target, timeout: timeout))
                guard stream.status == 200 else {
                    var body: [UInt8] = []
                    for try await chunk in stream {
                        body += chunk
                        if body.count > 1 << 20 { break }
                    }
                    throw EtcdV2Error(status: stream.status, body: body, endpoint: client.endpoint.url)
                }
                guard let head = EtcdV2Head(stream.head) else {
                    throw malformed("an answer has no valid X-Etcd-Index", client)
                }
                return EtcdV2Watch(head, stream, endpoint: client.endpoint.url)
            } catch let error as HTTPClientError {
                throw EtcdV2Error(error)
            } catch let error as EtcdV2Error {
                throw error
            } catch {
                throw malformed("\(error)", client)
            }
        }
    }
}
