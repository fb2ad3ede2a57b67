import Synchronization

/// A bounded queue of received data that the reader has not taken yet.
///
/// A slow reader therefore slows down the server.
///
/// The engine's thread adds elements, and tasks take them. At `highWater` bytes the queue is full, and the engine stops
/// reading from the connection. When the queue has shrunk to a quarter of that size, `onRoom` is called.
final class StreamQueue<Element: Sendable, Failure: Error>: Sendable {
    private struct State {
        var elements: [(element: Element, byteCount: Int)] = []
        var head = 0
        var byteCount = 0
        var isHeldUp = false
        var end: Result<Void, Failure>?
        var waiting: [CheckedContinuation<Result<Element?, Failure>, Never>] = []

        /// Whether the engine waits for space and there is enough now; it then counts as continued.
        mutating func takeRoom(below highWater: Int) -> Bool {
            guard isHeldUp, byteCount <= highWater / 4 else { return false }
            isHeldUp = false
            return true
        }

        mutating func popFirst() -> Element? {
            guard head < elements.count else {
                return nil
            }
            let first = elements[head]
            head += 1
            if head == elements.count {
                elements.removeAll(keepingCapacity: true)
                head = 0
            } else if head >= 64, head * 2 >= elements.count {
                elements.removeFirst(head)
                head = 0
            }
            byteCount -= first.byteCount
            return first.element
        }
    }

    private let highWater: Int
    private let state = Mutex(State())

    /// - Parameter highWater: the size in bytes at which the queue is full.
    init(highWater: Int = 1 << 20) {
        self.highWater = highWater
    }

    /// Whether the queue is full.
    ///
    /// If it is, `next` reports when there is space again.
    func isFull() -> Bool {
        state.withLock { state in
            state.isHeldUp = state.byteCount >= highWater
            return state.isHeldUp
        }
    }

    func put(_ element: Element, byteCount: Int) {
        let reader = state.withLock { state -> CheckedContinuation<Result<Element?, Failure>, Never>? in
            guard state.end == nil else {
                return nil
            }
            guard state.waiting.isEmpty else {
                return state.waiting.removeFirst()
            }
            state.elements.append((element, byteCount))
            state.byteCount += byteCount
            return nil
        }
        reader?.resume(returning: .success(element))
    }

    /// Ends the queue.
    ///
    /// The reader receives the remaining elements, then the end or the error.
    ///
    /// `discarding` deletes the remaining elements.
    func finish(_ end: Result<Void, Failure>, discarding: Bool = false) {
        let readers = state.withLock { state in
            if discarding {
                state.elements = []
                state.head = 0
                state.byteCount = 0
            }
            guard state.end == nil else {
                return [CheckedContinuation<Result<Element?, Failure>, Never>]()
            }
            state.end = end
            defer { state.waiting = [] }
            return state.waiting
        }
        for reader in readers {
            reader.resume(returning: end.map { nil })
        }
    }

    /// The next element if it has already arrived; `onRoom` is that of `next`.
    func nextIfHere(onRoom: () -> Void) -> Element? {
        let (element, hasRoom): (Element?, Bool) = state.withLock { ($0.popFirst(), $0.takeRoom(below: highWater)) }
        if hasRoom { onRoom() }
        return element
    }

    /// Waits for the next element; nil at the end.
    ///
    /// `onRoom` is called if the engine waits for space and there is enough now.
    func next(onRoom: () -> Void) async -> Result<Element?, Failure> {
        await withCheckedContinuation { (reader: CheckedContinuation<Result<Element?, Failure>, Never>) in
            let (ready, hasRoom) = state.withLock { state -> (Result<Element?, Failure>?, Bool) in
                let ready: Result<Element?, Failure>?
                if let element = state.popFirst() {
                    ready = .success(element)
                } else {
                    ready = state.end?.map { nil }
                }
                if ready == nil {
                    state.waiting.append(reader)
                }
                return (ready, state.takeRoom(below: highWater))
            }
            if hasRoom {
                onRoom()
            }
            if let ready {
                reader.resume(returning: ready)
            }
        }
    }
}
