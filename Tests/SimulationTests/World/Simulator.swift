import Model

@testable import Plans

/// One life of the whole: the world, its faults, the records and the controller, each acting when it is due.
final class Simulator {
    let life: Life
    let world: World
    let faults: Faults
    let store: RecordStore
    let controller: ControllerModel
    /// One for each name that a record has had.
    private(set) var clusters: [SimulatedCluster] = []
    private(set) lazy var gateways = SimulatedGateways(self)
    /// How many steps ``settle(with:)`` may take.
    var patience = 600
    private var activities: [any Activity] = []

    init(_ life: Life, hosts: Int, isControllerOnLoopback: Bool = false) {
        self.life = life
        world = World(life, hosts: hosts, isControllerOnLoopback: isControllerOnLoopback)
        faults = Faults(world)
        store = RecordStore(in: life)
        controller = ControllerModel(world, store)
        store.clusters.watch { [unowned self] old, new in
            if old == nil, let new { _ = cluster(new.metadata.name) }
        }
        controller.clusters.loop.didStore = { [unowned self] in cluster($0.metadata.name).check($0, since: $1) }
        add(gateways)
    }

    /// Begins with the record of one cluster.
    convenience init(_ life: Life, hosts: Int, _ configure: (inout EtcdCluster) -> Void) {
        self.init(life, hosts: hosts)
        addCluster("orders", configure)
    }

    /// Adds something that acts beside the controller.
    func add(_ activity: some Activity) { activities.append(activity) }

    // MARK: Clusters

    /// The first cluster.
    var main: SimulatedCluster { clusters[0] }

    /// The cluster of a name, which may get its record later.
    func cluster(_ name: String) -> SimulatedCluster {
        for cluster in clusters where cluster.name == name { return cluster }
        let cluster = SimulatedCluster(name, controller)
        clusters.append(cluster)
        return cluster
    }

    /// Stores the record of a new cluster.
    @discardableResult
    func addCluster(_ name: String, _ configure: (inout EtcdCluster) -> Void = { _ in }) -> SimulatedCluster {
        var record = EtcdCluster()
        record.metadata = ObjectMeta(name: name)
        (record.spec.size, record.spec.version) = (3, "3.5.30")
        configure(&record)
        store.clusters.create(record)
        life.note(
            "\(name): \(record.spec.size ?? 0) members of etcd \(record.spec.version ?? ""), \(world.hosts.count) hosts"
        )
        return cluster(name)
    }

    /// Stores the record of a cluster of one member that inherits the data and the settings of a backup.
    func addCopy(of backup: EtcdBackup) -> SimulatedCluster {
        addCluster("copy") { cluster in
            var restore = ClusterRestore()
            (restore.backupRef, restore.inherit) = (LocalReference(name: backup.metadata.name), true)
            (cluster.spec.size, cluster.spec.restore) = (1, restore)
        }
    }

    /// Starts members that others run, and stores a record with their endpoints.
    @discardableResult
    func addImportedCluster(_ name: String, size: Int = 1, _ configure: (inout EtcdCluster) -> Void = { _ in })
        -> SimulatedCluster
    {
        var record = EtcdCluster()
        record.metadata = ObjectMeta(name: name)
        record.spec.provider = .imported
        record.spec.endpoints = world.startForeignMembers(size, of: name)
        configure(&record)
        store.clusters.create(record)
        return cluster(name)
    }

    // MARK: Time

    /// Advances the clock to the next thing that is due, but not beyond `end`, and lets it happen.
    func step(upTo end: Timestamp? = nil) {
        let own = earlier(world.nextEvent, faults.nextEnd)
        var next = earlier(earlier(own, controller.nextEvent), end)
        for activity in activities { next = earlier(next, activity.nextEvent) }
        life.advance(by: min(max(next.map { $0 - life.now } ?? .seconds(120), .milliseconds(10)), .seconds(120)))
        if let own, own <= life.now {
            faults.end()
            world.tick()
            controller.endRest()
        }
        for cluster in clusters { cluster.work() }
        controller.work()
        for record in store.clusters.all { controller.restores.admitClients(of: record) }
        for activity in activities { activity.work() }
    }

    func run(steps: Int) {
        for _ in 0..<steps where !life.hasFailed { step() }
    }

    func run(for time: Duration) {
        let end = life.now + time
        while life.now < end, !life.hasFailed { step(upTo: end) }
    }

    /// Runs until something is true; false if it is not within a number of steps.
    @discardableResult
    func run(atMost steps: Int, until isDone: () -> Bool) -> Bool {
        for _ in 0..<steps where !life.hasFailed {
            if isDone() { return true }
            step()
        }
        return false
    }

    // MARK: The end

    /// How the world or a status differs from the specs; nil if it does not.
    var gap: String? {
        for cluster in clusters where cluster.isAwaited {
            if let gap = cluster.gap { return "\(cluster.name): \(gap)" }
        }
        return controller.gap ?? activities.lazy.compactMap(\.gap).first
    }

    /// Ends all faults, and requires that the specs are reached; `help` is a user who follows the status.
    func settle(with help: () -> Void = {}) {
        life.note("all faults end")
        faults.end(all: true)
        controller.mishaps = ControllerModel.Mishaps()
        let intact = world.homes.filter { $0.data != nil && store.clusters[$0.cluster]?.isDrill != true }
        var lastGap = ""
        // The only member of a cluster is restarted after it has hung for 15 minutes, with about a step each second.
        let hangs = world.homes.contains { $0.process?.hangs ?? false }
        let isReached = run(atMost: patience + (hangs ? 1500 : 0)) {
            help()
            guard let gap else { return true }
            if gap != lastGap { life.note("not yet: \(gap)") }
            lastGap = gap
            return false
        }
        guard !life.hasFailed || isReached else { return }
        life.require(isReached, .converges, gap ?? "")
        life.count("the spec is reached")
        for cluster in clusters where cluster.isAwaited { cluster.requireWorkingPassword() }
        // The data in a Pod ends with the quarantine of its claim.
        for home in intact where store.clusters[home.cluster] == nil && !home.host.isPod {
            life.require(home.data != nil, .quarantined, "the data of \(home.name) is gone after the deletion")
            if world.homes.contains(where: { $0 === home }) { life.count("an orphan keeps its data") }
        }
    }
}
