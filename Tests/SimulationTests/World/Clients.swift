import Model

/// Clients, which use every address that is not fenced, and remember what was acknowledged and what they saw.
final class Clients {
    /// The names of the clusters whose addresses they have.
    var clusters: [String]
    /// In percent of the steps.
    var writeChance = 40
    /// The state after the last write that was acknowledged.
    private(set) var acknowledged = Keyspace()
    /// The state that was last read at each address.
    private(set) var seen: [String: Keyspace] = [:]
    /// How many acknowledged writes the controller has stated as lost, at most; `.max` if it said that this is unknown.
    var statedLoss = 0
    /// Whether a user has asked for revisions that go back.
    var acceptsLowerRevisions = false
    private let world: World
    private let life: Life

    init(of cluster: String, in world: World) { (clusters, self.world, life) = ([cluster], world, world.life) }

    /// Reads at every address that serves, and may write at one.
    func work() {
        let serving = world.homes.filter { $0.servesClients && clusters.contains($0.cluster) }
        guard let raft = life.pick(serving)?.data?.raft else { return }
        for home in serving { read(at: home) }
        if life.chance(writeChance) { write(to: raft) }
    }

    /// Returns whether the write was acknowledged; an alarm rejects it.
    @discardableResult
    func write(to raft: Raft) -> Bool {
        guard raft.state.alarms.isEmpty else {
            raft.lastRejection = life.now
            return false
        }
        let number = life.serialNumber()
        raft.commit { state in
            state.keys.writes.append(number)
            state.keys.revision += 1
        }
        acknowledged = raft.state.keys
        life.count("write")
        return true
    }

    func read(at home: Home) {
        guard let keys = home.data?.raft.state.keys, let address = home.process?.launch.clientURL else { return }
        if !keys.continues(acknowledged) {
            let lost = keys.lacks(acknowledged)
            life.count("writes are lost", "\(home.name) serves without \(lost) acknowledged writes")
            life.require(
                lost <= statedLoss, .writesKept, "\(home.name) lacks \(lost) writes, and \(statedLoss) were stated")
            (acknowledged, statedLoss) = (keys, 0)
        }
        if let before = seen.updateValue(keys, forKey: address), !keys.continues(before) {
            life.require(
                keys.compactRevision > before.revision || acceptsLowerRevisions, .revisionsRise,
                "\(address) serves another history at revision \(keys.revision); clients saw \(before.revision)")
        }
    }
}
