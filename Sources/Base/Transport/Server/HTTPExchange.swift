import Synchronization

/// One request and its answer.
///
/// It connects the thread of the daemon with the Swift task that runs the handler.
///
/// While the handler runs, or a stream has nothing to send, the connection is suspended. New data resumes it. One lock
/// protects the connection and the phase, so a connection is never resumed twice or after its end.
final class HTTPExchange: Sendable {
    /// The phases of an exchange, in order.
    enum Phase {
        /// The body of the request arrives.
        case receiving
        /// The handler runs, and the connection is suspended.
        case handling
        /// The answer waits for the thread of the daemon.
        case answered(MicroHTTPResponse)
        /// The daemon sends the answer.
        case sending
        /// The request has ended. The connection is closed or handles another request.
        case over
    }

    struct State {
        /// The request without its body, until the handler receives it.
        var head: HTTPRequestHead?
        var connection: MicroHTTPConnection?
        var phase = Phase.receiving
        var isSuspended = false
        var body: [UInt8] = []
        var bodySize = 0
        var isStarved = false
        var stalledBodySize: Int?
        var task: Task<Void, Never>?
        var isTaskDone = true
        var stream: HTTPStreamState?
        /// For a large answer.
        var progress: AnswerProgress?

        /// Resumes the connection, so that the daemon continues with it.
        mutating func resume() {
            guard isSuspended else { return }
            isSuspended = false
            connection?.resume()
        }

        /// Suspends the connection.
        ///
        /// Only the thread of the daemon may call it.
        mutating func suspend() {
            isSuspended = true
            connection?.suspend()
        }

        /// Closes the connection of a client that left while it sent its body.
        ///
        /// libmicrohttpd 0.9.75 does not detect the end of a connection that arrives together with data, and would wait
        /// for the idle timeout. Two checks without progress ensure that no data is left.
        mutating func dropStalledUpload() {
            guard case .receiving = phase, let connection, connection.isAbandoned else { return }
            if stalledBodySize == bodySize {
                connection.disconnect()
            }
            stalledBodySize = bodySize
        }

        /// Passes an answer to the daemon.
        ///
        /// Only the thread of the daemon may call it.
        mutating func send(_ response: MicroHTTPResponse?) -> Bool {
            phase = .sending
            guard let response else { return false }
            return connection?.queue(response) ?? false
        }
    }

    let state: Mutex<State>
    let exchanges: HTTPExchanges
    private let bodyLimit: Int

    init(_ head: HTTPRequestHead, from connection: MicroHTTPConnection, in exchanges: HTTPExchanges) {
        self.exchanges = exchanges
        bodyLimit = exchanges.options.bodyLimitsByPath[head.rawPath] ?? exchanges.options.bodyLimit
        state = Mutex(State(head: head, connection: connection))
    }

    // MARK: Calls from the thread of the daemon; false closes the connection.

    /// Handles the complete header of a request.
    ///
    /// A body that is much too large is rejected immediately.
    func headReceived() -> Bool {
        state.withLock { state in
            // The answer uses the same memory as the header. Without this check a request could be executed but not
            // answered.
            if let head = state.head {
                let room = exchanges.options.connectionMemory - HeadMemory.size(of: head)
                let reason = "the request head is longer than this server accepts"
                guard room >= HeadMemory.refusal else {
                    state.connection?.answerAtOnce(exchanges.options.refusal(431, reason).wire)
                    exchanges.options.refused(HTTPRefusedRequest(head, status: 431, reason: reason))
                    return false
                }
                guard room >= HeadMemory.answer else { return refuse(&state, 431, reason) }
            }
            guard let length = state.head?.contentLength, length > discardLimit else { return true }
            return refuse(&state, 413, bodyTooLarge)
        }
    }

    /// Handles a part of the body.
    ///
    /// A body that is slightly too large is read completely and discarded, because a client that is still sending would
    /// not read the answer.
    func received(_ piece: UnsafeRawBufferPointer) -> Bool {
        state.withLock { state in
            state.bodySize += piece.count
            let held = exchanges.bodyBytes.add(piece.count, ordering: .relaxed).newValue
            state.isStarved = state.isStarved || held > exchanges.options.bodyMemory
            if state.bodySize <= bodyLimit, !state.isStarved {
                state.body.append(contentsOf: piece)
            } else {
                state.body = []
            }
            guard state.bodySize > discardLimit else { return true }
            if let head = state.head {
                exchanges.options.refused(
                    HTTPRefusedRequest(head, status: 413, reason: "\(bodyTooLarge), and the connection was closed"))
            }
            return false
        }
    }

    /// Handles the complete body or a resumed connection.
    func proceed() -> Bool {
        state.withLock { state in
            switch state.phase {
            case .receiving:
                guard state.bodySize <= bodyLimit else {
                    return refuse(&state, 413, bodyTooLarge)
                }
                guard !state.isStarved else {
                    return refuse(&state, 503, "the server has no memory for another request body; retry later")
                }
                guard !exchanges.isStopping else { return refuse(&state, 503, "the server is stopping") }
                guard let request = state.head?.request(body: state.body) else {
                    return refuse(&state, 400, "the path or query is not valid percent-encoded UTF-8")
                }
                state.head = nil
                state.body = []
                state.phase = .handling
                state.suspend()
                state.isTaskDone = false
                state.task = Task { await self.handle(request) }
            case .handling:
                state.suspend()
            case .answered(let response):
                return state.send(response)
            case .sending, .over:
                break
            }
            return true
        }
    }

