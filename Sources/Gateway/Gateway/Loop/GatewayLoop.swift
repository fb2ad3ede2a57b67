import CPlatform
import Glibc
import HTTP2
import Model
import Synchronization
import Telemetry
import Threads
import Traffic
import Transport

/// The thread of a gateway, and the owner of all its parts.
///
/// It outlives its parts, so those on the path of a call refer to it without a check.
/// Each turn reads from the sockets that are ready, runs the timers that are due, and then writes once to each socket.
final class GatewayLoop {
    /// The events of a socket that begin a turn.
    typealias Interest = (reads: Bool, writes: Bool)

    /// The time of this turn in nanoseconds, on a clock that never goes back.
    private(set) var now: Int64 = .monotonic
    var renewals: RenewedLeases = RenewedLeases()
    private(set) var setup: Setup
    let bounds: GatewayBounds
    let mailbox: Mailbox
    let logger: Logger
    let startTime: Timestamp = .now
    let buffers: LinkBuffers = LinkBuffers()
    let calls: CallTable = CallTable()
    let limiter: TrafficLimiter = TrafficLimiter()
    let tokens: TokenMarks = TokenMarks()
    let recorder: TrafficRecorder = TrafficRecorder()
    /// The members that get the calls.
    private(set) lazy var cluster: MemberSet = MemberSet(setup.configuration.cluster, setup.credentials, loop: self)
    private(set) lazy var dispatcher: Dispatcher = Dispatcher(loop: self)
    private(set) lazy var clients: ClientTable = ClientTable(loop: self, listener: listener)
    private(set) lazy var desk: OrderDesk = OrderDesk(loop: self, store: store)
    /// What runs when the loop has ended.
    var afterEnd: [() -> Void] = []
    private(set) var isRetiring: Bool = false
    /// When the instance last switched to a cluster that lacks the revisions of the one before.
    private(set) var historyChanged: Int64?

    private let listener: SharedListener
    private let store: GatewayServer.Store
    /// The connections, by their descriptors.
    private var links: [Link?] = []
    private var awake: [Link] = []
    private var timers: TimerHeap<() -> Void, Int64> = TimerHeap()
    /// What follows the work of other threads.
    private var continuations: [UInt64: () -> Void] = [:]
    private var isRunning: Bool = true

    init(
        _ setup: Setup, bounds: GatewayBounds, listener: SharedListener, mailbox: Mailbox, logger: Logger,
        store: @escaping GatewayServer.Store
    ) {
        (self.setup, self.bounds, self.listener, self.mailbox, self.store) = (setup, bounds, listener, mailbox, store)
        self.logger = logger
    }

    var configuration: GatewayConfiguration { setup.configuration }

    /// Counts the switches to a cluster that lacks the revisions of the one before.
    var history: Int { cluster.history }

    /// Serves until `stop()`.
    func run() {
        lodestone_set_thread_name("gateway")
        configureParts()
        cluster.start()
        clients.listen()
        tick()
        var events: [Poller.Event] = []
        while isRunning {
            finishTurn()
            guard isRunning else { break }
            let hasLetters = mailbox.poller.wait(milliseconds: timeout, into: &events)
            now = .monotonic
            for event in events { handle(event) }
            if hasLetters { for letter in mailbox.take() { letter(self) } }
        }
        clients.stopListening()
        cluster.retire()
        for link in links { link?.close() }
        flush()
        desk.close()
        mailbox.close()
        for work in afterEnd { work() }
    }

    /// Runs `work` in the first turn after `instant`.
    func at(_ instant: Int64, _ work: @escaping () -> Void) { timers.insert(work, at: instant) }

    /// Runs work that may block on another thread, and gives its result to `use` on this one.
    func elsewhere<Value: Sendable>(_ work: @escaping @Sendable () -> Value, then use: @escaping (Value) -> Void) {
        let (id, result) = (calls.nextID(), Outcome<Value>())
        continuations[id] = { if let value = result.value.withLock({ $0 }) { use(value) } }
        DetachedThread.start { [mailbox] in
            let value = work()
            result.value.withLock { $0 = value }
            mailbox.post { $0?.continuations.removeValue(forKey: id)?() }
        }
    }

