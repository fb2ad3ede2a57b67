import Model
import Plans

/// A rollout over a `WaveFleet`, with a controller that is killed and users who interfere.
final class WaveWorld: RolloutFleet {
    private static let name = "new"
    private static let tick: Duration = .seconds(30)

    private let life: Life
    private let fleet: WaveFleet
    private let simulator: Simulator
    /// The versions that the rollout has written, by cluster.
    private var writes: [Int: [String]] = [:]
    /// The clusters whose version a user has set.
    private var edited: Set<Int> = []
    /// The wave of each cluster.
    private var waves: [Int: Int] = [:]

    init(clusters: Int, hosts: Int, isBad: Bool, in life: Life) {
        self.life = life
        fleet = WaveFleet(clusters: clusters, hosts: hosts, isBad: isBad, in: life)
        simulator = Simulator(life, hosts: 1)
        var rollout = EtcdRollout()
        rollout.metadata = ObjectMeta(name: Self.name)
        (rollout.spec.selector, rollout.spec.change.version) = (["fleet": "a"], WaveFleet.new)
        rollout.spec.waves = [
            Wave(name: "canary", percent: 1, atOnce: max(1, clusters / 200)),
            Wave(name: "early", percent: 25, atOnce: max(2, clusters / 20)),
            Wave(name: "rest", percent: 100, atOnce: max(6, clusters / 10)),
        ]
        for index in 0..<3 { rollout.spec.waves[index].soak = .seconds(300) }
        rollout.spec.waves[2].approval = true
        simulator.store.rollouts.create(rollout)
        simulator.controller.mishaps.lostWrites = 8
        simulator.controller.onKill(fleet.changeLeader)
        simulator.controller.rollouts.fleet = self
        simulator.controller.rollouts.loop.didStore = { [unowned self] in check($0, since: $1) }
    }

    private var rollout: EtcdRollout { simulator.store.rollouts[Self.name] ?? EtcdRollout() }

    /// Lets the rollout run until it ends or stops; after a stop, the user takes the way back.
    func live() {
        var isStopped = false
        for _ in 0..<600 where !life.hasFailed && !rollout.status.phase.isFinal {
            life.advance(by: Self.tick)
            if life.chance(4) {
                life.count("change of the leader", "another controller leads")
                life.advance(by: life.either(.zero, .zero, .seconds(600)))
                simulator.controller.kill()
            }
            guard simulator.controller.isRunning else { continue }
            fleet.pass(lost: 5)
            interfere()
            simulator.controller.rollouts.loop.wakeAll()
            simulator.controller.work()
            let isSilent =
                rollout.status.message.hasSuffix("not observed recently")
                && rollout.status.stalledTime.map { life.now - $0 > .seconds(900) } ?? false
            if let stop = rollout.status.stop, rollout.status.reason == "NothingObserved" {
                life.require(edited.contains(Self.index(stop.cluster)), .stopsForHarm, stop.message)
                edit { $0.acceptedStop = stop.number }
                continue
            }
            guard !isStopped, rollout.status.phase == .stopped || isSilent else { continue }
            isStopped = true
            life.count("stop \(rollout.status.reason)", rollout.status.message)
            let culprit =
                isSilent
                ? rollout.status.clusters.first { $0.state == .changed && $0.message.hasSuffix("recently") }?.name
                : rollout.status.stop?.cluster
            life.require(
                culprit.flatMap { fleet.clusters[Self.index($0)].harm } != nil, .stopsForHarm,
                "it stopped without harm: \(rollout.status.message)")
            edit { ($0.revert, $0.paused) = (true, false) }
        }
        life.require(rollout.status.phase.isFinal, .converges, "the rollout is at: \(rollout.status.message)")
        life.count(rollout.status.phase.rawValue)
        for entry in rollout.status.clusters {
            let index = Self.index(entry.name)
            let version = fleet.clusters[index].subject.cluster.spec.version
            guard !edited.contains(index) else {
                life.require(version == WaveFleet.other, .editWins, "\(entry.name) has \(version ?? "")")
                life.require(isStopped || entry.state == .edited, .editWins, "\(entry.name) is \(entry.state)")
                continue
            }
            life.require(version == (isStopped ? WaveFleet.old : WaveFleet.new), .converges, "\(entry)")
            life.require(isStopped || fleet.clusters[index].harm == nil, .stopsForHarm, "\(entry.name) is harmed")
        }
    }