    /// Handles the end of the request: the answer was sent, or the client left.
    ///
    /// - Parameter status: The status of the answer. If libmicrohttpd created the answer, its status shows the problem
    ///   with the body.
    func ended(answered status: Int) {
        let (task, writer) = state.withLock { state in
            if case .receiving = state.phase, status >= 400, let head = state.head {
                exchanges.options.refused(
                    HTTPRefusedRequest(head, status: status, reason: "the request body is malformed"))
            }
            state.phase = .over
            state.connection = nil
            state.isSuspended = false
            state.body = []
            exchanges.bodyBytes.subtract(state.bodySize, ordering: .relaxed)
            state.bodySize = 0
            defer { state.task = nil }
            return (state.task, state.stream?.end(.clientLeft, dropping: true))
        }
        task?.cancel()
        writer?.resume()
        leaveIfDone()
    }

    // MARK: The task of the handler

    private func handle(_ request: HTTPServerRequest) async {
        let response = Gzip.encoded(await exchanges.handler(request), for: request)
        switch response.body {
        case .bytes(let bytes):
            send(bytes, of: response, to: request)
        case .stream(let stream):
            state.withLock { state in
                let ending: HTTPStreamEnded? =
                    if case .handling = state.phase { exchanges.isStopping ? .serverStopping : nil } else {
                        .clientLeft
                    }
                state.stream = HTTPStreamState(stream, ending: ending)
                if ending != nil {
                    state.task?.cancel()
                }
            }
            answer(MicroHTTPResponse(status: response.status, headers: response.headers, streamOf: self))
            // A separate task is used, because the task of the handler would keep the memory of its nested calls.
            state.withLock { state in
                let isCancelled = state.task?.isCancelled ?? true
                state.task = Task { await self.run(stream) }
                if isCancelled {
                    state.task?.cancel()
                }
            }
            return
        }
        taskIsDone()
    }

    private func taskIsDone() {
        state.withLock { $0.isTaskDone = true }
        leaveIfDone()
    }

    func answer(_ response: MicroHTTPResponse?) {
        state.withLock { state in
            guard case .handling = state.phase else { return }
            if let response = response ?? refusal(500, "out of memory") {
                state.phase = .answered(response)
            } else {
                state.connection?.disconnect()
            }
            state.resume()
        }
    }

    // MARK: Regular checks and the stop of the server

    /// Checks whether the client is still connected, and sends a heartbeat on a silent stream.
    ///
    /// - Parameters:
    ///   - checksPerHeartbeat: The number of checks without data before a heartbeat.
    ///   - isShort: Whether the memory for large answers is full.
    func check(checksPerHeartbeat: Int, isShort: Bool) {
        let (task, writer) = state.withLock { state -> (Task<Void, Never>?, CheckedContinuation<Void, Never>?) in
            guard let connection = state.connection else { return (nil, nil) }
            guard state.isSuspended else {
                state.dropStalledUpload()
                state.dropStalledAnswer(after: isShort ? exchanges.options.answerPause : nil)
                return (nil, nil)
            }
            guard connection.isAbandoned else {
                if state.stream?.beats(after: checksPerHeartbeat) == true {
                    state.resume()
                }
                return (nil, nil)
            }
            let writer = state.stream?.end(.clientLeft, dropping: true)
            if state.stream != nil {
                state.resume()
            }
            return (state.task, writer)
        }
        task?.cancel()
        writer?.resume()
    }

    /// Ends a stream because the server stops.
    ///
    /// A handler can finish its answer.
    func windDown() {
        let (task, writer) = state.withLock { state -> (Task<Void, Never>?, CheckedContinuation<Void, Never>?) in
            guard let writer = state.stream.map({ _ in state.stream?.end(.serverStopping, dropping: false) }) else {
                return (nil, nil)
            }
            state.resume()
            return (state.task, writer)
        }
        task?.cancel()
        writer?.resume()
    }

    /// Resumes and closes the connection, because the daemon will stop even if the handler is still running.
    func abandon() {
        let (task, writer) = state.withLock { state -> (Task<Void, Never>?, CheckedContinuation<Void, Never>?) in
            if case .handling = state.phase, let answer = refusal(503, "the server is stopping") {
                state.phase = .answered(answer)
            }
            let writer = state.stream?.end(.serverStopping, dropping: true)
            state.connection?.disconnect()
            state.resume()
            return (state.task, writer)
        }
        task?.cancel()
        writer?.resume()
    }

    /// Removes the exchange after the daemon and the task have finished with it.
    func leaveIfDone() {
        let (isDone, stream) = state.withLock { state -> (Bool, HTTPStreamState?) in
            guard case .over = state.phase, state.isTaskDone else { return (false, nil) }
            // The stream may refer to this exchange through its writer.
            defer { state.stream = nil }
            return (true, state.stream)
        }
        guard isDone else { return }
        stream?.source.closed()
        exchanges.remove(self)
    }

    private var discardLimit: Int { bodyLimit * 4 }
    private var bodyTooLarge: String { "the request body is larger than \(bodyLimit) bytes" }

    /// Answers a request without calling the handler.
    private func refuse(_ state: inout State, _ status: Int, _ text: String) -> Bool {
        if let head = state.head {
            exchanges.options.refused(HTTPRefusedRequest(head, status: status, reason: text))
        }
        return state.send(refusal(status, text))
    }

    func refusal(_ status: Int, _ text: String, retryAfter seconds: Int? = nil) -> MicroHTTPResponse? {
        var response = exchanges.options.refusal(status, text)
        if let seconds { response.headers.append(HTTPServerField("Retry-After", String(seconds))) }
        guard case .bytes(let bytes) = response.body else { return nil }
        return MicroHTTPResponse(status: response.status, headers: response.headers, bytes: bytes)
    }
}
