import Glibc
import Synchronization
import Threads

/// The thread that runs all transfers.
///
/// It waits with epoll, passes events to libcurl and the gRPC connections, checks the deadlines, and receives commands
/// from other threads.
///
/// `@unchecked Sendable` is correct because only the thread of `run()` uses the properties, except `inbox`, `poller`,
/// the lines and `counters`, which every thread can use.
final class EngineLoop: TaskExecutor, @unchecked Sendable {
    /// The commands of other threads.
    enum Command: Sendable {
        case start(Transfer)
        case cancel(Transfer)
        /// Continues a transfer whose observer has space again or has something to send again.
        case resume(Transfer, sending: Bool)
        /// Closes the idle connections that libcurl has to a server.
        case closeIdle(EndpointPool.Key)
        /// Closes the idle gRPC connections of a pool.
        case closeIdleOf(EndpointPool)
        /// Closes the gRPC connections of a pool that is gone.
        case closeConnections([Int])
        /// Reports the addresses of a host.
        case resolved(String, NameLookup.Answer)
        /// Continues a task that runs on this thread.
        case run(UnownedJob)
        /// Continues a task when the thread has time for further calls.
        case awaitTurn(CheckedContinuation<Void, Never>, TurnLine)
        /// Ends all transfers and the thread.
        case stop
    }

    private struct Inbox {
        var commands: [Command] = []
        var isAwake = false
        var isClosed = false
    }

    /// A turn that takes this much longer than its wait is a stall.
    private static let stall: Duration = .milliseconds(300)
    /// How often commands may cause further ones before the sockets get their turn.
    private static let rounds: Int = 8
    /// How long a turn works on new connections.
    ///
    /// A TLS handshake computes for milliseconds, so many in one turn would make the servers of other calls seem slow.
    private static let openingTime: Duration = .milliseconds(10)

    let counters = EngineCounters()
    let poller: Poller
    let line: TurnLine = TurnLine()
    /// The tasks whose calls need TLS handshakes, each of which costs as much as dozens of calls.
    let handshakeLine: TurnLine = TurnLine()
    private let inbox = Mutex(Inbox())
    /// The transfer sets of libcurl, created when they are first needed.
    ///
    /// There are many sets, because at the end of every transfer libcurl 7.88 searches all connections of the set
    /// (`curl_multi_remove_handle`). With ten thousand connections in one set this would take longer than the transfer.
    private var multis = [CurlMulti?](repeating: nil, count: setCount)
    private static let setCount: Int = 64
    /// The sets that may contain finished transfers.
    private var mayHaveFinished: Set<Int> = []
    /// By the number of the set.
    var timers: [Int: ContinuousClock.Instant] = [:]
    private var deadlines: TimerHeap<Transfer, ContinuousClock.Instant> = TimerHeap()
    var running: [ObjectIdentifier: Transfer] = [:]
    /// The open sockets of libcurl with their pools.
    var sockets: [Int32: OpenSocket] = [:]
    /// The local ports of the sockets that are shut down, but that libcurl still has.
    var endedPorts: Set<Int> = []
    /// The transfers and connections for gRPC.
    private(set) lazy var grpc: GRPCConnections = GRPCConnections(self)
    private var spareHandles: [CurlEasy] = []
    /// An empty list that takes turns with that of the inbox, so that neither has to grow again.
    private var spareCommands: [Command] = []
    /// Since when each turn has left work on new connections to the next one.
    private var openingsWaitSince: ContinuousClock.Instant?
    private var lastAdmission: ContinuousClock.Instant = .now
    private var isStopping = false

    /// A socket and its pool, as long as the pool is used.
    struct OpenSocket {
        weak var pool: EndpointPool?
        let key: EndpointPool.Key
        let localPort: Int
    }

    /// Creates a loop; nil if the process has no free file descriptor.
    init?() {
        guard let poller = Poller() else {
            return nil
        }
        self.poller = poller
    }

    /// Passes a command to the thread.
    ///
    /// Returns false if the engine is shut down and ignores the command.
    @discardableResult
    func post(_ command: Command) -> Bool {
        let (isTaken, mustWake) = inbox.withLock { inbox in
            guard !inbox.isClosed else {
                return (false, false)
            }
            inbox.commands.append(command)
            defer { inbox.isAwake = true }
            return (true, !inbox.isAwake)
        }
        if mustWake {
            poller.wake()
        }
        return isTaken
    }

    /// Starts a transfer, or reports to its observer immediately that the engine is shut down.
    func start(_ transfer: Transfer) {
        if !post(.start(transfer)) {
            transfer.finish(TransferOutcome(failure: .engineStopped, wasStarted: false))
        }
    }

    func enqueue(_ job: consuming ExecutorJob) {
        let job: UnownedJob = UnownedJob(job)
        if !post(.run(job)) { runElsewhere(job) }
    }

