import Synchronization

/// The stream of an exchange. The task of the handler writes it, and the thread of the daemon reads it.
extension HTTPExchange {
    /// The result when the thread of the daemon requests more data.
    enum StreamRead {
        case bytes(Int)
        case later
        case end
        case failure
    }

    /// What happens to bytes that do not fit into the queue.
    enum Overflow {
        case wait
        case cut
    }

    /// Runs the producer until it has written everything or returns and leaves the stream open.
    func run(_ stream: HTTPServerStream) async {
        var goesOn = true
        while goesOn {
            let turn = await stream.produce(HTTPStreamWriter(exchange: self))
            if case .finished = turn {
                finishStream()
            }
            goesOn = state.withLock { state in
                guard state.stream?.takeCall() == true else {
                    state.isTaskDone = true
                    state.task = nil
                    return false
                }
                return true
            }
        }
        leaveIfDone()
    }

    /// Calls the producer of an idle stream again.
    ///
    /// A running producer is called again when it returns.
    func callProducer() {
        state.withLock { state in
            guard let stream = state.stream, stream.isOpen else { return }
            guard state.isTaskDone else {
                state.stream?.callAgain()
                return
            }
            state.isTaskDone = false
            state.task = Task { await self.run(stream.source) }
        }
    }

    /// How the stream ended; nil while it is open.
    var streamEnd: HTTPStreamEnded? {
        state.withLock { state in
            guard let stream = state.stream else { return .clientLeft }
            return stream.ending
        }
    }

    /// Copies bytes to the buffer of the daemon, or suspends the connection until there are some.
    func read(into buffer: UnsafeMutableRawBufferPointer) -> StreamRead {
        let (result, writer) = state.withLock { state -> (StreamRead, CheckedContinuation<Void, Never>?) in
            let taken = state.stream?.take(into: buffer)
            guard let (count, writer) = taken else { return (.failure, nil) }
            if count > 0 {
                return (.bytes(count), writer)
            }
            switch state.stream?.ending {
            case .clientTooSlow, .clientLeft, .cancelled: return (.failure, writer)
            case .serverStopping: return (.end, writer)
            case nil: break
            }
            if state.stream?.isFinished == true {
                return (.end, writer)
            }
            state.suspend()
            return (.later, writer)
        }
        writer?.resume()
        return result
    }

    /// Adds bytes for the client.
    ///
    /// Returns false if there is no space and `overflow` is `wait`.
    func enqueue(_ bytes: [UInt8], onOverflow overflow: Overflow) throws(HTTPStreamEnded) -> Bool {
        let outcome = state.withLock { state -> Result<Bool, HTTPStreamEnded> in
            if let ending = state.stream.map(\.ending) ?? .clientLeft {
                return .failure(ending)
            }
            if state.stream?.append(bytes) == true {
                state.resume()
                return .success(true)
            }
            guard overflow == .cut else { return .success(false) }
            _ = state.stream?.end(.clientTooSlow, dropping: true)
            state.connection?.disconnect()
            state.resume()
            return .failure(.clientTooSlow)
        }
        return try outcome.get()
    }

    /// Waits until the rejected bytes fit, the stream ends, or the task is cancelled.
    func waitForRoom() async {
        await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                let waits = state.withLock { state in
                    !Task.isCancelled && state.stream?.wait(continuation) == true
                }
                if !waits {
                    continuation.resume()
                }
            }
        } onCancel: {
            state.withLock { $0.stream?.takeWriter() }?.resume()
        }
    }

    /// Marks the end of the stream.
    ///
    /// The client sees it after it has read all data.
    func finishStream() {
        state.withLock { state in
            state.stream?.finish()
            state.resume()
        }
    }
}
