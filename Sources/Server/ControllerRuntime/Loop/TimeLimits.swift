import Synchronization

/// Reports work that exceeds a time limit, which is the same for all work.
///
/// Work therefore becomes late in the order in which it began, and one sleeping task serves thousands of passes. A timer
/// for each of them would wake the threads all the time.
package final class TimeLimits<Time: Clock>: Sendable where Time.Duration == Duration {
    private struct State {
        var actions: [UInt64: @Sendable () -> Void] = [:]
        /// The beginnings in their order, also of work that has ended.
        var line: ArraySlice<(number: UInt64, end: Time.Instant)> = []
        var lastNumber: UInt64 = 0

        /// When the first running work becomes late; nil if none runs.
        mutating func nextEnd() -> Time.Instant? {
            while let first = line.first, actions[first.number] == nil { line.removeFirst() }
            if line.isEmpty { line = [] }
            return line.first?.end
        }
    }

    private let limit: Duration
    private let clock: Time
    private let state = Mutex(State())
    private let beginnings: AsyncStream<Void>
    private let begun: AsyncStream<Void>.Continuation

    /// Creates a watch over work that may take `limit`.
    package init(_ limit: Duration, clock: Time) {
        (self.limit, self.clock) = (limit, clock)
        (beginnings, begun) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    /// Notes that work begins, and returns its number.
    ///
    /// `action` is called once if the work does not end in time.
    package func begin(_ action: @escaping @Sendable () -> Void) -> UInt64 {
        let end = clock.now.advanced(by: limit)
        let (number, isFirst) = state.withLock { state in
            state.lastNumber += 1
            state.actions[state.lastNumber] = action
            state.line.append((state.lastNumber, end))
            return (state.lastNumber, state.actions.count == 1)
        }
        if isFirst { begun.yield() }
        return number
    }

    /// Notes that work has ended; returns whether it was in time.
    @discardableResult
    package func end(_ number: UInt64) -> Bool {
        state.withLock { $0.actions.removeValue(forKey: number) } != nil
    }

    /// Watches the work until the task is cancelled.
    package func run() async {
        for await _ in beginnings {
            while let end = state.withLock({ $0.nextEnd() }) {
                do { try await clock.sleep(until: end, tolerance: nil) } catch { return }
                let now = clock.now
                let late = state.withLock { state in
                    var late: [@Sendable () -> Void] = []
                    while let first = state.line.first, first.end <= now {
                        state.line.removeFirst()
                        if let action = state.actions.removeValue(forKey: first.number) { late.append(action) }
                    }
                    return late
                }
                for action in late { action() }
            }
        }
    }
}
