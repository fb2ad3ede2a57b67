import Synchronization

/// Runs calls over shared connections.
extension EngineLoop {
    /// Sends a call over the shared connection of its server, which is opened if there is none.
    func share(_ transfer: Transfer, _ head: HTTP2RequestHead) {
        guard case .bytes(let body) = transfer.request.body else { return enqueue(transfer) }
        let open = transfer.pool.sharedConnection.flatMap { $0.isUsedUp ? nil : $0 }
        let connection = open ?? SharedConnection(transfer.pool, self)
        connection.add(transfer, body, head)
        guard open == nil else { return mustFlush(connection) }
        transfer.pool.sharedConnection = connection
        let opener = Transfer(
            TransferRequest(kind: .share, method: "GET", path: "/", headers: [], deadline: transfer.request.deadline),
            on: transfer.pool)
        opener.observer = connection
        admit(opener)
    }

    /// Sends the calls that waited for the connection.
    func opened(_ connection: SharedConnection, _ opener: Transfer, _ easy: CurlEasy) {
        deadlines.remove(opener)
        running.removeValue(forKey: ObjectIdentifier(opener))
        opener.phase = .finished
        opener.observer = nil
        easy.transfer = nil
        connection.opened(easy)
        sharedConnections[easy.connection.socket] = connection
        poller.watch(easy.connection.socket, tag: Poller.shared, reads: true, writes: false)
        // The first bytes also mark the connection as used; without them libcurl could close it.
        flush(connection)
        closeIfUnneeded(connection)
    }

    /// Ends the calls that waited for the connection.
    func couldNotOpen(_ connection: SharedConnection, _ outcome: TransferOutcome) {
        connection.isRetired = true
        for transfer in connection.takeCalls() {
            if outcome.failure?.isDeadline == true, transfer.request.deadline > .now {
                enqueue(transfer)
            } else {
                finish(transfer, outcome)
            }
        }
    }

    /// Handles an event of the connection's socket.
    func advance(_ connection: SharedConnection, _ event: Poller.Event) {
        if event.isReadable || event.isBroken {
            let hasEnded = !connection.receive(sharedBuffer)
            for (transfer, message) in connection.takeAnswers() {
                if let message {
                    finish(transfer, TransferOutcome(failure: nil, wasStarted: true, message: message))
                } else {
                    sendAgain(transfer)
                }
            }
            if hasEnded { return lose(connection) }
        }
        flush(connection)
        closeIfUnneeded(connection)
    }

    /// Sends the calls that were added since the last event, those of one server together.
    func flushSharedConnections() {
        guard !unsentConnections.isEmpty else { return }
        for connection in exchange(&unsentConnections, with: []) {
            connection.isUnsent = false
            flush(connection)
            closeIfUnneeded(connection)
        }
    }

    /// Ends a call without an answer.
    func withdraw(_ number: Int, from connection: SharedConnection) {
        connection.cancel(number)
        mustFlush(connection)
    }

    /// Prevents new calls from using the connection, and closes it after the last call.
    func retire(_ connection: SharedConnection) {
        connection.isRetired = true
        closeIfUnneeded(connection)
    }

    /// Ends a call that has no connection of its own.
    func finish(_ transfer: Transfer, _ outcome: TransferOutcome) {
        deadlines.remove(transfer)
        transfer.finish(outcome)
    }

    /// Closes the connection; calls without an answer start again over connections of their own.
    func close(_ connection: SharedConnection) {
        connection.isRetired = true
        guard let easy = connection.easy, sharedConnections.removeValue(forKey: easy.connection.socket) != nil else {
            return
        }
        connection.pool?.vacated()
        remove(easy, of: connection.key)
        connection.takeCalls().forEach(sendAgain)
    }

    /// Closes a connection that the server or the network has ended.
    private func lose(_ connection: SharedConnection) {
        connection.pool?.lostSharedConnections.add(1, ordering: .relaxed)
        close(connection)
    }

    /// Starts a call again over a connection of its own.
    private func sendAgain(_ transfer: Transfer) {
        transfer.wasStarted = true
        enqueue(transfer)
    }

    private func mustFlush(_ connection: SharedConnection) {
        guard connection.isOpen, !connection.isUnsent else { return }
        connection.isUnsent = true
        unsentConnections.append(connection)
    }

    private func flush(_ connection: SharedConnection) {
        guard let easy = connection.easy, sharedConnections[easy.connection.socket] === connection else { return }
        guard let isLeft = connection.flush() else { return lose(connection) }
        guard isLeft != connection.waitsToSend else { return }
        connection.waitsToSend = isLeft
        poller.watch(easy.connection.socket, tag: Poller.shared, reads: true, writes: isLeft)
    }

    private func closeIfUnneeded(_ connection: SharedConnection) {
        if connection.isUsedUp, connection.isIdle { close(connection) }
    }
}
