import Glibc
import Synchronization

/// One thread that runs closures in the order of their arrival.
///
/// Swift's shared thread pool has one thread per core. Work that blocks such a thread delays all other tasks of the
/// program. The thread ends after this object is released and all its closures have run.
public final class BlockingThread: Sendable {
    private let queue = WorkList()

    public init() {
        DetachedThread.start { [queue] in queue.serve() }
    }

    deinit {
        queue.close()
    }

    /// Runs `work` on the thread and returns at once.
    ///
    /// The work may block.
    public func run(_ work: @escaping @Sendable () -> Void) {
        queue.append(work)
    }
}

/// The queue of a thread.
///
/// `@unchecked Sendable` is safe here: several threads may use a semaphore, its pointer never changes while the object
/// exists, and a mutex protects the rest.
private final class WorkList: @unchecked Sendable {
    private struct State {
        var work: [@Sendable () -> Void] = []
        var isClosed = false
    }

    private let state = Mutex(State())
    private let signal = UnsafeMutablePointer<sem_t>.allocate(capacity: 1)

    init() {
        sem_init(signal, 0, 0)
    }

    deinit {
        sem_destroy(signal)
        signal.deallocate()
    }

    func append(_ work: @escaping @Sendable () -> Void) {
        state.withLock { $0.work.append(work) }
        sem_post(signal)
    }

    func close() {
        state.withLock { $0.isClosed = true }
        sem_post(signal)
    }

    /// Runs all closures until the queue is closed and empty.
    func serve() {
        while true {
            while sem_wait(signal) != 0 {}  // A signal handler can interrupt the wait; it then starts again.
            let (batch, isClosed) = state.withLock { state in
                defer { state.work = [] }
                return (state.work, state.isClosed)
            }
            for work in batch { work() }
            if isClosed { return }
        }
    }
}
