import Synchronization

/// Complete answers.
extension HTTPExchange {
    /// Sends a complete answer.
    ///
    /// Only small answers are copied. A large one is sent in parts from one array, and counts towards the memory of all
    /// large answers. If this memory is full, the client must retry, and clients that read nothing are disconnected.
    func send(_ bytes: [UInt8], of response: HTTPServerResponse, to request: HTTPServerRequest) {
        let size = bytes.count
        guard size > AnswerMemory.threshold else {
            return answer(MicroHTTPResponse(status: response.status, headers: response.headers, bytes: bytes))
        }
        let answers = exchanges.answers
        // A write was executed, so its client must get the answer. The memory for request bodies limits writes.
        guard answers.hold(size, mustFit: !["GET", "HEAD"].contains(request.method)) else {
            let reason = "the server has no memory for another large answer; retry later"
            exchanges.options.refused(
                HTTPRefusedRequest(
                    method: request.method, rawPath: request.rawPath, agent: request.header("user-agent") ?? "",
                    client: request.client, status: 503, reason: reason))
            return answer(refusal(503, reason, retryAfter: 1))
        }
        state.withLock { state in
            state.stream = HTTPStreamState(complete: bytes) { answers.release(size) }
            state.progress = AnswerProgress()
        }
        answer(
            MicroHTTPResponse(status: response.status, headers: response.headers, streamOf: self, size: UInt64(size)))
    }
}

extension HTTPExchange.State {
    /// Disconnects a client that has read nothing of its large answer for this time; nil for no limit.
    mutating func dropStalledAnswer(after limit: Duration?) {
        guard case .sending = phase, let connection, let left = stream?.queue.count,
            let pause = progress?.pause(left: left, unread: connection.unreadBytes, at: .now)
        else { return }
        if let limit, pause >= limit { connection.disconnect() }
    }
}
