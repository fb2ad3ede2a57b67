import Model

@testable import Plans

/// Two clients that contend for a lock during a migration, and the leases that its replications copy.
final class LockClients: Activity {
    final class Client {
        /// The cluster whose addresses it has; nil for those of a gateway.
        var cluster: String?
        var isDead = false
        fileprivate var lease: Int64 = 0
        fileprivate var nextTurn = Life.start
        fileprivate var login = "old"
        /// Until when the lock is confirmed to it.
        fileprivate(set) var holdsUntil = Life.start

        init(at cluster: String?) { self.cluster = cluster }
    }

    let holder: Client
    let contender: Client
    /// Whether the holder may learn that its lease has ended, as it does if it was cut off for that long.
    var mayLoseLease = false
    private unowned let story: MigrationStory

    init(_ story: MigrationStory, holder: Client, contender: Client) {
        (self.story, self.holder, self.contender) = (story, holder, contender)
    }

    private var life: Life { story.life }
    private var model: MigrationModel { story.controller.migrations }

    var nextEvent: Timestamp? { life.now + .seconds(1) }

    func work() {
        replicate()
        for name in ["old", "new"] where raft(name)?.state.alarms.isEmpty == true {
            model.lessors[name]?.expire(at: life.now)
        }
        for client in [holder, contender] where !client.isDead && client.nextTurn <= life.now { act(client) }
        life.require(
            min(holder.holdsUntil, contender.holdsUntil) <= life.now, .oneHolder,
            "one client holds it at \(holder.login), and one at \(contender.login)")
    }

    private func raft(_ name: String) -> Raft? { name == "old" ? story.source : story.new.raft }

    private func replicate() {
        guard let migration = story.migration else { return }
        let (now, first, second) = (life.now, model.jobs(of: migration), story.back.map(model.jobs))
        var (old, new) = (model.lessors["old"] ?? Lessor(), model.lessors["new"] ?? Lessor())
        // Any other state of the destination fails the proof.
        if !migration.status.phase.isOver {
            new = Lessor(ends: old.ends.mapValues { _ in now + Lessor.timeToLive }, owner: old.owner)
        }
        let follows = second?.runs(.follow) == true && story.back?.status.phase.isOver == false
        if follows {
            old = Lessor(
                ends: new.ends.reduce(into: [:]) { $0[$1.key] = old.ends[$1.key] ?? now + Lessor.timeToLive },
                owner: new.owner)
        }
        if follows || first.runs(.keepSourceLeases) {
            old.renew(old.ends.keys.filter { first.claims[$0] ?? now <= now }, at: now)
        }
        model.lessors = ["old": old, "new": new]
    }

    private func act(_ client: Client) {
        let instance = client.cluster == nil ? life.pick(story.simulator.world.gateways) : nil
        guard instance?.isSealed != true, let name = client.cluster ?? instance?.cluster.name, let raft = raft(name),
            raft.hasQuorum
        else { return }
        guard client.login == name else {
            // A login can wait behind those of other clients for longer than a lease lives.
            (client.login, client.nextTurn) = (name, life.now + .seconds(instance == nil ? 0 : life.either(0, 25)))
            return life.count(
                instance == nil ? "a client moves" : "a client logs in", "a client of the lock reaches \(name)")
        }
        var lessor = model.lessors[name] ?? Lessor()
        let canWrite = raft.state.alarms.isEmpty && instance?.holdsWrites != true
        if lessor.renew([client.lease], at: life.now).isEmpty {
            life.require(
                client.lease == 0 || client === contender || mayLoseLease, .leasesKept,
                "the holder's lease has ended at \(name)")
            guard canWrite else { return }
            client.lease = Int64(life.serialNumber())
            lessor.ends[client.lease] = life.now + Lessor.timeToLive
        }
        if instance != nil { model.gatewayLeases.insert(client.lease) }
        if lessor.owner == nil, canWrite { lessor.owner = client.lease }
        client.holdsUntil = lessor.owner == client.lease ? life.now + Lessor.timeToLive : life.now
        client.nextTurn = life.now + .seconds(life.draw(3...7))
        model.lessors[name] = lessor
    }
}
