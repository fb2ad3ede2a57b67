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
        var thread = pthread_t()
        let box = Unmanaged.passRetained(Box(body))
        let code = pthread_create(
            &thread, nil,
            { argument in
                guard let argument else { return nil }
                Unmanaged<Box>.fromOpaque(argument).takeRetainedValue().body()
                return nil
            }, box.toOpaque())
        precondition(code == 0, "The system refused a new thread: raise the limit of processes (TasksMax, ulimit -u).")
        pthread_detach(thread)
    }
}
