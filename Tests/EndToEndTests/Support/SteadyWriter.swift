import Etcd
import Synchronization
import TestSupport
import Transport

/// A client that writes one key after the other, deletes some, and remembers what was acknowledged.
final class SteadyWriter: Sendable {
    private struct State {
        var keys: Set<String> = []
        var count = 0
        var isStopped = false
    }

    /// Finds the members of the cluster.
    typealias Connector = @Sendable (HTTPEngine) async throws -> EtcdEndpoints

    private let connect: Connector
    private let pause: Duration
    private let engine = HTTPEngine(name: "writer")
    private let state = Mutex(State())
    private let task = Mutex<Task<Void, Never>?>(nil)

    private init(pause: Duration, _ connect: @escaping Connector) {
        (self.pause, self.connect) = (pause, connect)
    }

    /// Begins to write; without a pause only in long runs, where no other test needs the processors.
    static func start(at endpoint: String) async throws -> SteadyWriter {
        try await start(pause: Soak.isLong ? .zero : .milliseconds(10)) { engine in
            EtcdEndpoints(EtcdClient(engine: engine, endpoint: try Endpoint(url: endpoint)))
        }
    }

    /// Begins to write with a pause after each write; after an error, the members are looked for again.
    static func start(pause: Duration, _ connect: @escaping Connector) async throws -> SteadyWriter {
        let writer = SteadyWriter(pause: pause, connect)
        let endpoints = try await connect(writer.engine)
        let task = Task { await writer.write(endpoints) }
        writer.task.withLock { $0 = task }
        return writer
    }

    /// Writes each new key once, with an event of Kubernetes as its value.
    static func fill(_ endpoint: String, _ keys: [String]) async throws {
        try await fill(endpoint, keys, with: #"{"kind":"Event","apiVersion":"v1"}"#)
    }

    /// Writes each new key once, with one revision each, also if an election interrupts a write.
    static func fill(_ endpoint: String, _ keys: [String], with value: String) async throws {
        let engine = HTTPEngine(name: "writer")
        defer { engine.shutdown() }
        let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: endpoint))
        for key in keys {
            let request = PutRequest(key, value)
            do throws(EtcdError) {
                _ = try await client.put(request)
            } catch {
                guard error.code != .unavailable else { throw error }
                // The write may have been applied.
                let repetition = Transaction(if: [.isAbsent(Array(key.utf8))], then: [.put(request)])
                try await eventually("\(key) is written") { () -> Bool in
                    _ = try await client.commit(repetition)
                    return true
                }
            }
        }
    }

    /// How many writes were acknowledged.
    var acknowledged: Int { state.withLock { $0.count } }

    /// Waits until so many writes were acknowledged.
    func reach(_ count: Int) async throws {
        try await eventually("\(count) writes were acknowledged", timeout: .seconds(60)) { self.acknowledged >= count }
    }

    /// The acknowledged keys that the cluster does not have.
    func lostKeys() async throws -> Set<String> {
        let expected = state.withLock { $0.keys }
        let request = RangeRequest(.prefix("writer/"), content: .keysOnly)
        let answer = try await connect(engine).perform { (client) throws(EtcdError) in try await client.range(request) }
        let lost = expected.subtracting(answer.keyValues.map(\.keyText))
        // Some were deleted meanwhile.
        return lost.intersection(state.withLock { $0.keys })
    }

    /// Stops writing; returns the keys that must be there.
    func end() async -> Set<String> {
        state.withLock { $0.isStopped = true }
        await task.withLock { $0 }?.value
        engine.shutdown()
        return state.withLock { $0.keys }
    }

    private func write(_ first: EtcdEndpoints) async {
        var (endpoints, number) = (first, 0)
        while !state.withLock({ $0.isStopped }) {
            number += 1
            let key = "writer/\(number)"
            do {
                let value = "value \(number)"
                try await endpoints.perform { (client) throws(EtcdError) in
                    try await client.put(key, value, timeout: .seconds(5))
                }
                state.withLock {
                    $0.keys.insert(key)
                    $0.count += 1
                }
                if pause > .zero { try await Task.sleep(for: pause) }
                guard number % 10 == 0 else { continue }
                let old = "writer/\(number - 5)"
                // Whether a deletion that failed was done is not known.
                state.withLock { _ = $0.keys.remove(old) }
                try await endpoints.perform { (client) throws(EtcdError) in
                    try await client.delete(.key(old), timeout: .seconds(5))
                }
            } catch {
                // Frozen or unreachable: a write without an acknowledgement is not a lost write.
                try? await Task.sleep(for: .milliseconds(20))
                endpoints = (try? await connect(engine)) ?? endpoints
            }
        }
    }
}