    /// Continues a task after the end of the thread.
    private func runElsewhere(_ job: UnownedJob) {
        DetachedThread.start { [self] in job.runSynchronously(on: asUnownedTaskExecutor()) }
    }

    /// Runs until `.stop`.
    ///
    /// It is called once, on the thread of the engine.
    func run() {
        var events: [Poller.Event] = []
        var end: ContinuousClock.Instant = .now
        while !isStopping {
            let isIdle: Bool = inbox.withLock { inbox in
                inbox.isAwake = !inbox.commands.isEmpty
                return !inbox.isAwake
            }
            var wait: Int32? = isIdle && line.isEmpty ? timeUntilNextTimer() : 0
            // The handshake with a silent server makes room without an event.
            if !handshakeLine.isEmpty { wait = grpc.hasRoomForHandshakes ? 0 : min(wait ?? .max, 50) }
            poller.wait(milliseconds: wait, into: &events)
            inbox.withLock { $0.isAwake = true }
            let start: ContinuousClock.Instant = .now
            if let wait { noteDelay(start - end - .milliseconds(wait)) }
            let handled: Int = handle(events, at: start)
            if !line.isEmpty { line.admit(TurnLine.share(afterEvents: handled)) }
            if !handshakeLine.isEmpty { admitHandshakes(isBehind: handled < events.count, at: start) }
            for _ in 0..<Self.rounds { guard drainInbox() else { break } }
            fireTimers()
            reapFinished()
            grpc.flush()
            end = .now
            noteDelay(end - start)
        }
        stop()
    }

    /// Returns how many events it has handled; the poller reports the others again.
    private func handle(_ events: [Poller.Event], at start: ContinuousClock.Instant) -> Int {
        var (spent, handled): (Duration, Int) = (.zero, 0)
        for event in events {
            if isOpening(event) {
                guard spent < Self.openingTime else { continue }
                spent += ContinuousClock().measure { handle(event) }
            } else {
                handle(event)
            }
            handled += 1
        }
        if let since = openingsWaitSince { noteDelay(start - since) }
        openingsWaitSince = handled == events.count ? nil : openingsWaitSince ?? start
        return handled
    }

    private func isOpening(_ event: Poller.Event) -> Bool {
        switch event.tag {
        case Poller.idle, Poller.unhurried: false
        case Poller.grpc: grpc.isOpening(event)
        default: sockets[event.descriptor] == nil
        }
    }

    private func handle(_ event: Poller.Event) {
        switch event.tag {
        case Poller.idle: idleConnectionEnded(event.descriptor)
        case Poller.unhurried: grpc.handleUnhurried()
        case Poller.grpc: grpc.handle(event)
        default:
            mayHaveFinished.insert(event.tag)
            multis[event.tag]?.advance(event)
        }
    }

    /// Continues one task a second even without room, so that other connections cannot keep the line waiting for ever.
    private func admitHandshakes(isBehind: Bool, at now: ContinuousClock.Instant) {
        let hasRoom: Bool = !isBehind && grpc.hasRoomForHandshakes
        guard hasRoom || now - lastAdmission >= .seconds(1) else { return }
        lastAdmission = now
        handshakeLine.admit(hasRoom ? 2 : 1)
    }

    /// Whether the thread was held up after a moment.
    func hasStalled(since moment: ContinuousClock.Instant) -> Bool {
        counters.lastStall.withLock { $0.map { $0 > moment } ?? false }
    }

    private func noteDelay(_ delay: Duration) {
        guard delay > Self.stall else { return }
        counters.lastStall.withLock { $0 = .now }
    }

    /// Returns whether there was a command.
    private func drainInbox() -> Bool {
        var commands: [Command] = inbox.withLock { exchange(&$0.commands, with: exchange(&spareCommands, with: [])) }
        defer {
            commands.removeAll(keepingCapacity: true)
            spareCommands = commands
        }
        for command in commands {
            switch command {
            case .start(let transfer): admit(transfer)
            case .cancel(let transfer): abandon(transfer, .cancelled)
            case .resume(let transfer, let sending): resume(transfer, sending: sending)
            case .closeIdle(let key): closeIdleConnections(of: key)
            case .closeIdleOf(let pool): grpc.closeIdle(pool.keptConnections)
            case .closeConnections(let numbers): grpc.closeIdle(numbers)
            case .resolved(let host, let answer): grpc.resolved(host, answer)
            case .run(let job): job.runSynchronously(on: asUnownedTaskExecutor())
            case .awaitTurn(let task, let line): line.add(task)
            case .stop: isStopping = true
            }
        }
        return !commands.isEmpty
    }

