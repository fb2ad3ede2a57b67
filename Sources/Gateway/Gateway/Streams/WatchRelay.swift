import Traffic

/// Connects a call of Watch to its `RelayedWatchStream`.
final class WatchRelay: StreamRelay {
    /// How long a planned move waits for the positions; etcd does not answer while a watch is behind.
    private static let progressTime: Int64 = 200 * .millisecond

    private let stream: RelayedWatchStream
    /// Set during a planned move: from then on, the next end of an answer is enough.
    private var movesFrom: Int64?

    init(history: Int) { stream = RelayedWatchStream(history: history) }

    var watchCount: Int { stream.watchCount }
    var bufferedBytes: Int { stream.bufferedBytes }

    func attached(_ call: Call) {
        let outlet = CallOutlet(call)
        stream.attach(at: outlet.place, now: call.loop.now, to: outlet)
        endIfLost(call)
    }

    func fromClient(_ message: UnsafeRawBufferPointer, _ call: Call) {
        do { try stream.request(message, now: call.loop.now, to: CallOutlet(call)) } catch { finish(call, error) }
    }

    /// Does nothing: watches continue after the last request, and the gateway still sends requests of its own.
    func clientEnded(_ call: Call) {}

    func fromMember(_ message: UnsafeRawBufferPointer, _ call: Call) { fromMember(part: message, remaining: 0, call) }

    func fromMember(part: UnsafeRawBufferPointer, remaining: Int, _ call: Call) {
        do {
            try stream.answer(part, remaining: remaining, now: call.loop.now, to: CallOutlet(call))
            endIfLost(call)
            moveIfReady(call)
        } catch {
            finish(call, error)
        }
    }

    func detached(_ call: Call) {
        movesFrom = nil
        do { try stream.detach(to: CallOutlet(call)) } catch { finish(call, error) }
    }

    func memberEnded(_ status: CallStatus, _ call: Call) { call.finish(status) }

    func prepareMove(_ call: Call) -> Bool {
        refresh(call)
        guard !stream.isReadyToMove else { return true }
        let instant = call.loop.now + Self.progressTime
        movesFrom = instant
        call.loop.at(instant) { [weak self, weak call] in
            if let call { self?.moveIfReady(call) }
        }
        return false
    }

    func refresh(_ call: Call) { stream.refresh(now: call.loop.now, to: CallOutlet(call)) }

    func willEnd(_ call: Call) { stream.sendPositions(to: CallOutlet(call)) }

    func tick(_ call: Call) { stream.tick(now: call.loop.now, to: CallOutlet(call)) }

    /// Clients of the JSON API, such as Patroni, ignore a cancellation and wait for the end of the answer.
    private func endIfLost(_ call: Call) {
        if call.isJSON, stream.hasLostWatch, !stream.isInsideAnswer { call.finish(.ok) }
    }

    private func moveIfReady(_ call: Call) {
        guard let movesFrom, stream.isReadyToMove || movesFrom <= call.loop.now && !stream.isInsideAnswer else {
            return
        }
        self.movesFrom = nil
        call.move()
    }

    private func finish(_ call: Call, _ end: StreamEnd) {
        if end == .loginNeeded { willEnd(call) }
        CallOutlet(call).finish(end)
    }
}
