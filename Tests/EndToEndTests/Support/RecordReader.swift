import Model
import Synchronization
import TestSupport

@testable import Client

/// Reads, watches and patches the records of a controller over one connection, in the process of the test.
final class RecordReader: Sendable {
    private let kubeconfig: String
    private let connected = Mutex<(text: String?, client: APIClient)?>(nil)

    init(kubeconfig: String) {
        self.kubeconfig = kubeconfig
    }

    /// The client; a new one if a controller has written another kubeconfig.
    private func client() async throws -> APIClient {
        let text = readTextFile(kubeconfig)
        if let known = connected.withLock({ $0 }), known.text == text { return known.client }
        let session = Session(console: .silent, workingDirectory: "/")
        let client = try await ConnectionOptions(kubeconfig: kubeconfig).connect(in: session).client
        connected.withLock { $0 = (text, client) }
        return client
    }

    /// A record of the namespace `default`, or nil if there is none.
    func record<Record: Resource>(_ type: Record.Type, _ name: String) async throws -> Record? {
        try await client().find(RecordQuery(Record.kind, namespace: "default", name: name))
            .map { try Record(document: $0) }
    }

    /// All records of a kind in the namespace `default`.
    func records<Record: Resource>(_ type: Record.Type) async throws -> [Record] {
        try await client().list(RecordQuery(Record.kind, namespace: "default")).items.map { try Record(document: $0) }
    }

    /// Changes a record with a merge patch.
    func patch(_ type: (some Resource).Type, _ name: String, _ patch: Value) async throws {
        _ = try await client().patch(patch, RecordQuery(type.kind, namespace: "default", name: name))
    }

    /// Watches a record until it meets a condition; at the deadline, the error has its last state.
    func wait<Record: Resource>(
        for type: Record.Type, _ name: String, until what: String, timeout: Duration,
        _ isDone: @escaping @Sendable (Record) -> Bool
    ) async throws -> Record {
        let limit = patience(timeout)
        let follower = RecordFollower(
            client: try await client(), query: RecordQuery(Record.kind, namespace: "default", name: name),
            patience: limit)
        let found = try await withThrowingTaskGroup(of: Record?.self) { group in
            group.addTask {
                var last: Record?
                try await follower.follow { event in
                    guard event.kind != .deleted else { return false }
                    last = try Record(document: event.object)
                    return last.map(isDone) ?? false
                }
                return last
            }
            group.addTask {
                // A watch gets no event for times and figures.
                let end = ContinuousClock.now + limit
                while .now < end {
                    try await Task.sleep(for: .seconds(1))
                    if let present = try? await self.record(Record.self, name), isDone(present) { return present }
                }
                return nil
            }
            defer { group.cancelAll() }
            return try await group.next() ?? nil
        }
        if let found { return found }
        let status = try await record(type, name)?.encoded["status"]?.json ?? "none"
        throw TestSupportError("After \(limit), still waiting until \(name) \(what). Its status: \(status)")
    }
}