    /// Replaces the deadline of a transfer; nil for none.
    func setDeadline(of transfer: Transfer, to instant: ContinuousClock.Instant?) {
        if let timer = transfer.timer { deadlines.remove(timer) }
        transfer.timer = instant.map { deadlines.insert(transfer, at: $0) }
    }

    private func timeUntilNextTimer() -> Int32? {
        var next = deadlines.earliest
        if let timer = grpc.nextTimer { next = min(next ?? timer, timer) }
        if let timer = timers.values.min() { next = min(next ?? timer, timer) }
        guard let next else {
            return nil
        }
        let left = ContinuousClock.now.duration(to: next)
        guard left > .zero else {
            return 0
        }
        // The time is rounded up, because an early wake-up would have no effect.
        return Int32(clamping: left.wholeMilliseconds + 1)
    }

    private func fireTimers() {
        guard !timers.isEmpty || deadlines.earliest != nil else {
            return
        }
        let now = ContinuousClock.now
        // libcurl begins its connections in these calls.
        while let (index, timer) = timers.min(by: { $0.value < $1.value }), timer < now {
            timers[index] = nil
            mayHaveFinished.insert(index)
            multis[index]?.timeOut()
            if now.duration(to: .now) >= Self.openingTime { break }
        }
        while let transfer = deadlines.takeDue(at: now) {
            deadlinePassed(of: transfer, now: now)
        }
    }

    private func reapFinished() {
        while let index = mayHaveFinished.popFirst() {
            while let (transfer, easy, code) = multis[index]?.nextFinished() {
                attemptEnded(transfer, easy, code: code)
            }
        }
    }

    private func stop() {
        let late = inbox.withLock { inbox in
            inbox.isClosed = true
            return exchange(&inbox.commands, with: [])
        }
        for case .start(let transfer) in late {
            transfer.finish(TransferOutcome(failure: .engineStopped, wasStarted: false))
        }
        for case .run(let job) in late { runElsewhere(job) }
        for case .awaitTurn(let task, _) in late { line.add(task) }
        line.admit(.max)
        handshakeLine.admit(.max)
        grpc.stop()
        // The end of one transfer may start another one from the queue.
        while let transfer = running.values.first {
            abandon(transfer, .engineStopped)
        }
        spareHandles.removeAll()
        multis.forEach { $0?.close() }
        multis.removeAll()
        poller.close()
    }

    // MARK: Handles of libcurl

    /// A new or cleared handle; nil if there is no memory.
    func takeHandle() -> CurlEasy? { spareHandles.popLast() ?? CurlEasy(delegate: self) }

    /// Keeps a handle for the next transfer.
    ///
    /// A paused handle can keep a wrong state in libcurl, so the handles of streams are released.
    func giveBack(_ easy: CurlEasy, after transfer: Transfer) {
        easy.clear()
        if transfer.request.kind == .call, spareHandles.count < 64 {
            spareHandles.append(easy)
        }
    }

    /// The transfer set of a pool; nil if there is no memory or no free file descriptor.
    func multi(of pool: EndpointPool) -> CurlMulti? {
        let index = Self.set(of: pool.key)
        if let multi = multis[index] {
            return multi
        }
        multis[index] = CurlMulti(tag: index, delegate: self)
        return multis[index]
    }

    private static func set(of key: EndpointPool.Key) -> Int { (key.hashValue & .max) % setCount }

    /// Closes the idle connections to a server.
    ///
    /// libcurl detects the closed connections only when the next transfer of the set starts. If no other pool uses the
    /// set, there may be no next transfer, so the set is closed.
    private func closeIdleConnections(of key: EndpointPool.Key) {
        let busy = Set(running.values.filter { $0.pool.key == key }.compactMap(\.socket))
        for (socket, open) in sockets where open.key == key && !busy.contains(socket) {
            idleConnectionEnded(socket)
        }
        let index = Self.set(of: key)
        let isUsed =
            running.values.contains { Self.set(of: $0.pool.key) == index }
            || sockets.values.contains { !endedPorts.contains($0.localPort) && Self.set(of: $0.key) == index }
        guard !isUsed, let multi = multis[index] else {
            return
        }
        multi.close()
        multis[index] = nil
        timers[index] = nil
    }
}

extension ContinuousClock.Instant {
    /// The end of a time limit that starts now.
    ///
    /// Limits above one year count as one year, so that no sum overflows.
    static func after(_ limit: Duration) -> Self { .now.advanced(by: limit.limited) }
}

extension Duration {
    /// The duration, limited to the range from zero to one year.
    var limited: Duration { min(max(self, .zero), .seconds(365 * 86_400)) }

    /// The number of whole milliseconds.
    var wholeMilliseconds: Int64 {
        components.seconds * 1000 + components.attoseconds / 1_000_000_000_000_000
    }
}
