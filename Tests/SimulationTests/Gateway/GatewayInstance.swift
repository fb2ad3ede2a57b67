import Model

/// An instance of a gateway on a host: its stored configuration, and its process, which takes orders like `OrderDesk`.
///
/// The cluster and a seal are stored, so they outlive the process. A hold does not. Drains are not modelled.
final class GatewayInstance {
    private struct Process {
        let pid: Int64
        let startTime: Timestamp
        var hold: GatewayPause?
        /// Nil unless the hold can expire.
        var holdEnd: Timestamp?
        /// The holds that no late order can begin again.
        var endedHolds: Set<String> = []
    }

    private static let fullDisk = "the instance cannot store its configuration"

    /// Its name on the host.
    let key: String
    let name: String
    let gateway: String
    unowned let host: Host
    /// Whether the controller does not reach it, although clients do.
    var isCutOff = false
    /// In percent of the holds: the cut-over takes longer than the hold, or more rarely, writes stay under way.
    var slowHolds = 0
    private(set) var cluster: GatewayCluster

    private unowned let world: World
    private var seal: String?
    private var process: Process?
    private var lateOrders: [(time: Timestamp, order: GatewayOrder)] = []

    init(
        _ status: GatewayInstanceStatus, of gateway: EtcdGateway, serving cluster: GatewayCluster, on host: Host,
        in world: World
    ) {
        (name, key, self.gateway) = (status.name, gateway.key(of: status), gateway.metadata.name)
        (self.cluster, self.host, self.world) = (cluster, host, world)
        start()
    }

    private var life: Life { world.life }

    var isRunning: Bool { process != nil }
    var isSealed: Bool { seal != nil }
    var holdsWrites: Bool { [.beginning, .complete, .sealed].contains(process?.hold?.phase) }
    /// The member that gets the requests of clients now.
    var member: Home? { isRunning ? servingMember(of: cluster) : nil }
    var raft: Raft? { member?.data?.raft }

    private func servingMember(of cluster: GatewayCluster) -> Home? {
        guard host.isOnline else { return nil }
        return cluster.members.lazy.compactMap { self.world.listener(at: $0.endpoint) }
            .first { $0.serves && $0.data?.raft.id.text == cluster.clusterID }
    }

    // MARK: The process

    /// Replaces the process with one that knows only what is stored.
    func start() {
        process = Process(pid: Int64(life.serialNumber()), startTime: life.now)
        if let seal { setHold(seal, .sealed) }
    }

    func stop() {
        process = nil
        lateOrders = []
    }

    var nextEvent: Timestamp? { lateOrders.map(\.time).reduce(process?.holdEnd, earlier) }

    /// Lets its host start it, a hold expire, and late orders arrive.
    func work() {
        if process == nil, host.trouble == nil { start() }
        if let end = process?.holdEnd, let id = process?.hold?.id, end <= life.now {
            life.count("hold expired", "the hold of \(name) expires")
            setHold(id, .expired)
        }
        let due = lateOrders.filter { $0.time <= life.now }
        lateOrders.removeAll { $0.time <= life.now }
        for (_, order) in due {
            life.count("late order", "\(order.action) \(order.id) arrives at \(name)")
            _ = obey(order)
        }
    }

    // MARK: Orders

    func deliver(_ order: GatewayOrder, at time: Timestamp) { lateOrders.append((time, order)) }

    /// Nil if no process runs.
    func obey(_ order: GatewayOrder) -> GatewayReport? {
        guard isRunning else { return nil }
        var report = GatewayReport()
        report.refusal = perform(order) ?? ""
        (report.pid, report.startTime, report.hold) = (process?.pid, process?.startTime, process?.hold)
        (report.cluster, report.epoch) = (cluster.name, cluster.epoch)
        report.leader = raft.flatMap { $0[$0.leader]?.name } ?? ""
        return report
    }

    /// Returns the refusal, if there is one.
    private func perform(_ order: GatewayOrder) -> String? {
        switch order.action {
        case .report, .traffic, .reads, .leases, .drain: nil
        case .configure: order.configuration.map { configure($0.cluster) } ?? "the order has no configuration"
        case .prepare:
            order.cluster.flatMap(servingMember) == nil ? "the instance reaches no member with a leader" : nil
        case .hold: hold(order)
        case .seal: seal(order.id)
        case .release: release(order.id)
        }
    }

    private func configure(_ wanted: GatewayCluster) -> String? {
        guard wanted.epoch >= cluster.epoch, wanted != cluster else { return nil }
        guard !host.isDiskFull else { return Self.fullDisk }
        if wanted.epoch > cluster.epoch {
            life.count("an instance switches", "\(name) switches to \(wanted.name) with the epoch \(wanted.epoch)")
            seal = nil
            if holdsWrites, let id = process?.hold?.id { setHold(id, .released) }
        }
        cluster = wanted
        return nil
    }

    private func hold(_ order: GatewayOrder) -> String? {
        guard let process, process.hold?.id != order.id else { return nil }
        guard !isSealed else { return "another hold is sealed" }
        guard !process.endedHolds.contains(order.id) else { return "the hold has ended" }
        if let former = process.hold { self.process?.endedHolds.insert(former.id) }
        setHold(order.id, life.chance(slowHolds / 8) ? .beginning : .complete)
        self.process?.holdEnd =
            life.now + (life.chance(slowHolds) ? .milliseconds(200) : order.duration ?? .seconds(60))
        return nil
    }

    private func seal(_ id: String) -> String? {
        guard process?.hold?.id == id, holdsWrites else { return "the hold has ended" }
        guard isSealed || !host.isDiskFull else {
            setHold(id, .released)
            return Self.fullDisk
        }
        seal = id
        setHold(id, .sealed)
        return nil
    }

    private func release(_ id: String) -> String? {
        if seal == id {
            guard !host.isDiskFull else { return Self.fullDisk }
            seal = nil
        }
        if process?.hold?.id != id {
            process?.endedHolds.insert(id)
        } else if holdsWrites {
            setHold(id, .released)
        }
        return nil
    }

    private func setHold(_ id: String, _ phase: GatewayPause.Phase) {
        var hold = GatewayPause()
        (hold.id, hold.phase) = (id, phase)
        process?.hold = hold
        process?.holdEnd = nil
    }
}
