/// An executor that runs the jobs of an actor on its own thread, in the order of their arrival.
///
/// Use it for actors whose work blocks, such as waiting for the disk, starting processes or reading `/proc`. The thread
/// ends when the executor is released. A waiting job keeps the executor until it has run.
public final class BlockingExecutor: SerialExecutor {
    private let thread = BlockingThread()

    public init() {}

    /// Adds a job of the actor to the queue of the thread.
    public func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        thread.run { job.runSynchronously(on: self.asUnownedSerialExecutor()) }
    }
}
