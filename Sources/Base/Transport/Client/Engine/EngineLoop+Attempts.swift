import Synchronization

/// Starts, retries and ends transfers.
///
/// An attempt in libcurl is either a *rider*, which can only use an open connection, or an *opener*, which always opens a
/// new one. This separation prevents a request from being sent twice; see `EngineLoop+Curl.swift` for the reason.
extension EngineLoop {
    /// Starts a transfer, or adds it to the queue for a connection.
    func admit(_ transfer: Transfer) {
        if let failure = transfer.failureBeforeStart {
            transfer.finish(TransferOutcome(failure: failure, wasStarted: false))
            return
        }
        setDeadline(of: transfer, to: transfer.request.deadline)
        if transfer.pool.family == .grpc {
            grpc.start(transfer)
        } else if transfer.pool.admit(transfer) {
            attempt(transfer, asRider: transfer.request.kind == .call && transfer.pool.hasIdleConnection)
        }
    }

    /// Ends a transfer that the client no longer wants.
    ///
    /// Its connection is also closed, because the rest of an interrupted answer could still arrive over it.
    func abandon(_ transfer: Transfer, _ failure: TransferFailure) {
        switch transfer.phase {
        case .created:
            // A cancelled task may report this before its transfer has started.
            transfer.failureBeforeStart = failure
        case .waiting:
            setDeadline(of: transfer, to: nil)
            transfer.finish(TransferOutcome(failure: failure, wasStarted: transfer.wasStarted))
        case .running(let easy):
            var outcome = easy.outcome(code: 0)
            outcome.failure = failure
            easy.closeConnectionAfterwards()
            detach(transfer, easy)
            end(transfer, outcome)
        case .connected(let connection):
            grpc.abandon(transfer, on: connection, failure)
        case .finished:
            break
        }
    }

    /// Continues a transfer whose observer was full or had nothing to send.
    func resume(_ transfer: Transfer, sending: Bool) {
        if !sending {
            transfer.isHeldUp = false
            transfer.lastSign = .now
        }
        switch transfer.phase {
        case .running(let easy): easy.resume(sending: sending)
        case .connected(let connection): grpc.resume(transfer, on: connection, sending: sending)
        case .created, .waiting, .finished: break
        }
    }

    /// Handles the end of an attempt in libcurl.
    func attemptEnded(_ transfer: Transfer, _ easy: CurlEasy, code: Int) {
        var outcome = easy.outcome(code: code)
        outcome.failure = outcome.failure.map { explained($0, transfer) }
        detach(transfer, easy)
        if mayRepeat(transfer, after: outcome) {
            transfer.observer?.restarted()
            attempt(transfer, asRider: false)
        } else {
            end(transfer, outcome)
        }
    }

    func deadlinePassed(of transfer: Transfer, now: ContinuousClock.Instant) {
        switch transfer.phase {
        case .waiting:
            abandon(transfer, .deadlineWhileWaiting)
        case .running, .connected:
            // The server knows the deadline as well. Its own error message should arrive soon.
            if let grace = transfer.request.serverGrace, transfer.attemptWasStarted,
                now < transfer.request.deadline.advanced(by: grace)
            {
                setDeadline(of: transfer, to: transfer.request.deadline.advanced(by: grace))
                return
            }
            guard let allowed = transfer.request.idleTimeout, transfer.hasBegun else {
                let wasStarted = transfer.wasStarted || transfer.attemptWasStarted
                abandon(transfer, wasStarted ? .deadlineWhileRunning : .deadlineWhileConnecting)
                return
            }
            // The kernel takes megabytes of a request at once, which a slow link needs minutes to carry.
            if transfer.request.kind == .call, let quiet = transfer.socket.flatMap(ClientSocket.timeSinceSending) {
                transfer.lastSign = max(transfer.lastSign, now - quiet)
            }
            let due = (transfer.isHeldUp ? now : transfer.lastSign).advanced(by: allowed)
            if due > now {
                setDeadline(of: transfer, to: due)
            } else {
                abandon(transfer, .silence(allowed))
            }
        case .created, .finished:
            break
        }
    }

