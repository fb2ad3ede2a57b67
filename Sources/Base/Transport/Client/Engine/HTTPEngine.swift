import CPlatform
import Glibc
import Synchronization

/// Runs the gRPC calls and HTTP requests of the process on a separate thread.
///
/// One engine is enough for thousands of endpoints: its thread sleeps until an event occurs, and a connection needs
/// at most 45 KB. It can be shut down while calls run. These calls then fail with an error that names the reason.
public final class HTTPEngine: Sendable {
    /// The name of the thread, as `ps -L` and debuggers show it.
    ///
    /// Linux keeps 15 bytes of it.
    public let name: String
    let loop: EngineLoop
    private let thread: Mutex<pthread_t?>
    private let poolCount = Atomic<Int>(0)
    private let pools = Mutex<[EndpointPool.Key: WeakPool]>([:])

    private struct WeakPool {
        weak var pool: EndpointPool?
        let number: Int
    }

    /// Starts the thread.
    ///
    /// The process is stopped if it does not have the few file descriptors that the engine needs.
    public init(name: String = "lodestone-http") {
        self.name = name
        guard let loop = EngineLoop() else {
            preconditionFailure("The HTTP engine got no file descriptors: raise their limit (LimitNOFILE, ulimit -n).")
        }
        self.loop = loop
        thread = Mutex(EngineThread.start(loop, name: name))
    }

    deinit {
        loop.post(.stop)
        // The thread ends without a wait here. The last reference may be released on that thread, which cannot wait for
        // itself.
        if let thread = thread.withLock({ $0 }) {
            pthread_detach(thread)
        }
    }

    /// Ends the thread.
    ///
    /// All running and all later calls fail. The function returns when the thread has ended. A second call does
    /// nothing.
    public func shutdown() {
        loop.post(.stop)
        let running = thread.withLock { thread in
            defer { thread = nil }
            return thread
        }
        if let running {
            pthread_join(running, nil)
        }
    }

    /// The versions of libcurl and its libraries, for the log, because this module depends on their behaviour.
    public static var libraryReleases: String { CurlMulti.libraryReleases }

    /// The statistics of the engine since its creation.
    public var statistics: HTTPEngineStatistics {
        let counters = loop.counters
        let closed = counters.connectionsClosed.load(ordering: .relaxed)
        let opened = counters.connectionsOpened.load(ordering: .relaxed)
        return HTTPEngineStatistics(
            attempts: counters.attempts.load(ordering: .relaxed),
            connectionsOpened: opened, openConnections: opened - closed,
            ridersWithoutConnection: counters.ridersWithoutConnection.load(ordering: .relaxed),
            repeats: counters.repeats.load(ordering: .relaxed))
    }

    /// Runs tasks on the engine's thread, where their calls need no other thread and wait for no other task.
    ///
    /// This is for short questions whose time is measured. Such a task must never block, or compute for long.
    public var executor: any TaskExecutor { loop }

    /// Waits until the engine has handled the answers that have arrived; returns at once after its end.
    ///
    /// Call this before a measured call. An overloaded process then begins it late, and does not measure its own delay.
    /// A task that `needsHandshakes` of TLS also waits for most of those that are running; other tasks pass it.
    public func awaitTurn(needsHandshakes: Bool = false) async {
        await withCheckedContinuation { task in
            if !loop.post(.awaitTurn(task, needsHandshakes ? loop.handshakeLine : loop.line)) { task.resume() }
        }
    }

    /// The number of tasks in ``awaitTurn(needsHandshakes:)``, and for how long there has always been one.
    public var waitingForTurn: (count: Int, age: Duration) {
        let (calls, handshakes) = (loop.line.waiting, loop.handshakeLine.waiting)
        return (calls.count + handshakes.count, max(calls.age, handshakes.age))
    }

    /// Whether the thread was held up after a moment, for so long that calls may have reached their time limits.
    public func hasStalled(since moment: ContinuousClock.Instant) -> Bool { loop.hasStalled(since: moment) }

    /// The pool that all channels to this endpoint share.
    func pool(for endpoint: Endpoint, _ family: EndpointPool.Family) -> EndpointPool {
        let key = EndpointPool.Key(endpoint: endpoint, family: family)
        return pools.withLock { pools in
            if let pool = pools[key]?.pool {
                return pool
            }
            let number = poolCount.wrappingAdd(1, ordering: .relaxed).newValue
            let pool = EndpointPool(key) { [weak self] in self?.poolIsGone($0, number, connections: $1) }
            pools[key] = WeakPool(pool: pool, number: number)
            return pool
        }
    }

    private func poolIsGone(_ key: EndpointPool.Key, _ number: Int, connections: [Int]) {
        let isLatest = pools.withLock { pools in
            // Another caller may have created a new pool for the same endpoint in the meantime.
            guard pools[key]?.number == number else {
                return false
            }
            pools[key] = nil
            return true
        }
        if key.family == .grpc {
            if !connections.isEmpty { loop.post(.closeConnections(connections)) }
        } else if isLatest {
            loop.post(.closeIdle(key))
        }
    }
}

private enum EngineThread {
    private final class Start {
        let loop: EngineLoop
        let name: String

        init(_ loop: EngineLoop, _ name: String) {
            self.loop = loop
            self.name = name
        }
    }

    static func start(_ loop: EngineLoop, name: String) -> pthread_t {
        var thread = pthread_t()
        let start = Unmanaged.passRetained(Start(loop, name))
        let code = pthread_create(
            &thread, nil,
            { pointer in
                guard let pointer else {
                    return nil
                }
                let start = Unmanaged<Start>.fromOpaque(pointer).takeRetainedValue()
                var everything = sigset_t()
                sigfillset(&everything)
                // Other threads handle signals. In particular, a broken TLS connection must not end the process with
                // SIGPIPE.
                pthread_sigmask(SIG_SETMASK, &everything, nil)
                lodestone_set_thread_name(start.name)
                start.loop.run()
                return nil
            }, start.toOpaque())
        precondition(code == 0, "The HTTP engine got no thread: raise the limit of processes (TasksMax, ulimit -u).")
        return thread
    }
}
