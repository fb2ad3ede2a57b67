/// Runs blocking work of a task on a separate thread: work that waits for a disk or uses a processor for seconds.
///
/// The work stays a part of the calling task, so cancelling the task cancels the work.
public enum BlockingTask {
    /// Runs `body` and its child tasks on a new thread.
    ///
    /// The thread ends with the work.
    ///
    /// - Throws: the error of `body`.
    public static func run<Result: Sendable>(
        _ body: @concurrent @Sendable @escaping () async throws -> Result
    ) async throws -> Result {
        try await withTaskExecutorPreference(Executor()) { try await body() }
    }

    /// Makes the thread usable for Swift tasks.
    ///
    /// A waiting job keeps the executor until it has run.
    private final class Executor: TaskExecutor {
        private let thread = BlockingThread()

        func enqueue(_ job: consuming ExecutorJob) {
            let job = UnownedJob(job)
            thread.run { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
        }
    }
}
