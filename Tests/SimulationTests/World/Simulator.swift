import Model

@testable import Plans

/// One cluster over time: the world, its faults and the controller, each acting when it is due.
final class Simulator {
    let life: Life
    let world: World
    let faults: Faults
    let controller: ControllerModel
    /// Kubernetes and the loops around it, if the cluster can use a pool.
    var pools: PoolModel?

    /// Stores the record of a new cluster.
    init(_ life: Life, hosts: Int, _ configure: (inout EtcdCluster) -> Void) {
        self.life = life
        world = World(life, hosts: hosts)
        faults = Faults(world)
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders", namespace: "default")
        (cluster.metadata.uid, cluster.metadata.generation) = ("uid-1", 1)
        cluster.metadata.creationTimestamp = life.now
        (cluster.spec.size, cluster.spec.version) = (3, "3.5.30")
        configure(&cluster)
        controller = ControllerModel(world, cluster)
        life.note("\(cluster.spec.size ?? 0) members of etcd \(cluster.spec.version ?? "") on \(hosts) hosts")
    }

    /// The etcd cluster of the stored record.
    var raft: Raft? { controller.record.flatMap(world.raft(of:)) }

    /// Advances the clock to the next thing that is due, and lets it happen.
    func step() {
        let own = [world.nextEvent, faults.nextEnd].compactMap(\.self).min()
        let next =
            [own, controller.nextEvent, pools?.nextEvent, life.now + .seconds(120)].compactMap(\.self).min() ?? life.now
        life.advance(by: max(next - life.now, .milliseconds(10)))
        if let own, own <= life.now {
            faults.end()
            world.tick()
            controller.endQuietTime()
        }
        world.clients.work(in: world)
        controller.work()
        pools?.work()
    }

    func run(steps: Int) {
        for _ in 0..<steps where !life.hasFailed { step() }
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

    /// Ends all faults, and requires that the spec is reached; `help` is a user who follows the status.
    func settle(with help: () -> Void = {}) {
        life.note("all faults end")
        faults.end(all: true)
        controller.mishaps = ControllerModel.Mishaps()
        let intact = world.homes.filter { $0.data != nil }
        let isReached = run(atMost: pools == nil ? 600 : 1500) {
            help()
            return gap == nil
        }
        guard !life.hasFailed || isReached else { return }
        life.require(isReached, .converges, gap ?? "")
        life.count("the spec is reached")
        // The data in a Pod ends with the quarantine of its claim.
        for home in intact where controller.record == nil && !home.host.isPod {
            life.require(home.data != nil, .quarantined, "the data of \(home.name) is gone after the deletion")
            if world.homes.contains(where: { $0 === home }) { life.count("an orphan keeps its data") }
        }
    }

    /// Whether a deleted cluster had removed this member while its host was away.
    ///
    /// The controller reports such a home as `OrphanMembers`, and leaves it to a person.
    private func isOrphan(_ home: Home) -> Bool {
        guard let deleted = controller.deleted, home.host.hasBeenSilent, let data = home.data else { return false }
        return data.raft[data.id] == nil
            && !deleted.hostedMembers.contains { world.home(of: $0, in: deleted) === home }
    }

    /// How the world or the status differs from the spec; nil if it does not.
    var gap: String? { gapOfMembers ?? pools?.gap }

    private var gapOfMembers: String? {
        guard let cluster = controller.record else {
            return world.homes.first { $0.data != nil && $0.host.answers && !isOrphan($0) }.map {
                "\($0.name) is left after the deletion"
            }
        }
        let (spec, status) = (cluster.spec, cluster.status)
        if cluster.metadata.deletionTimestamp != nil { return "the record is not deleted" }
        if spec.hibernated {
            guard status.phase == .hibernated else { return "the cluster is \(status.phase.rawValue), not hibernated" }
            let homes = cluster.hostedMembers.compactMap { world.home(of: $0, in: cluster) }.filter(\.host.answers)
            return homes.first { $0.process != nil }.map { "\($0.name) runs" }
        }
        guard status.phase == .running else { return "the cluster is \(status.phase.rawValue)" }
        let progress = status.conditions[.progressing]
        guard progress?.reason == "UpToDate", status.observedGeneration == cluster.metadata.generation else {
            return "Progressing: \(progress?.message ?? "")"
        }
        if status.operation?.state == .running || cluster.metadata.annotations[EtcdCluster.operationKey] != nil {
            return "the operation has not ended"
        }
        guard let raft, raft.voters.count == spec.size, raft.state.alarms.isEmpty,
            raft.state.members.count - raft.voters.count == spec.learners?.count ?? 0
        else {
            return "etcd has \(raft?.state.members.count ?? 0) members and \(raft?.state.alarms.count ?? 0) alarms"
        }
        for member in raft.state.members where member.isLearner {
            guard let home = raft.home(of: member.id), let settings = home.process?.launch.settings,
                (settings.version, settings.args) == (spec.version, spec.args), !home.host.isDrained,
                settings.tls == (cluster.appliedTLS == nil ? .off : .required),
                status.conditions[.learnersReady]?.status == .true
            else { return "the learner \(member.name) does not follow as the spec says" }
        }
        for member in raft.voters {
            guard let home = raft.home(of: member.id), home.serves, let launch = home.process?.launch else {
                return "\(member.name) does not serve"
            }
            let settings = launch.settings
            guard (settings.version, settings.args, settings.quota) == (spec.version, spec.args, spec.storage.quota),
                settings.tls == (cluster.appliedTLS == nil ? .off : .required), !launch.isFenced, !home.host.isDrained
            else { return "\(member.name) does not run as the spec says" }
        }
        let left = world.homes.first { home in
            home.host.answers && home.data != nil && !raft.connected.contains { $0 === home }
        }
        return left.map { "the data of \($0.name) on \($0.host.name) is not in quarantine" }
    }
}
