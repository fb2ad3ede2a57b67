import Synchronization

/// Limits how much work runs at once: there is a number of turns, and each name has at most one of them.
///
/// Waiting tasks get their turns in the order in which they came.
package final class Limiter: Sendable {
    private struct Waiter {
        let ticket: UInt64
        let name: String?
        let continuation: CheckedContinuation<Bool, Never>
    }

    private struct State {
        /// The number of free turns; negative if more were kept than there are.
        var free: Int
        var names: Set<String> = []
        var waiters: [Waiter] = []
        var tickets: UInt64 = 0

        func admits(_ name: String?) -> Bool { free > 0 && !(name.map(names.contains) ?? false) }

        mutating func occupy(_ name: String?) {
            if name.map({ names.insert($0).inserted }) ?? true { free -= 1 }
        }
    }

    private let longestQueue: Int
    private let state: Mutex<State>

    /// Creates `limit` turns; at most `waiting` tasks can wait under one name.
    package init(limit: Int = .max, waiting: Int = .max) {
        longestQueue = waiting
        state = Mutex(State(free: limit))
    }

    /// Takes a turn without waiting; true also if the name has one already.
    package func take(_ name: String) -> Bool {
        state.withLock { state in
            if state.admits(name) { state.occupy(name) }
            return state.names.contains(name)
        }
    }

    /// Gives a turn to work that runs already, even beyond the limit.
    package func keep(_ name: String) { state.withLock { $0.occupy(name) } }

    /// Waits for a turn; false if too many tasks wait already, or if the task would have to wait and is cancelled.
    package func wait(_ name: String? = nil) async -> Bool {
        let ticket: UInt64? = state.withLock { state in
            state.tickets += 1
            guard state.admits(name) else { return state.tickets }
            state.occupy(name)
            return nil
        }
        guard let ticket else { return true }
        return await withTaskCancellationHandler {
            await withCheckedContinuation { enqueue(Waiter(ticket: ticket, name: name, continuation: $0)) }
        } onCancel: {
            let waiter = state.withLock { state in
                state.waiters.firstIndex { $0.ticket == ticket }.map { state.waiters.remove(at: $0) }
            }
            waiter?.continuation.resume(returning: false)
        }
    }

    /// Ends a turn, and gives it to the first waiting task that can use it; a name without a turn changes nothing.
    package func release(_ name: String? = nil) {
        let next: Waiter? = state.withLock { state in
            if let name, state.names.remove(name) == nil { return nil }
            state.free += 1
            guard let index = state.waiters.firstIndex(where: { state.admits($0.name) }) else { return nil }
            state.occupy(state.waiters[index].name)
            return state.waiters.remove(at: index)
        }
        next?.continuation.resume(returning: true)
    }

    /// Runs `body` in a turn.
    ///
    /// - Throws: the errors of `body`; `CancellationError` if ``wait(_:)`` gives no turn.
    package func run<Result>(_ name: String? = nil, _ body: () async throws -> Result) async throws -> Result {
        guard await wait(name) else { throw CancellationError() }
        defer { release(name) }
        return try await body()
    }

    private func enqueue(_ waiter: Waiter) {
        let answer: Bool? = state.withLock { state in
            if state.admits(waiter.name) {
                state.occupy(waiter.name)
                return true
            }
            if Task.isCancelled || state.waiters.count(where: { $0.name == waiter.name }) >= longestQueue {
                return false
            }
            state.waiters.append(waiter)
            return nil
        }
        if let answer { waiter.continuation.resume(returning: answer) }
    }
}
