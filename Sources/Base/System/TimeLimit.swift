/// Runs `body` for at most `limit`; nil if it has not ended by then.
///
/// At the limit `body` is cancelled, and the call returns when it has ended.
///
/// - Throws: The errors of `body`; `CancellationError`.
package func withTimeLimit<Result: Sendable>(
    _ limit: Duration, _ body: @escaping @Sendable () async throws -> Result
) async throws -> Result? {
    try await withThrowingTaskGroup(of: Result?.self) { group in
        defer { group.cancelAll() }
        group.addTask { try await body() }
        group.addTask {
            try await Task.sleep(for: limit)
            return nil
        }
        return try await group.next() ?? nil
    }
}

/// Runs `body` in the same way, and throws the error of `late` at the limit.
package func withTimeLimit<Result: Sendable>(
    _ limit: Duration, late: () -> any Error, _ body: @escaping @Sendable () async throws -> Result
) async throws -> Result {
    guard let result = try await withTimeLimit(limit, body) else { throw late() }
    return result
}
