import Model
import Traffic

/// Performs the orders of the controller, one after another, and answers each with a report.
///
/// Certificates are loaded and configurations stored on another thread, so that no call waits for the disk.
final class OrderDesk {
    typealias Reply = (GatewayReport) -> Void

    /// The answer of an instance whose loop has ended.
    static var stopped: GatewayReport {
        var report = GatewayReport()
        report.refusal = "the instance has stopped"
        return report
    }

    private unowned let loop: GatewayLoop
    private let store: GatewayServer.Store
    private var queue: [(order: GatewayOrder, reply: Reply)] = []
    /// The order that waits for the other thread.
    private var current: Reply?
    /// The orders that are performed, and whose answer waits until their effect is complete.
    private var pending: [(order: GatewayOrder, until: Int64, reply: Reply)] = []
    /// The cluster that a cut-over will probably switch to.
    private var prepared: (members: MemberSet, until: Int64)?

    init(loop: GatewayLoop, store: @escaping GatewayServer.Store) { (self.loop, self.store) = (loop, store) }

    func take(_ order: GatewayOrder, reply: @escaping Reply) {
        guard !order.isQuestion else { return reply(report(for: order)) }
        queue.append((order, reply))
        proceed()
    }

    /// Answers the orders whose effect is complete, or whose patience has ended.
    func finishTurn() {
        guard !pending.isEmpty else { return }
        let waiting = pending
        pending = []
        for entry in waiting {
            let isComplete = isComplete(entry.order)
            guard isComplete || entry.until <= loop.now else {
                pending.append(entry)
                continue
            }
            let isRefused = entry.order.action == .prepare && prepared?.members.routes.primary == nil
            entry.reply(report(for: entry.order, refusal: isRefused ? preparationProblem : nil))
        }
    }

    /// Answers all open orders, because the loop has ended.
    func close() {
        for reply in queue.map(\.reply) + pending.map(\.reply) { reply(Self.stopped) }
        current?(Self.stopped)
        prepared?.members.retire()
        (queue, pending, current, prepared) = ([], [], nil, nil)
    }

    private func proceed() {
        while current == nil, !queue.isEmpty {
            let (order, reply) = queue.removeFirst()
            perform(order, reply: reply)
        }
    }

    private func perform(_ order: GatewayOrder, reply: @escaping Reply) {
        // The successor does not know this process's orders, so the controller must not rely on them.
        guard !loop.isRetiring else { return reply(report(for: order, refusal: "the instance is stopping")) }
        let now = loop.now
        switch order.action {
        case .report, .traffic, .reads, .leases: reply(report(for: order))
        case .configure: configure(order, reply: reply)
        case .prepare: prepare(order, reply: reply)
        case .seal: seal(order, reply: reply)
        case .release: release(order, reply: reply)
        case .drain:
            loop.dispatcher.change { $0.beginDrain(order, now: now) }
            answerLater(order, reply: reply)
        case .hold:
            let refusal = loop.dispatcher.change { $0.beginHold(order, now: now) }
            if refusal == nil { answerLater(order, reply: reply) } else { reply(report(for: order, refusal: refusal)) }
        }
    }

    private func configure(_ order: GatewayOrder, reply: @escaping Reply) {
        guard let wanted = order.configuration else {
            return reply(report(for: order, refusal: "the order has no configuration"))
        }
        let present = loop.configuration
        let (next, isSwitch) = present.followed(by: wanted)
        guard next != present else { return reply(report(for: order)) }
        guard (next.address, next.port) == (present.address, present.port) else {
            return reply(report(for: order, refusal: "the address and the port of an instance cannot change"))
        }
        load(next, stores: true, for: order, reply: reply) { [unowned self] setup in
            loop.use(setup, members: isSwitch ? members(for: setup) : nil)
            if isSwitch { prepared = nil }
            reply(report(for: order))
        }
    }

    private func prepare(_ order: GatewayOrder, reply: @escaping Reply) {
        guard let cluster = order.cluster else { return reply(report(for: order, refusal: "the order has no cluster")) }
        var next = loop.configuration
        next.cluster = cluster
        load(next, stores: false, for: order, reply: reply) { [unowned self] setup in
            let members = members(for: setup)
            members.expect(loop.cluster.usedIdentities)
            let until = loop.now + order.patience.clampedNanoseconds + 60 * .second
            prepared = (members, until)
            loop.at(until) { [unowned self] in
                guard let prepared, prepared.until <= loop.now else { return }
                prepared.members.retire()
                self.prepared = nil
            }
            answerLater(order, reply: reply)
        }
    }

    /// The prepared members if they are those of the cluster, else new ones.
    private func members(for setup: Setup) -> MemberSet {
        let cluster = setup.configuration.cluster
        if let members = prepared?.members, members.isOf(cluster) {
            members.update(cluster, setup.credentials)
            return members
        }
        prepared?.members.retire()
        let members = MemberSet(cluster, setup.credentials, loop: loop)
        members.start()
        return members
    }

