import Synchronization

/// A queue between tasks that holds at most `capacity` elements.
///
/// A sender waits while the channel is full, a receiver while it is empty. If a waiting task is cancelled, the channel
/// ends for all senders and receivers.
public final class BoundedChannel<Element: Sendable>: Sendable {
    private typealias Waiter = CheckedContinuation<Void, Never>

    private struct State {
        var elements: [Element] = []
        /// The end of the channel: success after `finish`, or the error of `fail`; nil while it is open.
        var end: Result<Void, any Error>?
        var senders: [Waiter] = []
        var receivers: [Waiter] = []
    }

    private let capacity: Int
    private let state = Mutex(State())

    /// Creates a channel that holds at most `capacity` elements.
    public init(capacity: Int) {
        self.capacity = capacity
    }

    /// Sends an element.
    ///
    /// While the channel is full, the call waits.
    ///
    /// - Throws: the error that ended the channel, or `CancellationError` after `finish`.
    public func send(_ element: Element) async throws {
        try await withTaskCancellationHandler {
            while true {
                let (isSent, receiver) = try state.withLock { state in
                    if let end = state.end {
                        try end.get()
                        throw CancellationError()
                    }
                    guard state.elements.count < capacity else { return (false, nil as Waiter?) }
                    state.elements.append(element)
                    return (true, state.receivers.popLast())
                }
                receiver?.resume()
                if isSent { return }
                await wait(in: \.senders) { $0.elements.count >= capacity }
            }
        } onCancel: {
            fail(CancellationError())
        }
    }

    /// Receives the next element; nil after the last one.
    ///
    /// While the channel is empty, the call waits.
    ///
    /// - Throws: the error that ended the channel.
    public func next() async throws -> Element? {
        try await withTaskCancellationHandler {
            while true {
                let (element, sender, isOver) = try state.withLock { state in
                    guard !state.elements.isEmpty else {
                        try state.end?.get()
                        return (nil as Element?, nil as Waiter?, state.end != nil)
                    }
                    return (state.elements.removeFirst(), state.senders.popLast(), false)
                }
                sender?.resume()
                if element != nil || isOver { return element }
                await wait(in: \.receivers) { $0.elements.isEmpty }
            }
        } onCancel: {
            fail(CancellationError())
        }
    }

    /// Ends the channel.
    ///
    /// Receivers still get the elements in it.
    public func finish() { end(.success(())) }

    /// Ends the channel with an error and discards the elements in it, even after `finish`.
    ///
    /// Senders and receivers get the error with their next call. Later errors are ignored.
    public func fail(_ error: any Error) { end(.failure(error)) }

    private func end(_ end: Result<Void, any Error>) {
        let waiters = state.withLock { state in
            if case .failure = state.end {
            } else if case .failure = end {
                (state.end, state.elements) = (end, [])
            } else {
                state.end = end
            }
            defer { (state.senders, state.receivers) = ([], []) }
            return state.senders + state.receivers
        }
        for waiter in waiters { waiter.resume() }
    }

    /// Waits for a change.
    ///
    /// Returns at once if the state has changed since the caller read it.
    private func wait(
        in line: any WritableKeyPath<State, [Waiter]> & Sendable, while isBlocked: (State) -> Bool
    ) async {
        await withCheckedContinuation { (waiter: Waiter) in
            let isWaiting = state.withLock { state in
                guard state.end == nil, isBlocked(state) else { return false }
                state[keyPath: line].append(waiter)
                return true
            }
            if !isWaiting { waiter.resume() }
        }
    }
}

extension BoundedChannel {
    /// Runs a producer on a thread of its own, and gives its elements to `consume` in the calling task.
    ///
    /// Up to 16 elements wait. An element takes one more place for each mebibyte of its `size`, so the producer is at most
    /// one large element ahead.
    public static func connect(
        _ produce: @escaping @Sendable ((Element) async throws -> Void) async throws -> Void,
        size: @escaping @Sendable (Element) -> Int = { _ in 0 },
        to consume: (Element) async throws -> Void
    ) async throws {
        let places: Int = 16
        let channel: BoundedChannel<Element?> = BoundedChannel<Element?>(capacity: places)
        try await withThrowingTaskGroup { group in
            group.addTask {
                do {
                    try await BlockingTask.run {
                        try await produce { element in
                            try await channel.send(element)
                            for _ in 0..<min(places, size(element) >> 20) { try await channel.send(nil) }
                        }
                    }
                    channel.finish()
                } catch {
                    channel.fail(error)
                }
            }
            while let place = try await channel.next() {
                if let element = place { try await consume(element) }
            }
        }
    }
}