    /// Begins a call whose answer goes to `sink`.
    func begin(peer: Peer, sink: any CallSink) -> Call { Call(loop: self, peer: peer, sink: sink) }

    /// Uses another configuration, and `members` in place of the present ones if it has another cluster.
    func use(_ next: Setup, members: MemberSet?) {
        let former = configuration
        setup = next
        configureParts()
        clients.verifyAgain(after: former)
        guard let members else { return cluster.update(next.configuration.cluster, next.credentials) }
        let old = cluster
        members.generation = old.generation + 1
        members.history = old.history
        if !members.settings.continuesHistory || members.settings.epoch != former.cluster.epoch + 1 {
            members.history += 1
            historyChanged = now
        }
        cluster = members
        dispatcher.leaveCluster()
        old.retire()
        logger.info("Another cluster gets the requests", ["cluster": .text(members.settings.name)])
    }

    func retire() {
        guard !isRetiring else { return }
        isRetiring = true
        clients.retire()
        calls.forEach { $0.retire() }
        at(now + 10 * .second) { [unowned self] in stop() }
    }

    func stop() { isRunning = false }

    /// The answer to `/health`, in the form of etcd's.
    func health() -> (isHealthy: Bool, body: String) {
        let reason =
            if isRetiring {
                "the gateway is stopping"
            } else if dispatcher.hold?.phase == .sealed {
                "the gateway serves no request until the controller ends the cut-over"
            } else {
                cluster.members.contains { $0.view.serves } ? "" : "the gateway reaches no member with a leader"
            }
        return (reason.isEmpty, #"{"health":"\#(reason.isEmpty)","reason":"\#(reason)"}"#)
    }

    func metrics() -> String { recorder.metrics(self) }

    func register(_ link: Link, for interest: Interest) {
        let index = Int(link.descriptor)
        if index >= links.count { links += repeatElement(nil, count: index + 1 - links.count) }
        links[index] = link
        watch(link.descriptor, for: interest)
    }

    /// Closes the socket of a connection.
    func unregister(_ link: Link) {
        forget(link.descriptor)
        links[Int(link.descriptor)] = nil
        _ = Glibc.close(link.descriptor)
    }

    func watch(_ descriptor: Int32, for interest: Interest) {
        mailbox.poller.watch(descriptor, tag: 0, reads: interest.reads, writes: interest.writes)
    }

    /// Stops watching a descriptor; closing it is not enough while another process has a copy.
    func forget(_ descriptor: Int32) { mailbox.poller.forget(descriptor) }

    func flushLater(_ link: Link) { awake.append(link) }

    private func configureParts() {
        limiter.configure(configuration.limits, now: now)
        recorder.configure(configuration)
        dispatcher.configure(configuration)
        tokens.configure(configuration)
    }

    /// The milliseconds until the next timer.
    private var timeout: Int32 {
        let next = min(timers.earliest ?? .max, limiter.nextDeadline() ?? .max, now + .second)
        return Int32((max(next - now, 0) + .millisecond - 1) / .millisecond)
    }

    private func handle(_ event: Poller.Event) {
        let index = Int(event.descriptor)
        if index < links.count, let link = links[index] {
            link.handle(isReadable: event.isReadable || event.isBroken)
        } else {
            clients.accept()
        }
    }

    private func finishTurn() {
        while let work = timers.takeDue(at: now) { work() }
        repeat {
            dispatcher.finishTurn()
            if calls.bufferedBytes > bounds.bufferedBytes { calls.shed(to: bounds.bufferedBytes * 3 / 4, loop: self) }
            flush()
        } while dispatcher.needsReview
        desk.finishTurn()
        if isRetiring, clients.count == 0 { stop() }
    }

    private func flush() {
        // Writing to one connection can wake another.
        var index = 0
        while index < awake.count {
            let link = awake[index]
            link.flush()
            index += 1
        }
        awake.removeAll(keepingCapacity: true)
    }

    private func tick() {
        calls.forEach { $0.tick() }
        if isRetiring { calls.forEach { $0.retire() } }
        clients.tick()
        cluster.tick()
        recorder.tick(self)
        at(now + .second) { [unowned self] in tick() }
    }
}

/// The result of work on another thread.
private final class Outcome<Value: Sendable>: Sendable {
    let value: Mutex<Value?> = Mutex(nil)
}