    private static func index(_ name: String) -> Int { Int(name.drop { !$0.isNumber }) ?? 0 }

    private func edit(_ change: (inout EtcdRolloutSpec) -> Void) {
        simulator.store.rollouts.edit(Self.name) { change(&$0.spec) }
    }

    private func interfere() {
        if life.chance(20) { fleet.clusters[life.draw(0...fleet.clusters.count - 1)].needsCare = true }
        if rollout.status.reason == "ApprovalNeeded", life.chance(30) { edit { $0.approved = ["rest"] } }
        if life.chance(rollout.spec.paused ? 40 : 2) { edit { $0.paused.toggle() } }
        if rollout.status.startTime != nil, life.chance(5) {
            // Users like to edit what is changing just now.
            let changing = rollout.status.clusters.filter { $0.state == .changing }.map { Self.index($0.name) }
            let index = life.pick(life.chance(50) ? changing : []) ?? life.draw(0...fleet.clusters.count - 1)
            guard !edited.contains(index), fleet.clusters[index].harm == nil else { return }
            edited.insert(index)
            fleet.set(WaveFleet.other, of: index)
            life.count("edit of a user", "a user edits c\(index)")
        }
    }

    var subjects: [WaveSubject] { fleet.clusters.map(\.subject) }

    private func check(_ rollout: EtcdRollout, since base: EtcdRollout) {
        if rollout.status.message != base.status.message { life.note(rollout.status.message) }
        if rollout.status.reason == ClusterDisruption.waitReason { life.count("wait for the budget") }
        for (number, wave) in rollout.status.waves.enumerated() {
            if waves.count < fleet.clusters.count {
                for entry in wave.clusters { waves[Self.index(entry.name)] = number }
            }
            let changing = wave.clusters.count { $0.state == (rollout.spec.revert ? .reverting : .changing) }
            life.require(changing <= rollout.spec.waves[number].atOnce, .withinBudget, "\(changing) change at once")
        }
    }

    func make(_ write: AuthoredWrite) {
        guard !life.chance(10) else { return life.count("lost write") }
        let (index, version) = (Self.index(write.name), write.patch["version"]?.string ?? "")
        guard write.generation == fleet.clusters[index].subject.cluster.metadata.generation else { return }
        let stored = rollout.status.clusters.first { $0.name == write.cluster }?.state
        life.require(stored == .changing || stored == .reverting, .writtenOnce, "\(write.name) is not stored")
        life.require(writes[index]?.contains(version) != true, .writtenOnce, "\(write.name) gets \(version) again")
        life.require(!edited.contains(index), .editWins, "\(write.name) loses the edit of its user")
        life.require(!rollout.spec.paused, .stopsForHarm, "\(write.name) is changed during a pause")
        if version == WaveFleet.new {
            let wave = waves[index] ?? 0
            let harmed = writes.keys.filter { fleet.clusters[$0].harm != nil && waves[$0] ?? 0 < wave }.min()
            life.require(harmed == nil, .stopsForHarm, "wave \(wave) begins although c\(harmed ?? 0) is harmed")
            life.require(wave < 2 || !rollout.spec.approved.isEmpty, .stopsForHarm, "wave 2 has no approval")
        }
        writes[index, default: []].append(version)
        fleet.set(version, of: index)
        life.note("\(write.name) gets \(version)")
    }
}