    private func seal(_ order: GatewayOrder, reply: @escaping Reply) {
        // The seal holds before it is stored, so that the hold cannot expire in between.
        if let refusal = loop.dispatcher.change({ $0.seal(order.id) }) {
            return reply(report(for: order, refusal: refusal))
        }
        var next = loop.configuration
        next.seal = order.id
        guard next != loop.configuration else { return reply(report(for: order)) }
        let undo = { [unowned self] in
            if loop.configuration.seal == nil { loop.dispatcher.change { $0.release(order.id) } }
        }
        load(next, stores: true, for: order, reply: reply, undo: undo) { [unowned self] setup in
            loop.use(setup, members: nil)
            reply(report(for: order))
        }
    }

    private func release(_ order: GatewayOrder, reply: @escaping Reply) {
        var next = loop.configuration
        guard next.seal == order.id else {
            loop.dispatcher.change { $0.release(order.id) }
            return reply(report(for: order))
        }
        next.seal = nil
        load(next, stores: true, for: order, reply: reply) { [unowned self] setup in
            loop.use(setup, members: nil)
            loop.dispatcher.change { $0.release(order.id) }
            reply(report(for: order))
        }
    }

    /// Loads and stores a configuration on another thread; a failure calls `undo` and refuses the order.
    private func load(
        _ next: GatewayConfiguration, stores: Bool, for order: GatewayOrder, reply: @escaping Reply,
        undo: (() -> Void)? = nil, then use: @escaping (Setup) -> Void
    ) {
        current = reply
        var former = loop.setup
        if let members = prepared?.members, members.isOf(next.cluster) {
            former.credentials = members.credentials
        }
        loop.elsewhere { [former, store] in
            Result { () throws(GatewayError) -> Setup in
                let setup = try Setup(next, former: former)
                do {
                    if stores { try store(next) }
                } catch {
                    throw GatewayError("the instance cannot store its configuration (\(error))")
                }
                return setup
            }
        } then: { [unowned self] result in
            current = nil
            switch result {
            case .success(let setup): use(setup)
            case .failure(let error):
                undo?()
                reply(report(for: order, refusal: error.description))
            }
            proceed()
        }
    }

    private func answerLater(_ order: GatewayOrder, reply: @escaping Reply) {
        let until = loop.now + order.patience.clampedNanoseconds
        pending.append((order, until, reply))
        loop.at(until) {}
    }

    private func isComplete(_ order: GatewayOrder) -> Bool {
        switch order.action {
        case .prepare: return prepared.map { $0.members.routes.primary != nil } ?? true
        case .drain: return loop.dispatcher.drain.map { $0.id != order.id || $0.phase != .beginning } ?? true
        default: return loop.dispatcher.hold.map { $0.id != order.id || $0.phase != .beginning } ?? true
        }
    }

    private var preparationProblem: String {
        let problems = prepared?.members.members.map { "\($0.name): \($0.problem ?? "it has no leader")" } ?? []
        return "the instance reaches no member with a leader (\(problems.joined(separator: "; ")))"
    }

    func report(for order: GatewayOrder, refusal: String? = nil) -> GatewayReport {
        var report = GatewayReport()
        let cluster = loop.cluster
        report.refusal = refusal ?? ""
        report.startTime = loop.startTime
        (report.cluster, report.epoch) = (cluster.settings.name, cluster.settings.epoch)
        report.leader = cluster.leader.flatMap { $0.rejection == nil ? $0.name : nil } ?? ""
        report.reachable = cluster.members.filter { $0.view.health == .up }.map(\.name)
        for member in cluster.members { report.problems[member.name] = member.problem ?? member.rejection }
        report.connections = loop.clients.count
        report.sinceLastClient = loop.clients.lastDeparture.map { .seconds((loop.now - $0) / .second) }
        if order.action == .leases {
            report.renewedLeases = loop.renewals.ask(at: loop.now).map { LeaseID(signed: $0).text }
        }
        loop.calls.forEach { call in
            report.calls += 1
            report.watches += call.relay?.watchCount ?? 0
        }
        report.waiting = loop.dispatcher.waitingCount
        report.bufferedBytes = loop.calls.bufferedBytes
        (report.hold, report.drain) = (loop.dispatcher.hold, loop.dispatcher.drain)
        report.limits = loop.limiter.report(now: loop.now)
        loop.recorder.complete(&report, for: order, loop: loop)
        return report
    }
}

extension GatewayConfiguration {
    /// The configuration that an instance uses after the controller has sent `wanted`, and whether the cluster changes.
    ///
    /// It keeps what the controller may not know: a later cluster, and a seal.
    func followed(by wanted: GatewayConfiguration) -> (next: GatewayConfiguration, isSwitch: Bool) {
        var next = wanted
        if wanted.cluster.epoch < cluster.epoch { next.cluster = cluster }
        let isSwitch = next.cluster.epoch > cluster.epoch
        next.seal = isSwitch ? nil : seal
        return (next, isSwitch)
    }
}
