import Model
import Synchronization
import Transport

extension WatchStream {
    struct Connection {
        /// Why the connection ended or could not be opened.
        let failure: EtcdError
        var token: AuthSession.Token?
        /// Whether the member may have forgotten the token, so that a new one could help.
        var doubtsToken = false
        /// Whether any message arrived.
        var brought = false
    }

    /// Connects to a member and delivers its messages until the connection ends.
    func serve(_ client: EtcdClient, afterRefusalOf refused: AuthSession.Token?) async -> Connection {
        let isOrdered: Bool
        let stream: GRPCStream
        let token: AuthSession.Token?
        do throws(EtcdError) {
            isOrdered = try await hasOrderedProgress(client)
            if let mayConnect = options.mayConnect, try await !mayConnect(client) {
                let end: EtcdError = EtcdError(.cancelled, "the watch was closed", endpoint: client.endpoint.url)
                fail(end)
                return Connection(failure: end)
            }
            // A check that was cancelled has allowed nothing.
            guard !Task.isCancelled else {
                throw EtcdError(.cancelled, "the watch was closed", endpoint: client.endpoint.url)
            }
            (stream, token) = try await client.open(
                .watch, metadata: [(name: "hasleader", value: "true")],
                idleTimeout: state.withLock { $0.patience.limit },
                partSize: WatchMessageReader.partSize, isUnhurried: options.isUnhurried,
                afterRefusalOf: refused)
        } catch {
            return Connection(failure: error)
        }
        let doubtsToken = token != nil && refused == nil
        let heardBefore = state.withLock { state in
            state.connection = stream
            // The lock ensures that creations are sent in the order in which their answers are expected.
            for message in state.table.connect(hasOrderedProgress: isOrdered, doubtsToken: doubtsToken) {
                stream.send(message)
            }
            return state.heard
        }
        let failure = await withTaskGroup(of: Void.self) { group in
            group.addTask { await self.beat(stream) }
            let failure = await read(stream, client)
            stream.cancel()
            group.cancelAll()
            return failure
        }
        await client.note(failure, of: token)
        let brought = state.withLock { $0.heard } > heardBefore
        return Connection(failure: failure, token: token, doubtsToken: doubtsToken, brought: brought)
    }

    /// Reads the etcd version of the member.
    ///
    /// Without an answer it counts as an old release.
    private func hasOrderedProgress(_ client: EtcdClient) async throws(EtcdError) -> Bool {
        do {
            return EtcdVersion(try await client.status().version)?.hasOrderedProgress ?? false
        } catch  where error.code == .permissionDenied || error.code == .unauthenticated {
            return false
        }
    }

    /// Sends messages at every heartbeat that a living member answers.
    private func beat(_ stream: GRPCStream) async {
        let signal: Wakeup = Wakeup()
        while true {
            SharedTimers.send(signal, after: options.heartbeat)
            await signal.wait()
            guard !Task.isCancelled else { return }
            state.withLock { state in
                // Changes show that the member lives, but not how far other watches have come.
                if state.table.count == 1, let last = state.lastChange, .now - last < options.heartbeat / 2 { return }
                // The lock ensures that creations are sent in the order in which their answers are expected.
                for message in state.table.beat() { stream.send(message) }
            }
        }
    }

    /// Reads messages until the connection ends or must be closed.
    private func read(_ stream: GRPCStream, _ client: EtcdClient) async -> EtcdError {
        var reader: WatchMessageReader = WatchMessageReader()
        let start: ContinuousClock.Instant = .now
        while true {
            do throws(EtcdError) {
                let (full, failure): ([Int], EtcdError?) = take(
                    try await receive(stream, client, with: &reader), client, connectedAt: start)
                for key in full { await makeRoom(key) }
                if let failure { return failure }
            } catch {
                return error
            }
        }
    }

    /// Waits for a message or a part of one; nil if that part completes no event.
    private func receive(
        _ stream: GRPCStream, _ client: EtcdClient, with reader: inout WatchMessageReader
    ) async throws(EtcdError) -> WatchMessage? {
        let received: GRPCMessage?
        do {
            received = try await stream.next()
        } catch {
            throw EtcdError(error, isIdempotent: true)
        }
        guard let received else {
            throw EtcdError(
                .unavailable, "the member closed the watch stream", endpoint: client.endpoint.url, isIdempotent: true)
        }
        do {
            return try reader.read(received)
        } catch {
            throw client.malformed(error)
        }
    }

    /// Handles a message.
    ///
    /// - Returns: the watches whose buffers are full, and the reason if the connection must be closed.
    private func take(
        _ message: WatchMessage?, _ client: EtcdClient, connectedAt start: ContinuousClock.Instant
    ) -> (full: [Int], failure: EtcdError?) {
        let now: ContinuousClock.Instant = .now
        let hasChanges: Bool = message.map { $0.events != nil } ?? true
        let (effects, buffers) = state.withLock { state in
            state.heard += 1
            if hasChanges { state.lastChange = now }
            state.patience.noteMessage(hasChanges: hasChanges, age: now - start)
            let effects: [WatchTable.Effect] = message.map { state.table.receive($0, from: client.endpoint.url) } ?? []
            defer { for case .fail(let key, _) in effects { state.buffers[key] = nil } }
            return (effects, state.buffers)
        }
        var full: [Int] = []
        var failure: EtcdError?
        for effect in effects {
            switch effect {
            case .deliver(let key, let batch):
                buffers[key]?.add(batch)
                if buffers[key]?.isFull == true { full.append(key) }
            case .fail(let key, let error):
                buffers[key]?.finish(error)
            case .reconnect(let error):
                failure = error
            }
        }
        return (full, failure)
    }

    /// Handles a full buffer.
    ///
    /// If its watch is the only one, it waits for space. Otherwise it pauses the watch at the server, so that the other
    /// watches continue.
    private func makeRoom(_ key: Int) async {
        while !Task.isCancelled {
            let mustWait = state.withLock { state in
                guard let buffer = state.buffers[key], buffer.isFull else { return false }
                if state.table.count == 1 { return true }
                if let message = state.table.park(key) { state.connection?.send(message) }
                return false
            }
            guard mustWait else { return }
            await wakeup.wait()
        }
    }
}
