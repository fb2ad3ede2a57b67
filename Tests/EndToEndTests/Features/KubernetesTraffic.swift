import Model
import Synchronization
import TestSupport
import Testing
import Transport

/// Creates numbered ConfigMaps without any retry, reads each back, and follows them in one watch.
final class KubernetesTraffic: Sendable {
    private struct Log {
        var created: [String] = []
        var watched: [String] = []
        var errors: [String] = []
        var isWriting = true
    }

    private let log = Mutex(Log())
    private let tasks = Mutex<[Task<Void, Never>]>([])

    init(_ server: KubernetesServer) async throws {
        let list = try await server.request("GET", KubernetesServer.path)
        let version = try #require(list[path: "metadata", "resourceVersion"]?.string)
        let stream = try await server.watch(
            "\(KubernetesServer.path)?watch=true&timeoutSeconds=3600&resourceVersion=\(version)")
        let watch = Task { [self] in
            var rest: [UInt8] = []
            await noting("watch") {
                for try await part in stream {
                    rest += part
                    while let end = rest.firstIndex(of: UInt8(ascii: "\n")) {
                        let event = try Value(json: Array(rest[..<end]))
                        rest.removeSubrange(...end)
                        let name = event[path: "object", "metadata", "name"]?.string ?? event.json
                        log.withLock { $0.watched.append(name) }
                    }
                }
                throw TestSupportError("it has ended")
            }
        }
        let writer = Task { [self] in
            for number in 0... {
                guard log.withLock({ $0.isWriting }) else { break }
                await noting("ConfigMap \(number)") { try await write("map-\(number)", server) }
                try? await Task.sleep(for: .milliseconds(50))
            }
        }
        tasks.withLock { $0 = [writer, watch] }
    }

    /// Waits for new writes and their events, and expects that no request has failed so far.
    func expectProgress(after step: String) async throws {
        let count = log.withLock { $0.created.count } + 5
        try await eventually("Kubernetes takes writes after \(step)") { log.withLock { $0.watched.count >= count } }
        let errors = log.withLock { $0.errors }
        try #require(errors.isEmpty, "\(step): \(errors.prefix(5))")
    }

    /// Stops the writes, expects each once and in order in the watch, and returns their names.
    func finish() async throws -> [String] {
        log.withLock { $0.isWriting = false }
        await tasks.withLock { $0.first }?.value
        try await eventually("the watch has all writes") { log.withLock { $0.watched.count >= $0.created.count } }
        let result = log.withLock { $0 }
        #expect(result.watched == result.created)
        #expect(result.errors.isEmpty, "\(result.errors.prefix(5))")
        return result.created
    }

    func stop() {
        log.withLock { $0.isWriting = false }
        for task in tasks.withLock({ $0 }) { task.cancel() }
    }

    private func write(_ name: String, _ server: KubernetesServer) async throws {
        let body: Value = ["apiVersion": "v1", "kind": "ConfigMap", "metadata": ["name": .string(name)]]
        try await server.send("POST", KubernetesServer.path, body.jsonBytes, accepting: [201])
        log.withLock { $0.created.append(name) }
        try await server.send("GET", "\(KubernetesServer.path)/\(name)")
    }

    private func noting(_ what: String, _ work: () async throws -> Void) async {
        do {
            try await work()
        } catch {
            log.withLock { $0.errors.append("\(what): \(error)") }
        }
    }
}