    /// Marks the start of a stream, or of a call with an idle timeout.
    ///
    /// From now on only the idle timeout limits it.
    func hasBegun(_ transfer: Transfer) {
        guard transfer.request.kind == .stream || transfer.request.idleTimeout != nil else {
            return
        }
        transfer.lastSign = .now
        guard !transfer.hasBegun else {
            return
        }
        transfer.hasBegun = true
        if let allowed = transfer.request.idleTimeout {
            setDeadline(of: transfer, to: transfer.lastSign.advanced(by: allowed))
        } else {
            setDeadline(of: transfer, to: nil)
        }
    }

    private func attempt(_ transfer: Transfer, asRider isRider: Bool) {
        transfer.isRider = isRider
        transfer.attemptWasStarted = false
        transfer.hasAnswer = false
        transfer.wasRefusedSocket = false
        transfer.lacksDescriptors = false
        transfer.socket = nil
        transfer.madeSockets = []
        guard let multi = multi(of: transfer.pool), let easy = takeHandle() else {
            let failure = TransferFailure.library(code: 27, detail: "")
            end(transfer, TransferOutcome(failure: failure, wasStarted: transfer.wasStarted))
            return
        }
        let request = transfer.request
        let left = ContinuousClock.now.duration(to: request.deadline)
        // The engine's own deadline comes first. libcurl divides this time between the addresses of a host name.
        let connectMilliseconds = Int(min(left.wholeMilliseconds + 1000, Int64(Int32.max)))
        easy.prepare(
            transfer, url: transfer.pool.requestURL + request.path, headers: request.headers,
            connectMilliseconds: connectMilliseconds, in: multi)
        transfer.phase = .running(easy)
        if isRider {
            transfer.holdsConnection = true
            transfer.pool.occupied()
        }
        running[ObjectIdentifier(transfer)] = transfer
        counters.attempts.add(1, ordering: .relaxed)
        multi.add(easy)
    }

    /// Removes an attempt from libcurl.
    private func detach(_ transfer: Transfer, _ easy: CurlEasy) {
        multi(of: transfer.pool)?.remove(easy)
        running.removeValue(forKey: ObjectIdentifier(transfer))
        if transfer.holdsConnection {
            transfer.holdsConnection = false
            transfer.pool.vacated()
        }
        giveBack(easy, after: transfer)
    }

    private func end(_ transfer: Transfer, _ outcome: TransferOutcome) {
        setDeadline(of: transfer, to: nil)
        var outcome = outcome
        outcome.wasStarted = transfer.wasStarted
        transfer.finish(outcome)
        if let next = transfer.pool.release(transfer) {
            attempt(next, asRider: next.pool.hasIdleConnection)
        }
    }

    /// Replaces an error of libcurl with a more precise one, if the state of the attempt shows the cause.
    private func explained(_ failure: TransferFailure, _ transfer: Transfer) -> TransferFailure {
        if transfer.lacksDescriptors {
            return .noDescriptors
        }
        if case .library(let code, let detail) = failure, code != 7, !transfer.isRider,
            !transfer.hasAnswer, failure.isOfConnection
        {
            return .newConnectionEnded(
                isTLS: transfer.pool.endpoint.scheme == .https,
                detail: detail.isEmpty ? "libcurl error \(code)" : detail)
        }
        return failure
    }

    private func mayRepeat(_ transfer: Transfer, after outcome: TransferOutcome) -> Bool {
        guard let failure = outcome.failure, transfer.request.kind == .call else {
            return false
        }
        if transfer.wasRefusedSocket && !transfer.attemptWasStarted {
            // This rider found no connection, so nothing was sent in this attempt.
            counters.ridersWithoutConnection.add(1, ordering: .relaxed)
            return true
        }
        guard transfer.request.isIdempotent, !transfer.wasRepeated, failure.isOfConnection, transfer.isRider else {
            return false
        }
        transfer.wasRepeated = true
        counters.repeats.add(1, ordering: .relaxed)
        return true
    }
}
