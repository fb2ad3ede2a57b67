import System

/// Lets two complete verifications of backups run at a time, because each needs space for a whole database.
///
/// Otherwise many could start at once, for example when the key of all backups is back in its Secret. With two, a storage
/// that hangs does not stop all others.
enum VerificationTurns {
    /// The resource that the jobs need, so that they do not stop the other checks of backups.
    static let resource = "complete verification"
    private static let turns = Limiter(limit: 2)

    /// Waits for a place, then runs the verification.
    ///
    /// - Parameters:
    ///   - uid: The `uid` of the backup's record.
    ///   - pause: The interval at which a waiting verification tries again.
    ///   - body: The verification.
    /// - Returns: The result of the verification.
    /// - Throws: The errors of the verification; `CancellationError`.
    static func run<Result: Sendable>(
        for uid: String, checkingEvery pause: Duration = .seconds(1), _ body: () async throws -> Result
    ) async throws -> Result {
        while !turns.take(uid) { try await Task.sleep(for: pause) }
        defer { turns.release(uid) }
        return try await body()
    }
}
