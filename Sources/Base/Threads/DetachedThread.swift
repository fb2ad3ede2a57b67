import Glibc

/// Starts threads for loops and blocking calls.
///
/// No other thread waits for their end.
public enum DetachedThread {
    private final class Box: Sendable {
        let body: @Sendable () -> Void

        init(_ body: @escaping @Sendable () -> Void) {
            self.body = body
        }
    }

    /// Runs `body` on a new thread.
    ///
    /// The thread ends with `body`.
    ///
    /// If the system refuses another thread, the process stops, because it cannot continue its work.
    public static func start(_ body: @escaping @Sendable () -> Void) {
        let code: Int32 = attempt(body)
        precondition(code == 0, "The system refused a new thread: raise the limit of processes (TasksMax, ulimit -u).")
    }

    /// Runs `body` on a new thread, and returns 0, or the number of the error if the system refuses the thread.
    public static func attempt(_ body: @escaping @Sendable () -> Void) -> Int32 {
        var thread = pthread_t()
        let box = Unmanaged.passRetained(Box(body))
        let code = pthread_create(
            &thread, nil,
            { argument in
                guard let argument else { return nil }
                Unmanaged<Box>.fromOpaque(argument).takeRetainedValue().body()
                return nil
            }, box.toOpaque())
        if code == 0 { pthread_detach(thread) } else { box.release() }
        return code
    }
}
