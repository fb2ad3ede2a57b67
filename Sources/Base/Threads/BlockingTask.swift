/// Runs blocking work of a task on a separate thread: work that waits for a disk or uses a processor for seconds.
///
/// The work stays a part of the calling task, so cancelling the task cancels the work.
public enum BlockingTask {
    /// Runs `body` and its child tasks on a thread that does nothing else meanwhile.
    ///
    /// - Throws: the error of `body`.
    public static func run<Result: Sendable>(
        _ body: @concurrent @Sendable @escaping () async throws -> Result
    ) async throws -> Result {
        try await withTaskExecutorPreference(TaskThread()) { try await body() }
    }
}
