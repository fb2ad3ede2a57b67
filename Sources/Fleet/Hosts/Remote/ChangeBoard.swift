import Model
import Synchronization

/// The last changes of members' processes, for controllers that follow them.
final class ChangeBoard: Sendable {
    /// The number of changes that a controller can catch up on after an interruption.
    private static let limit = 1_024

    private struct State {
        /// The number of the newest change; it also increases over restarts of the agent.
        var number = Timestamp.now.nanosecondsSinceEpoch
        var lines: [(number: Int64, line: Value)] = []
        var followers: [Int64: AsyncStream<Value>.Continuation] = [:]
        var nextFollower: Int64 = 0
    }

    private let state = Mutex(State())

    func add(_ change: MemberChange) {
        state.withLock { state in
            state.number += 1
            let line: Value = ["number": .integer(state.number), "change": change.written]
            state.lines.append((state.number, line))
            if state.lines.count > Self.limit { state.lines.removeFirst() }
            for follower in state.followers.values { follower.yield(line) }
        }
    }

    /// The changes after a position, and those that follow; nil stands for the present position.
    func follow(after position: Int64?) -> AsyncStream<Value> {
        let (stream, follower) = AsyncStream<Value>.makeStream(bufferingPolicy: .bufferingNewest(Self.limit))
        let id = state.withLock { state in
            follower.yield(["number": .integer(position ?? state.number)])
            for (number, line) in state.lines where number > position ?? state.number { follower.yield(line) }
            state.nextFollower += 1
            state.followers[state.nextFollower] = follower
            return state.nextFollower
        }
        follower.onTermination = { [weak self] _ in self?.remove(id) }
        return stream
    }

    private func remove(_ id: Int64) {
        state.withLock { $0.followers[id] = nil }
    }
}
