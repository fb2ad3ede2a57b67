import Synchronization

/// A thread for the tasks that prefer this executor; they continue each other without waking another thread.
///
/// A waiting job keeps the executor until it has run. Its thread then serves the next one, because a new thread costs
/// more than most work.
package final class TaskThread: TaskExecutor {
    /// How many threads stay without an executor; the others end.
    private static let idleLimit: Int = 32
    private static let idle: Mutex<[BlockingThread]> = Mutex([])

    private let thread: BlockingThread

    package init() { thread = Self.idle.withLock { $0.popLast() } ?? BlockingThread() }

    deinit {
        let thread: BlockingThread = thread
        Self.idle.withLock { if $0.count < TaskThread.idleLimit { $0.append(thread) } }
    }

    package func enqueue(_ job: consuming ExecutorJob) {
        let job: UnownedJob = UnownedJob(job)
        thread.run { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }
}
