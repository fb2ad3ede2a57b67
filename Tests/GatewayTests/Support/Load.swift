import Synchronization
import TestSupport
import Transport

/// Writers that count in keys of their own, and read each number back, without ever repeating a call.
final class Load: Sendable {
    private struct State {
        var acknowledged: [[Int]]
        var failedWrites: [String] = []
        var failedReads: [String] = []
        var staleReads: [String] = []
        var isStopped = false
        var running: Int
    }

    private let channel: GRPCChannel
    private let state: Mutex<State>

    init(_ channel: GRPCChannel, writers: Int) {
        self.channel = channel
        state = Mutex(State(acknowledged: Array(repeating: [], count: writers), running: writers))
    }

    /// The keys and numbers whose writes were acknowledged.
    var acknowledged: [[Int]] { state.withLock { $0.acknowledged } }
    var failedWrites: [String] { state.withLock { $0.failedWrites } }
    var failedReads: [String] { state.withLock { $0.failedReads } }
    var staleReads: [String] { state.withLock { $0.staleReads } }
    var problems: [String] { failedWrites + failedReads + staleReads }
    var isIdle: Bool { state.withLock { $0.running == 0 } }

    /// The key in which a writer counts.
    static func key(_ writer: Int) -> String { "load/\(writer)" }

    /// Lets the writers work while `body` runs.
    func run(_ body: () async throws -> Void) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for writer in acknowledged.indices { group.addTask { await self.work(writer) } }
            defer { stop() }
            try await body()
        }
    }

    func stop() { state.withLock { $0.isStopped = true } }

    /// Waits until each writer has had some more writes acknowledged.
    func advance() async throws {
        let before = acknowledged.map(\.count)
        try await eventually("the writers advance", timeout: .seconds(60)) {
            zip(before, acknowledged).allSatisfy { $1.count >= $0 + 5 }
        }
    }

    private func work(_ writer: Int) async {
        var (number, last) = (0, 0)
        while !Task.isCancelled, !state.withLock({ $0.isStopped }) {
            number += 1
            do {
                try await channel.put(Self.key(writer), String(number))
                last = number
                state.withLock { $0.acknowledged[writer].append(number) }
            } catch {
                state.withLock { $0.failedWrites.append(error.message) }
            }
            do {
                let read = try await channel.get(Self.key(writer)).flatMap { Int($0) } ?? 0
                if read < last { state.withLock { $0.staleReads.append("\(read) after \(last)") } }
            } catch {
                state.withLock { $0.failedReads.append("\(error)") }
            }
            try? await Task.sleep(for: .milliseconds(15))
        }
        state.withLock { $0.running -= 1 }
    }
}
