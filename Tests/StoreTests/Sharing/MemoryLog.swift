import Store
import Synchronization

/// A commit log in memory, for races and failures that a real etcd shows too rarely.
final class MemoryLog: CommitLog {
    private struct State {
        var identity: LogIdentity?
        var commits: [LoggedCommit] = []
        var term: Int64 = 0
        var compacted = 0
        var failure: CommitLogError?
        var isPaused = false
        var records: [[String]: LoggedChange] = [:]
    }

    let name = "the test's log"
    private let state = Mutex(State())

    /// The term of the present leader.
    var term: Int64 {
        get { state.withLock { $0.term } }
        set { state.withLock { $0.term = newValue } }
    }

    /// The error of all calls.
    var failure: CommitLogError? {
        get { state.withLock { $0.failure } }
        set { state.withLock { $0.failure = newValue } }
    }

    /// Whether followers get nothing at present.
    var isPaused: Bool {
        get { state.withLock { $0.isPaused } }
        set { state.withLock { $0.isPaused = newValue } }
    }

    var commits: [LoggedCommit] { state.withLock { $0.commits } }

    /// Returns to an earlier revision, as an etcd that was restored from a backup.
    func restore(commits count: Int) {
        state.withLock { state in
            state.commits.removeLast(state.commits.count - count)
            state.records = [:]
            for change in state.commits.flatMap(\.changes) {
                state.records[[change.kind, change.namespace, change.name]] = change.document == nil ? nil : change
            }
        }
    }

    /// Forgets all commits; their records stay.
    func compact() { state.withLock { $0.compacted = $0.commits.count } }

    func identity() async throws(CommitLogError) -> LogIdentity? { try answer { $0.identity } }

    func convert() {}

    func start(_ identity: LogIdentity) async throws(CommitLogError) -> LogIdentity {
        try answer { state in
            let present = state.identity ?? identity
            state.identity = present
            return present
        }
    }

    func head() async throws(CommitLogError) -> Int64 { try answer { $0.commits.last?.revision ?? 0 } }

    func append(_ commit: LoggedCommit) async throws(CommitLogError) -> Int64 {
        await Task.yield()
        return try answer { (state) throws(CommitLogError) in
            let head = state.commits.last?.revision ?? 0
            guard commit.term == nil || commit.term == state.term else { throw .termEnded }
            guard commit.base == head else { throw .overtaken(revision: head) }
            guard commit.changes.count <= 300 else { throw .tooLarge(reason: "\(commit.changes.count) changes") }
            var commit = commit
            commit.position = Int64(state.commits.count + 1)
            state.commits.append(commit)
            for change in commit.changes {
                state.records[[change.kind, change.namespace, change.name]] = change.document == nil ? nil : change
            }
            return commit.position
        }
    }

    func page(after former: LogPage?) async throws(CommitLogError) -> LogPage {
        try answer { state in
            let all = state.records.values.sorted { $0.revision < $1.revision }
            let start = former?.next.map { Int($0[0]) } ?? 0
            let end = min(start + 2, all.count)
            return LogPage(
                records: Array(all[start..<end]), revision: state.commits.last?.revision ?? 0,
                position: Int64(state.commits.count), next: end < all.count ? [UInt8(end)] : nil)
        }
    }

    func follow(
        after position: Int64, _ receive: @Sendable (LoggedCommit) async -> Bool
    ) async throws(CommitLogError) {
        var next = Int(position)
        while !Task.isCancelled {
            let commit = try answer { (state) throws(CommitLogError) -> LoggedCommit? in
                guard next >= state.compacted else { throw .compacted }
                return state.isPaused || next >= state.commits.count ? nil : state.commits[next]
            }
            if let commit {
                guard await receive(commit) else { return }
                next += 1
            } else {
                // The end of the test cancels the task.
                try? await Task.sleep(for: .milliseconds(2))
            }
        }
    }

    private func answer<Result>(
        _ body: (inout sending State) throws(CommitLogError) -> sending Result
    ) throws(CommitLogError) -> Result {
        try state.withLock { (state) throws(CommitLogError) in
            if let failure = state.failure { throw failure }
            return try body(&state)
        }
    }
}
