public import Etcd

/// Requests of a ``DataShape`` whose order does not matter; each is made only when it is sent.
public struct ShapeSteps: Sendable {
    enum Step: Sendable {
        /// One revision.
        case put([KeyValue])
        /// A new lease, and one revision with these keys if there are any.
        case grant(Int64, seconds: Int, keys: [KeyValue])
        case delete([UInt8])
        /// Deletes a prefix.
        case deleteAll(String)
        case revoke(Int64)
        /// Removes the whole history.
        case compact
    }

    private static let timeout = Duration.seconds(120)

    private let count: Int
    /// How many requests are sent at a time.
    private let width: Int
    private let step: @Sendable (Int) -> Step

    init(_ count: Int, width: Int = 16, _ step: @escaping @Sendable (Int) -> Step) {
        self.count = count
        self.width = width
        self.step = step
    }

    init(_ step: Step) {
        self.init(1) { _ in step }
    }

    /// Sends the requests; before a compaction, `catchUp` waits until all that follow the cluster have a revision.
    public func write(
        to client: EtcdClient, catchUp: @escaping @Sendable (_ revision: Int64) async throws -> Void
    ) async throws {
        try await perform { step in
            switch step {
            case .put(let entries): try await Self.put(entries, client)
            case .grant(let lease, let seconds, let entries):
                _ = try await client.leaseGrant(timeToLive: .seconds(seconds), id: lease, timeout: Self.timeout)
                if !entries.isEmpty { try await Self.put(entries, client) }
            case .delete(let key): try await client.delete(.key(key), timeout: Self.timeout)
            case .deleteAll(let prefix):
                try await Self.outlast(client) { try await client.delete(.prefix(prefix), timeout: Self.timeout) }
            case .revoke(let lease):
                try await Self.outlast(client) { try await client.leaseRevoke(lease, timeout: Self.timeout) }
            case .compact:
                let revision = try await client.latestRevision()
                try await catchUp(revision)
                try await client.compact(at: revision, isPhysical: true, timeout: Self.timeout)
            }
        }
    }

    func perform(_ send: @escaping @Sendable (Step) async throws -> Void) async throws {
        _ = try await concurrently(count, width: width) { try await send(step($0)) }
    }

    /// Waits for a deletion that makes a revision: etcd answers "request timed out" after 7 s, and continues.
    private static func outlast(_ client: EtcdClient, _ delete: () async throws -> Void) async throws {
        let before = try await client.latestRevision(timeout: timeout)
        do {
            try await delete()
        } catch let error as EtcdError where error.code == .timeout {
            try await eventually("the deletion is applied", timeout: timeout) {
                (try? await client.latestRevision(timeout: timeout)) ?? before > before
            }
        }
    }

    private static func put(_ entries: [KeyValue], _ client: EtcdClient) async throws {
        let puts = entries.map { PutRequest($0.key, $0.value, lease: $0.lease == 0 ? .none : .id($0.lease)) }
        if puts.count == 1 {
            // A transaction has less room for the value.
            try await client.put(puts[0], timeout: timeout)
        } else {
            _ = try await client.commit(Transaction(then: puts.map { .put($0) }), timeout: timeout)
        }
    }
}

/// Calls `body` with each number below `count`, in `width` tasks, and returns the results in any order.
func concurrently<Result: Sendable>(
    _ count: Int, width: Int, _ body: @escaping @Sendable (Int) async throws -> Result
) async throws -> [Result] {
    try await withThrowingTaskGroup(of: [Result].self) { group in
        for first in 0..<min(width, count) {
            group.addTask {
                var results: [Result] = []
                for index in stride(from: first, to: count, by: width) { results.append(try await body(index)) }
                return results
            }
        }
        return try await group.reduce([], +)
    }
}
